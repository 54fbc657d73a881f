#include "covey/core/linearizable/leader_rows.hpp"

#include "covey/core/base/spare_batches.hpp"
#include "covey/core/linearizable/feed/feed_recorder.hpp"
#include "covey/core/linearizable/rows/data_size.hpp"

#include <utility>

namespace covey::core {

namespace {

/// The entry of a row that has changed since the last `seal`.
constexpr uint64_t open_entry = UINT64_MAX;
constexpr size_t max_new_garbage = 10'000;
/// Counts toward a piece for each row, so that tiny rows are quick to apply
/// too.
constexpr size_t piece_bytes_per_row = 64;

} // namespace

leader_rows::leader_rows(row_reader& stored, uint64_t now_ms,
                         raft::planted_bug planted)
  : plain_reads(overlay_, planted), overlay_(stored),
    pins_(
      overlay_,
      [this](std::string_view key, std::optional<std::string> value) {
        put(key, std::move(value));
      },
      notes_, now_ms),
    feed_(overlay_,
          [this](std::string_view key, std::optional<std::string> value) {
            if (key.front() == row_key::garbage.front())
              note_garbage(key.substr(1));
            put(key, std::move(value));
          }) {
  if (auto bytes = stored.get(row_key::totals)) {
    auto totals = decode_totals(*bytes);
    damaged_ = !totals;
    totals_ = totals.value_or(totals_);
  }
  damaged_ = damaged_ || feed_.is_damaged();
}

std::pair<operation_status, std::string_view>
take_failure(database& db, row_reader& stored, bool was_readable) {
  auto status = db.status();
  switch (was_readable ? stored.take_damage() : row_damage::none) {
    // The router sends it again at its next tick.
    case row_damage::repairable:
      return {operation_status::locked, {}};
    case row_damage::lost:
      return {operation_status::storage_failed, lost_rows_text};
    default:
      return {status, db.error()};
  }
}

void leader_rows::mark_open(row x) {
  plain_reads.note_change(x->first);
  open_bytes_
    += x->first.size() + (x->second.value ? x->second.value->size() : 0);
  if (std::exchange(x->second.entry, open_entry) != open_entry)
    add_to_batch(open_, x);
}

inline void
leader_rows::before_change(std::string_view key,
                           const std::optional<std::string>& value) {
  if (observer_)
    observer_(key, value);
  if (notes_.size == nullptr)
    return;
  notes_.size->note(key, value);
  if (value && key.front() == row_key::all_data.front())
    fresh.add(key.size() + value->size());
}

void leader_rows::put(std::string_view key, std::optional<std::string> value) {
  before_change(key, value);
  auto x = overlay_.find_or_add(key).first;
  x->second.value = std::move(value);
  mark_open(x);
}

void leader_rows::add_garbage(std::string_view prefix) {
  put(std::string{row_key::garbage}.append(prefix), "");
  note_garbage(prefix);
}

void leader_rows::preserve_for_pins(database& db, size_t limit) {
  size_t own_bytes = 0;
  for (const auto& [key, change] : db.changes().changes()) {
    own_bytes += change.value ? change.value->size() : 0;
    pins_.preserve(key);
    // The entry must stay small enough to replicate, and the write must not
    // fail because of a backup.
    if (open_bytes_ + own_bytes > limit)
      return pins_.release_all();
  }
}

void leader_rows::note_garbage(std::string_view prefix) {
  if (new_garbage_.size() < max_new_garbage)
    new_garbage_.emplace_back(prefix);
  else
    notes_.has_garbage = true;
}

void leader_rows::finish(database& db) {
  if (db.status() == operation_status::ok)
    keep(db);
  notes_.takes.clear();
  notes_.command = {};
  if (db.context().records_changes)
    notes_.changes = change_list{};
}

void leader_rows::keep(database& db) {
  auto& changes = db.changes().changes();
  if (changes.empty())
    return;
  auto limit = open_bytes_ + db.context().limits.bytes_written;
  if (feed_.follow_settings(db.context()))
    record_changes(db, overlay_, totals_, feed_);
  if (!pins_.empty())
    preserve_for_pins(db, limit);
  for (auto& x : notes_.changes.items())
    kept_changes_.add(std::move(x));
  set_totals(db.totals());
  while (!changes.empty()) {
    before_change(changes.begin()->first, changes.begin()->second.value);
    auto moved = overlay_.changes().insert(changes.extract(changes.begin()));
    if (!moved.inserted) {
      moved.position->second.value.swap(moved.node.mapped().value);
      row_layer::recycle(std::move(moved.node));
    }
    mark_open(moved.position);
    if (std::string_view key = moved.position->first;
        key.front() == row_key::garbage.front())
      note_garbage(key.substr(1));
  }
}

std::string leader_rows::seal_rows(std::vector<row> rows, uint64_t index) {
  constexpr size_t max_length_bytes = 5;
  size_t size = 0;
  for (auto x : rows)
    size += x->first.size() + (x->second.value ? x->second.value->size() : 0)
            + max_length_bytes;
  std::string effects;
  effects.reserve(size);
  ++last_number_;
  for (auto x : rows) {
    x->second.entry = last_number_;
    append_effect(effects, x->first, x->second.value);
  }
  sealed_.push_back({index, last_number_, std::move(rows)});
  return effects;
}

std::vector<raft::entry> leader_rows::cut_pieces(size_t piece_bytes) {
  std::vector<raft::entry> pieces;
  if (open_bytes_ + open_.size() * piece_bytes_per_row < 2 * piece_bytes)
    return pieces;
  plain_reads.block();
  std::vector<row> rows;
  size_t size = 0;
  for (auto x : open_) {
    rows.push_back(x);
    size += x->first.size() + (x->second.value ? x->second.value->size() : 0)
            + piece_bytes_per_row;
    if (size >= piece_bytes || x == open_.back()) {
      raft::add_piece(pieces, seal_rows(std::exchange(rows, {}), UINT64_MAX),
                      piece_bytes);
      size = 0;
    }
  }
  open_ = std::vector<row>{};
  open_bytes_ = 0;
  return pieces;
}

std::string leader_rows::seal(uint64_t index) {
  auto piece_index = index;
  for (auto x = sealed_.rbegin(); x != sealed_.rend() && x->index == UINT64_MAX;
       ++x)
    x->index = --piece_index;
  feed_.flush();
  if (std::exchange(totals_changed_, false))
    put(row_key::totals, encode(totals_));
  plain_reads.seal(index);
  if (open_.empty())
    return {};
  open_bytes_ = 0;
  return seal_rows(std::exchange(open_, {}), index);
}

void leader_rows::applied(uint64_t index) {
  plain_reads.applied(index);
  for (; !sealed_.empty() && sealed_.front().index <= index;
       sealed_.pop_front()) {
    for (auto x : sealed_.front().rows)
      if (x->second.entry == sealed_.front().number)
        row_layer::recycle(overlay_.changes().extract(x));
    recycle(sealed_.front().rows);
  }
}

} // namespace covey::core
