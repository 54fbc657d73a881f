#include "covey/core/dynamodb/client/stream_messages.hpp"

#include "covey/core/dynamodb/client/response_members.hpp"
#include "covey/core/dynamodb/values/json_writer.hpp"

namespace covey::core::dynamodb {

namespace {

/// The dates of records and responses are rounded down to this.
constexpr uint64_t date_resolution_ms = 1000;
constexpr uint64_t max_recent_record_age_ms = 3000;

} // namespace

bool is_expiry_record(json_value record) {
  auto identity = record.find("userIdentity");
  return identity
         && text_member(*identity, "Type") + text_member(*identity, "type")
              == "Service";
}

bool may_trim_early(std::string_view arn) {
  // No account of AWS has this number.
  return arn.find(":000000000000:") != std::string_view::npos;
}

std::string describe_stream_request(std::string_view arn,
                                    std::string_view after_shard) {
  json_writer out;
  out.begin_object().name("StreamArn").string(arn);
  if (!after_shard.empty())
    out.name("ExclusiveStartShardId").string(after_shard);
  return out.end_object().take();
}

std::string parse_shard_page(std::string_view response, shard_listing& out) {
  json_document document;
  auto stream = required_member(document.parse(response), "StreamDescription");
  out.is_disabled = text_member(stream, "StreamStatus") == "DISABLED";
  out.is_enabling = text_member(stream, "StreamStatus") == "ENABLING";
  out.created_ms = time_member(stream, "CreationRequestDateTime");
  for_each_in(stream, "Shards", [&out](json_value x) {
    auto range = x.find("SequenceNumberRange");
    out.shards.push_back(
      {std::string{required_member(x, "ShardId").as_string()},
       text_member(x, "ParentShardId"),
       range && range->find("EndingSequenceNumber")});
  });
  return text_member(stream, "LastEvaluatedShardId");
}

std::string stream_end_request(std::string_view arn) {
  json_writer out;
  out.begin_object().name("StreamArn").string(arn);
  return out.name("CheckPendingRecords").boolean(true).end_object().take();
}

stream_end parse_stream_end(std::string_view response) {
  json_document document;
  auto stream = required_member(document.parse(response), "StreamDescription");
  auto flag = stream.find("HasPendingRecords");
  stream_end result{flag.has_value(), flag && flag->as_bool()};
  for_each_in(stream, "Shards", [&result](json_value x) {
    auto last = text_member(x, "LatestSequenceNumber");
    if (!last.empty()
        && last
             != text_member(required_member(x, "SequenceNumberRange"),
                            "StartingSequenceNumber"))
      result.last_sequences[text_member(x, "ShardId")] = last;
  });
  return result;
}

std::string record_iterator_request(std::string_view arn,
                                    std::string_view shard,
                                    std::string_view sequence) {
  json_writer out;
  out.begin_object()
    .name("StreamArn")
    .string(arn)
    .name("ShardId")
    .string(shard);
  out.name("ShardIteratorType").string("AT_SEQUENCE_NUMBER");
  return out.name("SequenceNumber").string(sequence).end_object().take();
}

bool is_earlier_sequence(std::string_view x, std::string_view y) {
  return std::pair{x.size(), x} < std::pair{y.size(), y};
}

std::string shard_iterator_request(std::string_view arn, std::string_view shard,
                                   std::string_view sequence,
                                   uint64_t time_ms) {
  json_writer out;
  out.begin_object().name("StreamArn").string(arn);
  out.name("ShardId").string(shard).name("ShardIteratorType");
  if (!sequence.empty())
    out.string("AFTER_SEQUENCE_NUMBER").name("SequenceNumber").string(sequence);
  else if (time_ms != 0)
    // Rounded as the times of records are, so that both select the same ones.
    out.string("AT_TIMESTAMP")
      .name("Timestamp")
      .timestamp(time_ms - time_ms % date_resolution_ms);
  else
    out.string("TRIM_HORIZON");
  return out.end_object().take();
}

std::string parse_shard_iterator(std::string_view response) {
  json_document document;
  return text_member(document.parse(response), "ShardIterator");
}

std::string get_records_request(std::string_view iterator, uint32_t limit) {
  json_writer out;
  out.begin_object().name("ShardIterator").string(iterator);
  return out.name("Limit").integer(limit).end_object().take();
}

record_page parse_record_page(std::string_view response,
                              const shard_request& read, uint64_t date_ms,
                              uint64_t started_ms) {
  using kind = shard_advance::kind;
  record_page result{{}, {read.shard, kind::empty, read.from, date_ms}};
  auto& to = result.advance.to;
  json_document document;
  auto root = document.parse(response);
  std::optional<uint64_t> last_ms;
  auto has_only_expiries = true;
  required_member(root, "Records").for_each_element([&](json_value x) {
    auto change = required_member(x, "dynamodb");
    to.sequence = required_member(change, "SequenceNumber").as_string();
    auto time_ms = time_member(change, "ApproximateCreationDateTime");
    last_ms = time_ms;
    has_only_expiries = has_only_expiries && is_expiry_record(x);
    if (time_ms != 0 && time_ms + date_resolution_ms <= to.since_ms)
      return;
    to.since_ms = 0;
    result.records.push_back({to.sequence, time_ms, x.text()});
  });
  to.iterator = text_member(root, "NextShardIterator");
  to.is_finished = to.iterator.empty();
  if (!last_ms)
    return result;
  to.read_ms = std::max(to.read_ms, *last_ms);
  result.advance.what
    = has_only_expiries && *last_ms > started_ms       ? kind::expiries
      : *last_ms + max_recent_record_age_ms >= date_ms ? kind::recent_records
                                                       : kind::old_records;
  return result;
}

} // namespace covey::core::dynamodb
