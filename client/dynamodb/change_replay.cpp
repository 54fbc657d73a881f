#include "covey/client/dynamodb/change_replay.hpp"

#include "covey/client/dynamodb/copy_setup.hpp"

namespace covey::client {

namespace {

namespace ddb = core::dynamodb;

constexpr std::chrono::seconds replay_save_interval{1};
constexpr std::chrono::milliseconds replay_wait{100};
/// The more pages are empty, the more certain is the end of a shard.
constexpr ddb::polling_intervals finishing_intervals{20, 500};

stream_reader_options replay_options(const copy_context& x) {
  stream_reader_options result{x.source.endpoint(), x.state.stream_arn};
  if (x.opts.finishes)
    result.every = finishing_intervals;
  return result;
}

} // namespace

change_replay::change_replay(copy_context& x)
  : context_(x), writer_(x), parser_(x.definition.schema),
    reader_(replay_options(x), x.state.position) {}

void change_replay::step(std::chrono::milliseconds wait) {
  auto pages = reader_.take(wait);
  for (const auto& page : pages)
    for (auto& write : parser_.last_writes(page.records))
      writer_.write(std::move(write));
  writer_.flush();
  for (const auto& page : pages) {
    reader_.acknowledge(page);
    context_.state.changes += page.records.size();
    if (page.advance.what != ddb::shard_advance::kind::expiries)
      ++pages_of_writes_;
  }
  if (next_save_.time_left().count() > 0)
    return;
  save();
  if (reader_.status().has_ended)
    check_source_stream(context_);
}

void change_replay::save() {
  context_.state.position = reader_.status().position;
  context_.file.write(context_.state);
  next_save_ = retry_schedule{replay_save_interval};
}

std::string change_replay::progress() const {
  auto lag_ms = reader_.status().lag_ms;
  return with_count(context_.state.changes, "change") + " applied, lag "
         + (lag_ms ? std::to_string(*lag_ms / 1000) + " s" : "unknown");
}

void change_replay::follow() {
  step(replay_wait);
  context_.show_progress([this] {
    return progress();
  });
}

ddb::stream_end change_replay::read_stream_end() {
  auto& link = context_.source.link();
  if (link.endpoint().is_aws)
    return {};
  auto request = ddb::stream_end_request(context_.state.stream_arn);
  return ddb::parse_stream_end(link.require("DescribeStream", request).text);
}

bool change_replay::is_skipped(const ddb::shard_request& shard,
                               const std::string& sequence) {
  auto& link = context_.source.link();
  auto response = link.call(
    "GetShardIterator", ddb::record_iterator_request(context_.state.stream_arn,
                                                     shard.shard, sequence));
  if (response.ok())
    response = link.call(
      "GetRecords",
      ddb::get_records_request(ddb::parse_shard_iterator(response.text), 1));
  // The reader fails if it needed the record.
  if (response.error_type == trimmed_records)
    return true;
  if (!response.ok())
    throw error_of(link.endpoint(), "GetRecords", response);
  auto page = ddb::parse_record_page(response.text, shard, 0, 0);
  return page.records.empty() && page.advance.to.sequence == sequence;
}

bool change_replay::has_reached(const ddb::stream_end& end) {
  auto shards = reader_.status().position.shards;
  return std::all_of(end.last_sequences.begin(), end.last_sequences.end(),
                     [this, &shards](const auto& last) {
                       const auto& at = shards[last.first];
                       return at.sequence.empty()
                                ? is_skipped({last.first, at}, last.second)
                                : !ddb::is_earlier_sequence(at.sequence,
                                                            last.second);
                     });
}

bool change_replay::drain(std::chrono::seconds quiet) {
  auto wait_for = [this](const char* cause) {
    step(replay_wait);
    context_.show_progress([this, cause] {
      return progress() + "; waiting for " + cause;
    });
  };
  auto is_quiet = [this, quiet] {
    return std::chrono::milliseconds{reader_.status().quiet_ms} >= quiet;
  };
  reader_.restart_quiet_time();
  ddb::stream_end end;
  do {
    while (!is_quiet())
      wait_for("the source's writers to stop");
    // covey adds records after it has acknowledged their writes, and a replica
    // that serves them may lag. Silence alone would prove nothing.
    for (end = read_stream_end(); end.has_pending_records;
         end = read_stream_end())
      wait_for("the source to add its last writes to the stream");
    while (!has_reached(end))
      wait_for("the source to serve its last records");
  } while (!is_quiet());
  save();
  return end.is_known;
}

} // namespace covey::client
