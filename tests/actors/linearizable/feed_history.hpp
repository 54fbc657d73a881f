// A follower of the change feed, and the check that it misses nothing.

#pragma once

#include "covey/core/linearizable/operation.hpp"

#include <set>

namespace covey::test {

/// Follows the keys of one `serial_history`, whose journal key every write
/// changes once. The feed must be on before the first write.
class feed_history {
public:
  feed_history(std::string prefix, std::string journal_key)
    : prefix_(std::move(prefix)), journal_key_(std::move(journal_key)),
      key_slot_(core::slot_of(journal_key_, true)), slot_(key_slot_) {}

  /// Splits may move the keys from the partition that begins at this slot.
  void follow_splits(uint16_t first_slot) {
    slot_ = first_slot;
  }
  /// Only as a planted bug: goes on with the partition that begins at this
  /// slot.
  void skip_to(uint16_t first_slot) {
    if (std::exchange(slot_, first_slot) != first_slot)
      cursor_ = core::position_after_split;
  }
  /// Of the partition to read.
  uint16_t slot() const {
    return slot_;
  }

  core::feed_request read() const {
    return {core::feed_request::kind::read, cursor_, 0, {}, prefix_, 1000};
  }
  void on_read(uint16_t slot, const core::feed_request& asked,
               const core::shared_result& x) {
    if (x.status == core::operation_status::cursor_lost)
      violation_ = "the feed has lost a position that it has returned";
    auto page = core::decode_feed_page(x.bytes.view());
    // Another request may have been answered first.
    if (x.status != core::operation_status::ok || asked.after != cursor_
        || slot != slot_)
      return;
    if (!cursor_ && page.value().end_slot <= key_slot_) {
      slot_ = static_cast<uint16_t>(page->end_slot);
      return;
    }
    page.value().for_each([this](const auto& at, const auto& record) {
      take(at, record);
    });
    cursor_ = page->position;
    is_at_end_ = page->is_at_end;
    if (page->split_slot != 0 && page->split_slot <= key_slot_) {
      slot_ = static_cast<uint16_t>(page->split_slot);
      cursor_ = core::position_after_split;
      is_at_end_ = false;
    }
  }
  /// Returns whether a page since the last call has reached the end.
  bool take_end() {
    return std::exchange(is_at_end_, false);
  }
  /// Returns the first violation, or nothing.
  std::string check(size_t writes) const {
    if (violation_.empty() && writes != journal_records_)
      return "the feed has " + std::to_string(journal_records_) + " of "
             + std::to_string(writes) + " writes";
    return violation_;
  }

private:
  void take(const core::feed_position& at, const core::feed_record& x) {
    std::string key{x.key};
    if (!(cursor_ < at) || x.version < version_)
      violation_ = "the feed is out of order at a record of " + key;
    if ((existing_.erase(key) == 0) != x.is_new)
      violation_ = "the feed has a gap before a record of " + key;
    if (x.what == core::feed_record::kind::write)
      existing_.insert(key);
    journal_records_ += key == journal_key_ ? 1 : 0;
    cursor_ = at;
    version_ = x.version;
  }

  std::string prefix_;
  std::string journal_key_;
  uint16_t key_slot_;
  uint16_t slot_;
  core::feed_position cursor_;
  core::write_version version_;
  std::set<std::string> existing_;
  size_t journal_records_ = 0;
  bool is_at_end_ = false;
  std::string violation_;
};

} // namespace covey::test
