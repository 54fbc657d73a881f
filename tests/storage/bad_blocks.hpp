// The damaged blocks of a memory_engine.

#pragma once

#include "covey/core/base/printable.hpp"
#include "covey/storage/engine.hpp"

#include <algorithm>
#include <set>

namespace covey::storage {

/// The rows of a bad block are gone from the tables, so they return only if a
/// repair writes them. As in a real store, a block is listed only after a read
/// has met it.
class bad_blocks {
public:
  /// `keys` is not empty.
  void add(table_id table, std::set<std::string> keys) {
    damaged_range range{*keys.begin(), *keys.rbegin() + '\0'};
    all_.push_back({table, std::move(range), std::move(keys)});
  }
  bool empty() const {
    return all_.empty();
  }
  std::string describe() const {
    constexpr size_t shown_bytes = 32;
    std::string result;
    for (const auto& x : all_)
      result += (x.range.state == damage_state::lost ? " lost rows " : " rows ")
                + core::printable_text(x.range.from, shown_bytes) + " to "
                + core::printable_text(x.range.to, shown_bytes) + " of table "
                + std::to_string(x.table);
    return result;
  }
  /// The newer row hides the one in the block.
  void note_write(table_id table, const std::string& key) {
    for (auto& x : all_)
      if (x.table == table)
        x.keys.erase(key);
  }
  void note_drop(table_id table, std::string_view from, std::string_view to) {
    for (auto& x : all_)
      if (x.table == table)
        x.keys.erase(x.keys.lower_bound(std::string{from}),
                     x.keys.lower_bound(std::string{to}));
  }
  /// The outcome of a get.
  status read(table_id table, const std::string& key) {
    for (auto& x : all_)
      if (x.table == table && x.keys.count(key) != 0)
        return meet(x);
    return status::ok;
  }
  /// The outcome of a scan that passes these keys. An empty `to` has no limit.
  status pass(table_id table, std::string_view from, std::string_view to) {
    for (auto& x : all_)
      if (x.table == table && from < x.range.to
          && (to.empty() || x.range.from < to))
        return meet(x);
    return status::ok;
  }
  /// As the scrubber does.
  void find_all() {
    for (auto& x : all_)
      meet(x);
  }
  /// As a restart does.
  void forget_findings() {
    for (auto& x : all_)
      x.range = {x.range.from, x.range.to};
  }
  /// As `engine::damaged_rows`.
  std::vector<damaged_range> found(table_id table) const {
    std::vector<damaged_range> result;
    for (const auto& x : all_)
      if (x.table == table && x.range.number != 0)
        result.push_back(x.range);
    std::sort(result.begin(), result.end(), [](const auto& x, const auto& y) {
      return x.from < y.from;
    });
    return result;
  }
  /// As `session::mark_damage`.
  void mark(table_id table, const damaged_range& marked) {
    split_at(table, marked.from, marked.number);
    split_at(table, marked.to, marked.number);
    for (auto& x : all_)
      if (x.table == table && marked.from <= x.range.from
          && x.range.to <= marked.to && x.was_found_by(marked.number))
        x.range.state = marked.state;
    all_.erase(std::remove_if(all_.begin(), all_.end(),
                              [](const block& x) {
                                return x.range.state == damage_state::repaired;
                              }),
               all_.end());
  }

private:
  struct block {
    table_id table = 0;
    /// Its number is 0 until a read has met the block.
    damaged_range range;
    std::set<std::string> keys;

    bool was_found_by(uint64_t number) const {
      return range.number != 0 && range.number <= number;
    }
  };

  status meet(block& x) {
    if (x.range.number == 0)
      x.range.number = ++last_number_;
    return x.range.state == damage_state::lost ? status::lost : status::damaged;
  }

  /// Later blocks stay whole. A repair may mark thousands of small ranges.
  void split_at(table_id table, const std::string& key, uint64_t number) {
    std::vector<block> upper_parts;
    for (auto& x : all_) {
      if (x.table != table || key <= x.range.from || key >= x.range.to
          || !x.was_found_by(number))
        continue;
      auto& upper = upper_parts.emplace_back(x);
      upper.range.from = x.range.to = key;
      upper.keys.erase(upper.keys.begin(), upper.keys.lower_bound(key));
      x.keys.erase(x.keys.lower_bound(key), x.keys.end());
    }
    all_.insert(all_.end(), upper_parts.begin(), upper_parts.end());
  }

  std::vector<block> all_;
  uint64_t last_number_ = 0;
};

} // namespace covey::storage
