// Applies the records of the source's stream to the target of a table copy.

#pragma once

#include "covey/client/dynamodb/copy_writer.hpp"
#include "covey/client/dynamodb/stream_reader.hpp"
#include "covey/core/dynamodb/client/copied_items.hpp"

namespace covey::client {

/// A record has the whole item, so applying it again is harmless. Failures
/// throw a `tool_error`.
class change_replay {
public:
  explicit change_replay(copy_context& x);

  /// Applies the records that arrive within `wait`, and saves the position
  /// about once a second.
  void step(std::chrono::milliseconds wait);
  /// Steps until the stream has had no write for `quiet` from now on, and saves
  /// the position. Returns whether the source has proved that no record is
  /// left. Any number of empty pages can precede a record of AWS.
  bool drain(std::chrono::seconds quiet);
  /// Steps, and shows the lag.
  void follow();
  void save();
  /// Counts the applied pages that had more than new deletions by TTL.
  uint64_t pages_of_writes() const {
    return pages_of_writes_;
  }

private:
  std::string progress() const;
  core::dynamodb::stream_end read_stream_end();
  bool has_reached(const core::dynamodb::stream_end& end);
  /// Whether the record is older than the first one that the copy needs.
  bool is_skipped(const core::dynamodb::shard_request& shard,
                  const std::string& sequence);

  copy_context& context_;
  copy_writer writer_;
  core::dynamodb::item_parser parser_;
  stream_reader reader_;
  retry_schedule next_save_{{}};
  uint64_t pages_of_writes_ = 0;
};

} // namespace covey::client
