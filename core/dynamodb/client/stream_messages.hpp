// A client's side of the Streams API: its requests and responses.

#pragma once

#include "covey/core/dynamodb/client/shard_tracker.hpp"
#include "covey/core/dynamodb/values/json_value.hpp"

namespace covey::core::dynamodb {

struct received_record {
  std::string sequence;
  /// ApproximateCreationDateTime, which is rounded down to a second.
  uint64_t time_ms = 0;
  /// The element of "Records", as it was received.
  std::string json{};
};

struct record_page {
  /// In the order of the shard, without the skipped ones.
  std::vector<received_record> records{};
  shard_advance advance{};
};

/// Whether TTL has deleted the item.
bool is_expiry_record(json_value record);

/// Whether the stream may be covey's, which trims records also by their size.
bool may_trim_early(std::string_view arn);

// The functions that parse throw an `api_error` for a malformed response.

std::string describe_stream_request(std::string_view arn,
                                    std::string_view after_shard);
/// Adds a page of DescribeStream. Returns the shard after which the next page
/// begins, or an empty text.
std::string parse_shard_page(std::string_view response, shard_listing& out);

/// Where a stream of covey ends. Other servers cannot tell, and have no shards
/// here.
struct stream_end {
  /// The server has told where the stream ends.
  bool is_known = false;
  /// Acknowledged writes have not reached their shards yet.
  bool has_pending_records = false;
  /// By shard ID, of the shards that have ever had a record.
  std::map<std::string, std::string> last_sequences{};
};

/// Of DescribeStream.
std::string stream_end_request(std::string_view arn);
stream_end parse_stream_end(std::string_view response);
/// Of GetShardIterator: begins with the record that has the sequence number.
std::string record_iterator_request(std::string_view arn,
                                    std::string_view shard,
                                    std::string_view sequence);
/// Compares decimal numbers of any length.
bool is_earlier_sequence(std::string_view x, std::string_view y);

/// Begins after `sequence` if there is one, otherwise at `time_ms` unless that
/// is 0, and otherwise at the oldest record.
std::string shard_iterator_request(std::string_view arn, std::string_view shard,
                                   std::string_view sequence, uint64_t time_ms);
/// Empty if the shard is closed and has no further records.
std::string parse_shard_iterator(std::string_view response);

std::string get_records_request(std::string_view iterator, uint32_t limit);
/// `date_ms` is that of the response, and `started_ms` that of the reader's
/// start.
record_page parse_record_page(std::string_view response,
                              const shard_request& read, uint64_t date_ms,
                              uint64_t started_ms);

} // namespace covey::core::dynamodb
