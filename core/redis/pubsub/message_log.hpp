// The recent messages and changes of a node, which its peers may still need.

#pragma once

#include "covey/core/redis/pubsub/message_bus.hpp"

#include <cstdint>
#include <deque>
#include <optional>
#include <string>

namespace covey::core {

/// Entries are numbered from 0, and stored once for all peers. Times are
/// monotonic.
class message_log {
public:
  static constexpr size_t max_bytes = 32 << 20;
  static constexpr uint64_t max_age_ms = 30'000;

  struct entry {
    /// Of its newest record.
    uint64_t time_ms = 0;
    /// It has changes of keys, which not every peer wants.
    bool has_changes = false;
    /// One or more encoded `bus_record`s.
    std::string records;
  };

  uint64_t first() const {
    return first_;
  }
  uint64_t end() const {
    return first_ + entries_.size();
  }
  /// Requires a number in [first, end).
  const entry& at(uint64_t number) const {
    return entries_[number - first_];
  }
  /// Whether an entry from this time or later has been removed.
  bool has_removed_since(uint64_t time_ms) const {
    return removed_ms_ && *removed_ms_ >= time_ms;
  }

  /// Adds the record to the last entry if that is open. Returns true if the
  /// entry is now full.
  bool append(const bus_record& x, uint64_t now_ms) {
    auto has_changes = x.kind == bus_kind::logged_changes;
    if (open_records_ == 0 || entries_.empty()
        || entries_.back().has_changes != has_changes) {
      entries_.push_back({now_ms, has_changes, {}});
      bytes_ += size_of(entries_.back());
      open_records_ = 0;
    }
    auto& last = entries_.back();
    bytes_ -= size_of(last);
    last.time_ms = now_ms;
    write_bus_record(x, last.records);
    bytes_ += size_of(last);
    return ++open_records_ >= max_entry_records
           || last.records.size() >= full_entry_bytes;
  }
  /// Call it before an entry is sent.
  void close_last_entry() {
    open_records_ = 0;
  }
  /// Removes the entries before `needed`, and those that exceed the limits.
  void trim(uint64_t needed, uint64_t now_ms) {
    while (!entries_.empty()
           && (first_ < needed || bytes_ > max_bytes
               || now_ms >= entries_.front().time_ms + max_age_ms)) {
      removed_ms_ = entries_.front().time_ms;
      bytes_ -= size_of(entries_.front());
      entries_.pop_front();
      ++first_;
    }
  }

private:
  /// A reader handles an entry in one step.
  static constexpr size_t max_entry_records = 16;
  static constexpr size_t full_entry_bytes = 4 << 10;

  static size_t size_of(const entry& x) {
    return sizeof(x) + x.records.capacity();
  }

  std::deque<entry> entries_;
  uint64_t first_ = 0;
  size_t bytes_ = 0;
  /// The records in the last entry, or 0 if that is closed.
  size_t open_records_ = 0;
  /// The time of the newest entry that was removed.
  std::optional<uint64_t> removed_ms_;
};

} // namespace covey::core
