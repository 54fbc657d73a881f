#include "covey/core/linearizable/snapshot_pins.hpp"

#include <iterator>
#include <utility>

namespace covey::core {

namespace {

/// Of the undo rows that a scan holds in memory at once.
constexpr size_t max_loaded_undo_rows = 256;
constexpr size_t max_loaded_undo_bytes = 256 << 10;

/// The bits of a pin's ID that its client chooses.
constexpr uint64_t pin_number_mask = (uint64_t{1} << 48) - 1;

std::string undo_prefix(uint64_t id) {
  return row_key::numbered(row_key::undo, id);
}

std::string undo_garbage_row(uint64_t id) {
  return std::string{row_key::garbage} + undo_prefix(id);
}

/// Pages read only heads, and the elements of collections that existed then.
bool is_readable_at(const partition_totals& totals, std::string_view key) {
  auto generation = totals.generation;
  return (key >= row_key::head(generation, 0, {})
          && key < row_key::head(generation, slot_count, {}))
         || (key >= row_key::elements(generation, 0)
             && key
                  < row_key::elements(generation, totals.last_collection + 1));
}

} // namespace

uint64_t pin_of_user(uint64_t id, std::string_view user) {
  // The highest bit keeps the result from being 0, which means no pin.
  return ((hash64(user) | uint64_t{1} << 63) & ~pin_number_mask)
         | (id & pin_number_mask);
}

snapshot_pins::snapshot_pins(row_reader& rows, row_writer put,
                             leader_notes& notes, uint64_t now_ms)
  : rows_(rows), put_(std::move(put)), notes_(notes) {
  rows_.scan(row_key::pins, prefix_end(std::string{row_key::pins}),
             [&](std::string_view key, std::string_view value) {
               auto id = byte_reader{key.substr(row_key::pins.size())}.u64();
               if (auto totals = decode_totals(value))
                 pins_[id] = {*totals, now_ms};
               return true;
             });
}

bool snapshot_pins::can_take(uint64_t id) {
  auto own = std::distance(pins_.lower_bound(id & ~pin_number_mask),
                           pins_.upper_bound(id | pin_number_mask));
  return pins_.count(id) != 0
         || (pins_.size() < max_pins
             && static_cast<size_t>(own) < max_pins_per_user
             && !rows_.get(undo_garbage_row(id)));
}

bool snapshot_pins::take(uint64_t id, const partition_totals& totals,
                         uint64_t now_ms) {
  if (use(id, now_ms))
    return true;
  if (!can_take(id))
    return false;
  pins_[id] = {totals, now_ms};
  put_(row_key::numbered(row_key::pins, id), encode(totals));
  return true;
}

void snapshot_pins::release(uint64_t id) {
  if (pins_.erase(id) == 0)
    return;
  put_(row_key::numbered(row_key::pins, id), std::nullopt);
  put_(undo_garbage_row(id), "");
  notes_.has_garbage = true;
}

void snapshot_pins::release_all() {
  while (!pins_.empty())
    release(pins_.begin()->first);
}

std::optional<partition_totals> snapshot_pins::use(uint64_t id,
                                                   uint64_t now_ms) {
  auto i = pins_.find(id);
  if (i == pins_.end())
    return std::nullopt;
  i->second.used_ms = now_ms;
  return i->second.totals;
}

std::optional<uint64_t> snapshot_pins::find_idle(uint64_t now_ms) const {
  for (const auto& [id, x] : pins_)
    if (x.used_ms + idle_limit_ms <= now_ms)
      return id;
  return std::nullopt;
}

void snapshot_pins::save_row(uint64_t id, std::string_view key) {
  put_(undo_prefix(id).append(key), std::string{rows_.get(key).value_or("")});
}

std::optional<std::string_view> snapshot_pins::saved_row(uint64_t id,
                                                         std::string_view key) {
  return rows_.get(undo_prefix(id).append(key));
}

void snapshot_pins::preserve(std::string_view key) {
  for (const auto& [id, x] : pins_) {
    if (!is_readable_at(x.totals, key))
      continue;
    if (!saved_row(id, key))
      save_row(id, key);
  }
}

pinned_rows::pinned_rows(row_reader& current, uint64_t id)
  : current_(current), prefix_(undo_prefix(id)) {}

std::optional<std::string_view> pinned_rows::get(std::string_view key) {
  auto old = current_.get(std::string{prefix_}.append(key));
  if (!old)
    return current_.get(key);
  return old->empty() ? std::nullopt : old;
}

void pinned_rows::scan(std::string_view from, std::string_view to,
                       const row_visitor& visit) {
  // Scans cannot be nested, so the undo rows are loaded one range at a time.
  auto goes_on = true;
  for (std::string first{from}; goes_on && first < to;) {
    row_layer range{current_};
    std::string end{to};
    size_t bytes = 0;
    current_.scan(prefix_ + first, prefix_ + end,
                  [&](std::string_view undo, std::string_view value) {
                    auto key = undo.substr(prefix_.size());
                    if (range.changes().size() >= max_loaded_undo_rows
                        || bytes >= max_loaded_undo_bytes) {
                      end = key;
                      return false;
                    }
                    bytes += value.size();
                    range.put(std::string{key}, std::string{value});
                    return true;
                  });
    range.scan(first, end, [&](std::string_view key, std::string_view value) {
      return goes_on = visit(key, value);
    });
    first = std::move(end);
  }
}

void pinned_rows::scan_backwards(std::string_view from, std::string_view to,
                                 const row_visitor& visit) {
  auto goes_on = true;
  for (std::string end{to}; goes_on && from < end;) {
    row_layer range{current_};
    std::string first{from};
    size_t bytes = 0;
    current_.scan_backwards(prefix_ + first, prefix_ + end,
                            [&](std::string_view undo, std::string_view value) {
                              auto key = undo.substr(prefix_.size());
                              if (range.changes().size() >= max_loaded_undo_rows
                                  || bytes >= max_loaded_undo_bytes) {
                                first = std::string{key} + '\0';
                                return false;
                              }
                              bytes += value.size();
                              range.put(std::string{key}, std::string{value});
                              return true;
                            });
    range.scan_backwards(first, end,
                         [&](std::string_view key, std::string_view value) {
                           return goes_on = visit(key, value);
                         });
    end = std::move(first);
  }
}

} // namespace covey::core
