// Decides which shards of a DynamoDB stream to read next, and when.

#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace covey::core::dynamodb {

/// AWS keeps a record for this long.
inline constexpr uint64_t aws_stream_retention_ms = 24ULL * 3600 * 1000;

/// Times in positions are dates by the endpoint's clock.
struct shard_checkpoint {
  /// Of the last record that was handled. Empty if there is none.
  std::string sequence{};
  /// Leading records that are older than this are skipped. 0: none.
  uint64_t since_ms = 0;
  /// The records up to this time have been handled. 0: unknown.
  uint64_t read_ms = 0;
  /// The shard is closed, and all its records have been handled.
  bool is_finished = false;
  /// Continues after `sequence` until it expires. It need not be saved, but
  /// spares a resumed reader the empty pages that follow the last record.
  std::string iterator{};

  /// Whether every record that has expired by that date would be skipped.
  bool skips_expired_records(uint64_t date_ms) const {
    return since_ms != 0 && date_ms < since_ms + aws_stream_retention_ms;
  }
};

/// What a reader saves in order to resume.
struct stream_position {
  /// Where to begin if `shards` is empty. 0: at the oldest record.
  uint64_t since_ms = 0;
  /// By shard ID.
  std::map<std::string, shard_checkpoint> shards{};

  /// The records of all shards up to this time have been handled. 0: unknown.
  uint64_t read_ms() const;
};

struct listed_shard {
  std::string id;
  std::string parent{};
  bool is_closed = false;
};

/// All pages of DescribeStream.
struct shard_listing {
  std::vector<listed_shard> shards{};
  bool is_disabled = false;
  bool is_enabling = false;
  uint64_t created_ms = 0;
  /// Of the last response.
  uint64_t date_ms = 0;
};

struct shard_request {
  std::string shard;
  shard_checkpoint from{};
  bool is_closed = false;
};

/// A page that has been handled.
struct shard_advance {
  enum class kind : uint8_t {
    empty,
    /// Only TTL's deletions, from after the start of the reader.
    expiries,
    /// The last record was written just before the page was read.
    recent_records,
    old_records,
  };

  std::string shard;
  kind what = kind::empty;
  shard_checkpoint to{};
  /// Of the response, by the endpoint's clock.
  uint64_t date_ms = 0;
};

struct polling_intervals {
  /// Between the reads of a shard that has no new records.
  uint64_t shard_ms = 250;
  uint64_t listing_ms = 10'000;
};

/// A shard is read only after its parent is finished, and by one read at a
/// time. `now_ms` is a steady time.
class shard_tracker {
public:
  /// An empty page does not prove the end of a shard. After a start or old
  /// records, this many pages in a row must be empty.
  static constexpr uint32_t empty_pages_at_end = 20;

  shard_tracker(stream_position from, polling_intervals every, uint64_t now_ms);

  /// Whether the caller must list the shards now.
  bool begin_listing(uint64_t now_ms);
  /// Returns the ID of a shard that was trimmed before it was finished.
  std::optional<std::string> end_listing(const shard_listing& x,
                                         uint64_t now_ms);
  /// The shard that has waited longest, if one is due.
  std::optional<shard_request> begin_read(uint64_t now_ms);
  void end_read(const shard_advance& x, uint64_t now_ms);
  /// When the next read or listing is due, unless another ends before.
  uint64_t next_due_ms() const;

  const stream_position& position() const {
    return position_;
  }
  /// For how long all shards are known to have had no record but expiries.
  uint64_t quiet_ms() const;
  void restart_quiet_time(uint64_t now_ms) {
    last_change_ms_ = now_ms;
  }
  /// The stream is disabled, and all its records have been handled.
  bool has_ended() const;

private:
  struct open_shard {
    std::string parent{};
    bool is_listed = false;
    bool is_closed = false;
    bool is_busy = false;
    uint32_t empty_pages_needed = empty_pages_at_end;
    uint64_t due_ms = 0;
    uint64_t requested_ms = 0;
    /// When a read began that found the end. 0: the end is not reached.
    uint64_t at_end_ms = 0;
  };

  bool is_readable(const open_shard& x) const;
  /// Returns the ID of a parent that is neither listed nor known.
  std::optional<std::string> add_shards(const shard_listing& x,
                                        uint64_t now_ms);
  /// Finishes those that are not being read.
  void drop_shards(const std::vector<std::string>& ids, uint64_t now_ms);
  void finish_shard(const std::string& id, uint64_t now_ms);

  stream_position position_;
  polling_intervals every_;
  /// The shards of `position_` that are not finished.
  std::map<std::string, open_shard> open_;
  uint64_t last_change_ms_;
  /// Until then, listings are frequent because new shards are expected.
  uint64_t expects_shards_until_ms_ = 0;
  uint64_t listing_due_ms_ = 0;
  std::optional<uint64_t> listing_since_ms_;
  /// When the last listing began that had no gaps.
  uint64_t listed_ms_ = 0;
  std::optional<uint64_t> has_gaps_since_ms_;
  bool is_disabled_ = false;
};

} // namespace covey::core::dynamodb
