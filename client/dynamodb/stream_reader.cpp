#include "covey/client/dynamodb/stream_reader.hpp"

#include "covey/client/common/report.hpp"
#include "covey/core/dynamodb/values/api_error.hpp"

namespace covey::client {

namespace {

namespace ddb = core::dynamodb;

constexpr size_t max_reader_threads = 16;
constexpr size_t max_listed_shards = 100'000;
constexpr uint64_t max_worker_wait_ms = 1000;

uint64_t steady_time_ms() {
  auto now = std::chrono::steady_clock::now().time_since_epoch();
  return static_cast<uint64_t>(
    std::chrono::duration_cast<std::chrono::milliseconds>(now).count());
}

tool_error records_lost(const std::string& shard) {
  return tool_error{
    "the stream has trimmed records of " + shard
      + " before they were read. A stream keeps records for 24 hours, "
        "and in covey only as many as the disks, dynamodb.stream-budget-mb and "
        "the table's tag covey:stream-mb allow",
    tool_error::kind::rejected, trimmed_records};
}

/// Whether the shard can be opened by time again after a trim.
bool has_only_skipped(const ddb::shard_request& read, std::string_view arn) {
  return read.from.since_ms != 0 && !ddb::may_trim_early(arn);
}

ddb::shard_request without_skipped_records(ddb::shard_request read) {
  read.from.sequence.clear();
  return read;
}

} // namespace

ddb::shard_listing list_stream_shards(dynamodb_connection& link,
                                      const std::string& arn) {
  ddb::shard_listing result;
  std::string after;
  for (size_t pages = 0; pages == 0 || !after.empty(); ++pages) {
    if (std::max(pages, result.shards.size()) > max_listed_shards)
      ddb::refuse("the list of shards does not end");
    auto response = link.require("DescribeStream",
                                 ddb::describe_stream_request(arn, after));
    after = ddb::parse_shard_page(response.text, result);
    result.date_ms = response.date_ms;
  }
  return result;
}

stream_reader::stream_reader(stream_reader_options options,
                             ddb::stream_position from)
  : options_(std::move(options)),
    tracker_(std::move(from), options_.every, steady_time_ms()) {
  while (workers_.size() < std::min(options_.max_pages, max_reader_threads))
    workers_.emplace_back([this] {
      work();
    });
}

stream_reader::~stream_reader() {
  {
    std::lock_guard<std::mutex> guard{mutex_};
    is_stopped_ = true;
  }
  has_work_.notify_all();
  for (auto& x : workers_)
    x.join();
}

void stream_reader::check(std::string_view operation,
                          const dynamodb_response& x,
                          const std::string& shard) const {
  if (x.error_type == trimmed_records)
    throw records_lost(shard);
  if (!x.ok())
    throw error_of(options_.endpoint, operation, x);
}

void stream_reader::list_shards(dynamodb_connection& link,
                                std::unique_lock<std::mutex>& lock) {
  lock.unlock();
  auto listing = list_stream_shards(link, options_.arn);
  lock.lock();
  if (started_ms_ == 0)
    started_ms_ = listing.date_ms;
  date_ms_ = listing.date_ms;
  dated_ms_ = steady_time_ms();
  if (auto lost = tracker_.end_listing(listing, dated_ms_))
    throw records_lost(*lost);
}

std::string stream_reader::open_shard(dynamodb_connection& link,
                                      const ddb::shard_request& read) const {
  const auto& from = read.from;
  auto open_at = [this, &link, &read](uint64_t time_ms) {
    return link.call("GetShardIterator",
                     ddb::shard_iterator_request(options_.arn, read.shard,
                                                 read.from.sequence, time_ms));
  };
  // An iterator at the oldest record hides trimming. covey reports trimming
  // for AT_TIMESTAMP, and other endpoints trim by age alone. Some of those
  // accept that type without implementing it.
  auto unread_ms = from.since_ms != 0 ? from.since_ms : from.read_ms;
  auto may_have_gap = from.sequence.empty() && unread_ms != 0;
  if (may_have_gap && ddb::may_trim_early(options_.arn)) {
    auto response = open_at(unread_ms);
    if (response.what != dynamodb_response::kind::refused
        || response.error_type == trimmed_records) {
      check("GetShardIterator", response, read.shard);
      if (from.since_ms != 0)
        return ddb::parse_shard_iterator(response.text);
      may_have_gap = false;
    }
  }
  auto response = open_at(0);
  if (response.error_type == ddb::not_found_error && read.is_closed
      && from.skips_expired_records(response.date_ms))
    return {};
  if (response.error_type == trimmed_records
      && has_only_skipped(read, options_.arn) && !from.sequence.empty())
    return open_shard(link, without_skipped_records(read));
  check("GetShardIterator", response, read.shard);
  if (may_have_gap
      && from.read_ms + ddb::aws_stream_retention_ms < response.date_ms)
    throw records_lost(read.shard);
  return ddb::parse_shard_iterator(response.text);
}

void stream_reader::read_shard(dynamodb_connection& link,
                               std::unique_lock<std::mutex>& lock,
                               ddb::shard_request read) {
  ++pages_;
  auto started_ms = started_ms_;
  lock.unlock();
  dynamodb_response response{dynamodb_response::kind::refused};
  auto get_records = [this, &link](const std::string& iterator) {
    return link.call("GetRecords",
                     ddb::get_records_request(iterator, options_.max_records));
  };
  if (!read.from.iterator.empty())
    response = get_records(read.from.iterator);
  auto may_reopen = has_only_skipped(read, options_.arn);
  // The iterator may have expired. Any other cause recurs with a new one.
  if (response.what == dynamodb_response::kind::refused
      && (response.error_type != trimmed_records || may_reopen)) {
    auto retries = options_.endpoint.retries();
    may_reopen = may_reopen
                 || (read.from.sequence.empty() && read.from.since_ms == 0
                     && read.from.read_ms == 0);
    do {
      if (response.error_type == trimmed_records)
        read = without_skipped_records(std::move(read));
      auto iterator = open_shard(link, read);
      response = iterator.empty()
                   ? dynamodb_response{dynamodb_response::kind::success,
                                       R"({"Records":[]})"}
                   : get_records(iterator);
    } while (
      (response.error_type == "ExpiredIteratorException"
       || (response.error_type == trimmed_records && may_reopen)
       || (response.error_type == ddb::not_found_error && read.is_closed))
      && !is_stopped_ && retries.pause());
  }
  check("GetRecords", response, read.shard);
  auto result
    = ddb::parse_record_page(response.text, read, response.date_ms, started_ms);
  lock.lock();
  if (result.records.empty()) {
    --pages_;
    tracker_.end_read(result.advance, steady_time_ms());
  } else {
    arrived_.push_back(std::move(result));
    has_pages_.notify_one();
  }
  if (response.date_ms >= date_ms_) {
    date_ms_ = response.date_ms;
    dated_ms_ = steady_time_ms();
  }
}

void stream_reader::work() {
  std::exception_ptr failure;
  try {
    dynamodb_connection link{options_.endpoint, [this] {
                               return is_stopped_.load();
                             }};
    std::unique_lock<std::mutex> lock{mutex_};
    while (!is_stopped_) {
      auto now_ms = steady_time_ms();
      auto has_room = pages_ < options_.max_pages;
      if (tracker_.begin_listing(now_ms)) {
        list_shards(link, lock);
      } else if (auto read
                 = has_room ? tracker_.begin_read(now_ms) : std::nullopt) {
        // Another shard may be due, too.
        has_work_.notify_one();
        read_shard(link, lock, std::move(*read));
      } else {
        auto due_ms = has_room ? tracker_.next_due_ms() : UINT64_MAX;
        has_work_.wait_for(lock, std::chrono::milliseconds{std::min(
                                   due_ms - now_ms, max_worker_wait_ms)});
      }
    }
    return;
  } catch (const ddb::api_error& error) {
    failure = std::make_exception_ptr(
      tool_error{"a response of the stream is malformed: " + error.text
                 + "; check that the endpoint serves DynamoDB Streams"});
  } catch (...) {
    failure = std::current_exception();
  }
  std::lock_guard<std::mutex> guard{mutex_};
  if (!failure_)
    failure_ = failure;
  is_stopped_ = true;
  has_pages_.notify_all();
}

std::vector<stream_reader::page>
stream_reader::take(std::chrono::milliseconds wait) {
  std::unique_lock<std::mutex> lock{mutex_};
  has_pages_.wait_for(lock, wait, [this] {
    return failure_ || !arrived_.empty();
  });
  if (failure_)
    std::rethrow_exception(failure_);
  return std::exchange(arrived_, {});
}

void stream_reader::acknowledge(const page& x) {
  std::lock_guard<std::mutex> guard{mutex_};
  --pages_;
  tracker_.end_read(x.advance, steady_time_ms());
  has_work_.notify_one();
}

void stream_reader::restart_quiet_time() {
  std::lock_guard<std::mutex> guard{mutex_};
  tracker_.restart_quiet_time(steady_time_ms());
}

stream_status stream_reader::status() const {
  std::lock_guard<std::mutex> guard{mutex_};
  stream_status result{tracker_.position(), std::nullopt, tracker_.quiet_ms(),
                       tracker_.has_ended()};
  // The lag also grows while the endpoint is silent.
  auto now_ms = date_ms_ + (steady_time_ms() - dated_ms_) / 1000 * 1000;
  if (auto read_ms = result.position.read_ms(); read_ms != 0 && date_ms_ != 0)
    result.lag_ms = now_ms - std::min(now_ms, read_ms);
  return result;
}

} // namespace covey::client
