// Reads one immutable file of a sorted run (docs/internals/format/runs.md).

#pragma once

#include "covey/core/runs/key_digest.hpp"
#include "covey/core/runs/manifest.hpp"
#include "covey/core/runs/segment_summary.hpp"
#include "covey/storage/engine.hpp"
#include "covey/storage/runs/hot_blocks.hpp"
#include "covey/storage/runs/segment_damage.hpp"

#include <wiredtiger.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace covey::storage {

/// What one segment says about a key.
enum class presence : uint8_t { absent, deleted, present };

/// Shared between threads, each with its own session. Functions that return an
/// int return WiredTiger's error code. A read that meets a bad block adds its
/// range to `damage`, and returns `bad_block_error`.
class segment {
public:
  /// For the next two functions only.
  segment(table_id table, const core::runs::segment_info& info);

  /// Opens the file and loads its summary.
  static int open(WT_SESSION* session, table_id table,
                  const core::runs::segment_info& info,
                  std::shared_ptr<const segment>& out);
  /// Leaves the file closed, and counts all its keys as damaged.
  static std::shared_ptr<const segment>
  unreadable(table_id table, const core::runs::segment_info& info);

  const std::string& uri() const {
    return uri_;
  }
  /// Nothing for the table of an old store, and if the summary is damaged.
  const std::optional<core::runs::segment_summary>& summary() const {
    return summary_;
  }
  bool may_contain(uint64_t key_hash) const {
    return !summary_ || summary_->may_contain(key_hash);
  }

  segment_damage& damage() const {
    return damage_;
  }
  /// Whether the file should be replaced once its damage is repaired.
  bool is_damaged() const {
    return !damage_.empty() || (!summary_ && !is_unconverted_);
  }

  /// Sets `value` if the key is present. `key` must not precede the segment's
  /// first key.
  int get(WT_SESSION* session, std::string_view key, presence& found,
          std::string& value) const;
  /// Replaces `rows` with the packed rows from `from` on, until they exceed
  /// `bytes`. `from` must not precede the segment's first key. No rows means
  /// that the segment has ended. Unlike `get`, this and the next function leave
  /// it to the caller to skip the ranges in `damage`.
  int read(WT_SESSION* session, std::string_view from, size_t bytes,
           std::string& rows) const;

  /// Replaces `rows` with some packed rows that end directly before `end`,
  /// which must follow the segment's first key.
  int read_before(WT_SESSION* session, std::string_view end,
                  std::string& rows) const;

  /// Nothing if it cannot be read, or release 0.6.0 has written the segment.
  std::optional<core::runs::key_digest>
  read_key_digest(WT_SESSION* session) const;

private:
  /// Passes `use` the rows from `key` on of the first block that has any.
  template <class Use>
  int visit_block(WT_SESSION* session, std::string_view key, Use use) const;
  int read_blocks(WT_SESSION* session, std::string_view from, size_t bytes,
                  std::string& rows) const;
  int read_block_before(WT_SESSION* session, std::string_view end,
                        std::string& rows) const;
  /// Adds the damage at or next to `key`.
  void locate_damage(WT_SESSION* session, std::string_view key) const;
  /// Passes on the result of a read at `key`, once any damage there is known.
  int check_read(WT_SESSION* session, std::string_view key, int code) const;
  int read_unconverted(WT_SESSION* session, std::string_view from, size_t bytes,
                       std::string& rows) const;

  std::string uri_;
  std::string first_key_;
  std::string last_key_;
  bool is_unconverted_ = false;
  mutable segment_damage damage_;
  std::optional<core::runs::segment_summary> summary_;
  /// Only for the partitions' rows, whose collections are read in order.
  std::unique_ptr<hot_blocks> hot_blocks_;
};

} // namespace covey::storage
