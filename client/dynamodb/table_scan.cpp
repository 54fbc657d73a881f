#include "covey/client/dynamodb/table_scan.hpp"

#include "covey/client/common/report.hpp"
#include "covey/core/dynamodb/client/response_members.hpp"
#include "covey/core/dynamodb/values/json_writer.hpp"

namespace covey::client {

namespace {

namespace ddb = core::dynamodb;

constexpr uint32_t max_scan_page_items = 1000;

} // namespace

uint32_t capacity_limit::items_per_request(uint32_t at_most) const {
  return units_per_s_ == 0 ? at_most : std::min(at_most, units_per_s_);
}

void capacity_limit::wait(const std::function<bool()>& is_stopped) {
  constexpr clock::duration slice = std::chrono::milliseconds{100};
  while (!is_stopped()) {
    std::unique_lock<std::mutex> lock{mutex_};
    auto left = paid_at_ - clock::now();
    lock.unlock();
    if (left.count() <= 0)
      return;
    std::this_thread::sleep_for(std::min(left, slice));
  }
}

void capacity_limit::consume(double units) {
  constexpr double max_request_units = 1e5;
  if (units_per_s_ == 0)
    return;
  std::chrono::duration<double> cost{std::clamp(units, 0.0, max_request_units)
                                     / units_per_s_};
  std::lock_guard<std::mutex> guard{mutex_};
  paid_at_ = std::max(paid_at_, clock::now())
             + std::chrono::duration_cast<clock::duration>(cost);
}

table_scan::table_scan(dynamodb_endpoint endpoint, std::string table,
                       const std::vector<segment_position>& from,
                       capacity_limit& limit)
  : endpoint_(std::move(endpoint)), table_(std::move(table)),
    segments_(from.size()), limit_(limit) {
  for (size_t i = 0; i < segments_; ++i)
    if (!from[i].is_finished) {
      ++unfinished_;
      workers_.emplace_back([this, i, start = from[i]] {
        scan_segment(i, start);
      });
    }
}

table_scan::~table_scan() {
  {
    std::lock_guard<std::mutex> guard{mutex_};
    is_stopped_ = true;
  }
  changed_.notify_all();
  for (auto& x : workers_)
    x.join();
}

item_page table_scan::read_page(dynamodb_connection& link, size_t segment,
                                const std::string& last_key) {
  ddb::json_writer out;
  out.begin_object().name("TableName").string(table_);
  out.name("ConsistentRead").boolean(true);
  out.name("ReturnConsumedCapacity").string("TOTAL");
  out.name("Limit").integer(limit_.items_per_request(max_scan_page_items));
  out.name("Segment").integer(static_cast<int64_t>(segment));
  out.name("TotalSegments").integer(static_cast<int64_t>(segments_));
  if (!last_key.empty())
    out.name("ExclusiveStartKey").raw(last_key);
  auto response = link.require("Scan", out.end_object().take());
  try {
    item_page result{segment};
    ddb::json_document document;
    auto root = document.parse(response.text);
    ddb::required_member(root, "Items")
      .for_each_element([&result](ddb::json_value x) {
        result.items.push_back(x.text());
      });
    auto last = root.find("LastEvaluatedKey");
    result.next.is_finished = !last || last->size() == 0;
    if (!result.next.is_finished)
      result.next.last_key = last->text();
    auto capacity = root.find("ConsumedCapacity");
    auto units = capacity ? capacity->find("CapacityUnits") : std::nullopt;
    limit_.consume(units ? units->as_double()
                         : std::ceil(static_cast<double>(response.text.size())
                                     / bytes_per_read_unit));
    return result;
  } catch (const ddb::api_error& error) {
    throw error_of(endpoint_, "Scan",
                   {dynamodb_response::kind::refused,
                    "the response is malformed: " + error.text});
  }
}

void table_scan::scan_segment(size_t segment, segment_position from) {
  auto is_stopped = [this] {
    return is_stopped_.load();
  };
  auto is_own = [segment](const item_page& x) {
    return x.segment == segment;
  };
  try {
    dynamodb_connection link{endpoint_, is_stopped};
    while (!from.is_finished) {
      limit_.wait(is_stopped);
      if (is_stopped_)
        return;
      auto page = read_page(link, segment, from.last_key);
      from = page.next;
      std::unique_lock<std::mutex> lock{mutex_};
      arrived_.push_back(std::move(page));
      changed_.notify_all();
      changed_.wait(lock, [this, &is_own] {
        return is_stopped_
               || std::none_of(arrived_.begin(), arrived_.end(), is_own);
      });
    }
  } catch (...) {
    std::lock_guard<std::mutex> guard{mutex_};
    if (!failure_)
      failure_ = std::current_exception();
    changed_.notify_all();
  }
}

std::optional<item_page> table_scan::take(std::chrono::milliseconds wait) {
  std::unique_lock<std::mutex> lock{mutex_};
  changed_.wait_for(lock, wait, [this] {
    return failure_ || !arrived_.empty() || unfinished_ == 0;
  });
  if (failure_)
    std::rethrow_exception(failure_);
  if (arrived_.empty())
    return std::nullopt;
  auto result = std::move(arrived_.front());
  arrived_.pop_front();
  unfinished_ -= result.next.is_finished ? 1 : 0;
  changed_.notify_all();
  return result;
}

bool table_scan::is_finished() const {
  std::lock_guard<std::mutex> guard{mutex_};
  return unfinished_ == 0;
}

} // namespace covey::client
