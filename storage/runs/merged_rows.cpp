#include "covey/storage/runs/merged_rows.hpp"

#include "covey/storage/wiredtiger/blocks.hpp"

#include <algorithm>
#include <vector>

namespace covey::storage {

class merged_rows::source {
public:
  virtual ~source() = default;
  /// Returns WT_NOTFOUND at the end. `out` is valid until the next call. With
  /// the error of a damaged range, it has the key at which the range is
  /// entered.
  virtual int next(packed_row& out) = 0;
};

namespace {

class memtable_source final : public merged_rows::source {
public:
  memtable_source(const memtable& rows, std::string_view start,
                  bool is_descending)
    : reader_(rows, start), is_descending_(is_descending) {}

  int next(packed_row& out) override {
    auto has_row = is_descending_ ? reader_.previous(out) : reader_.next(out);
    return has_row ? 0 : WT_NOTFOUND;
  }

private:
  memtable::reader reader_;
  bool is_descending_;
};

/// A buffer that a later scan of this thread can reuse.
class chunk_buffer {
public:
  chunk_buffer() {
    if (spares().empty())
      return;
    bytes = std::move(spares().back());
    spares().pop_back();
  }
  ~chunk_buffer() {
    constexpr size_t max_spares = 4;
    constexpr size_t max_spare_bytes = 512 << 10;
    if (spares().size() < max_spares && bytes.capacity() <= max_spare_bytes)
      spares().push_back(std::move(bytes));
  }
  chunk_buffer(const chunk_buffer&) = delete;
  chunk_buffer& operator=(const chunk_buffer&) = delete;

  std::string bytes;

private:
  static std::vector<std::string>& spares() {
    thread_local std::vector<std::string> result;
    return result;
  }
};

/// Reads one block first and then ever larger chunks, which suits both short
/// scans and merges.
class run_source final : public merged_rows::source {
public:
  run_source(WT_SESSION* session, const run_set& set,
             const core::runs::run_info& run, const std::string& from,
             std::string_view to, bool skips_damage, uint64_t damage_number)
    : session_(session), set_(set), run_(run), to_(to),
      position_(std::max(from, run.from)), segment_(run.seek(position_)),
      skips_damage_(skips_damage), damage_number_(damage_number) {}

  int next(packed_row& out) override {
    for (;;) {
      if (rest_.empty())
        if (int code = read_chunk(); code != 0) {
          out = {position_, {}};
          return code;
        }
      if (!core::runs::take_row(rest_, out))
        return WT_TRY_SALVAGE;
      if (gap_ == nullptr || out.key < gap_->from)
        break;
      leave_gap(run_.segments[segment_]);
      rest_ = {};
    }
    if (rest_.empty())
      position_.assign(out.key).push_back('\0');
    return 0;
  }

private:
  static constexpr size_t max_chunk_bytes = 256 << 10;

  /// The next segment may be newer than the dropped range.
  void leave_gap(const core::runs::segment_info& info) {
    position_ = std::min(gap_->to, info.last_key + '\0');
  }

  int read_chunk() {
    while (segment_ < run_.segments.size()) {
      const auto& info = run_.segments[segment_];
      if (info.ends_before(position_)) {
        ++segment_;
        continue;
      }
      position_ = std::max(position_, info.first_key);
      if (!to_.empty() && position_ >= to_)
        break;
      gap_ = set_.manifest.next_hiding(info, position_);
      if (gap_ != nullptr && gap_->from <= position_) {
        leave_gap(info);
        continue;
      }
      const auto& file = *set_.files.at(info.id);
      if (auto range = file.damage().at(position_)) {
        if (int code = error_in(*range, damage_number_);
            code != 0 && !skips_damage_)
          return code;
        position_ = range->to;
        continue;
      }
      int code = file.read(session_, position_, chunk_bytes_, chunk_.bytes);
      if (code == bad_block_error)
        continue;
      chunk_bytes_ = std::min(2 * chunk_bytes_ + 8192, max_chunk_bytes);
      rest_ = chunk_.bytes;
      if (code != 0 || !rest_.empty())
        return code;
      ++segment_;
    }
    return WT_NOTFOUND;
  }

  WT_SESSION* session_;
  const run_set& set_;
  const core::runs::run_info& run_;
  std::string_view to_;
  /// Where the next chunk starts.
  std::string position_;
  size_t segment_;
  bool skips_damage_;
  uint64_t damage_number_;
  size_t chunk_bytes_ = 0;
  chunk_buffer chunk_;
  std::string_view rest_;
  /// The next dropped range of the current segment.
  const dropped_range* gap_ = nullptr;
};

/// Reads a run block by block, the greatest key first.
class descending_run_source final : public merged_rows::source {
public:
  descending_run_source(WT_SESSION* session, const run_set& set,
                        const core::runs::run_info& run, std::string_view from,
                        std::string_view to, uint64_t damage_number)
    : session_(session), set_(set), run_(run), damage_number_(damage_number),
      from_(std::max<std::string_view>(from, run.from)), end_(to),
      segments_(std::min(run.seek(to) + 1, run.segments.size())) {}

  int next(packed_row& out) override {
    if (rows_.empty())
      if (int code = read_block(); code != 0) {
        out = {end_, {}};
        return code;
      }
    out = rows_.back();
    rows_.pop_back();
    return out.key < from_ ? WT_NOTFOUND : 0;
  }

private:
  int read_block() {
    while (segments_ > 0 && from_ < end_) {
      const auto& info = run_.segments[segments_ - 1];
      if (info.ends_before(from_))
        break;
      if (info.first_key >= end_) {
        --segments_;
        continue;
      }
      if (info.ends_before(end_))
        end_.assign(info.last_key).push_back('\0');
      if (const auto* gap = set_.manifest.dropped.before(end_);
          gap != nullptr && end_ <= gap->to && info.id < gap->mark) {
        end_ = std::max(gap->from, info.first_key);
        continue;
      }
      const auto& file = *set_.files.at(info.id);
      if (auto range = file.damage().before(end_)) {
        if (int code = error_in(*range, damage_number_); code != 0)
          return code;
        end_ = range->from;
        continue;
      }
      int code = file.read_before(session_, end_, block_.bytes);
      if (code == bad_block_error)
        continue;
      if (code != 0)
        return code;
      std::string_view rest = block_.bytes;
      for (packed_row row; core::runs::take_row(rest, row);)
        rows_.push_back(row);
      if (rows_.empty()) {
        --segments_;
        continue;
      }
      end_ = rows_.front().key;
      auto is_hidden = [&](const packed_row& row) {
        return set_.manifest.hiding(info, row.key) != nullptr;
      };
      if (!set_.manifest.dropped.empty())
        rows_.erase(std::remove_if(rows_.begin(), rows_.end(), is_hidden),
                    rows_.end());
      if (!rows_.empty())
        return 0;
    }
    return WT_NOTFOUND;
  }

  WT_SESSION* session_;
  const run_set& set_;
  const core::runs::run_info& run_;
  uint64_t damage_number_;
  std::string_view from_;
  /// The next block ends before this key.
  std::string end_;
  /// The first so many may have further rows.
  size_t segments_;
  chunk_buffer block_;
  std::vector<packed_row> rows_;
};

} // namespace

merged_rows::merged_rows(WT_SESSION* session, std::string_view from,
                         std::string_view to, order direction)
  : session_(session), from_(from), to_(to),
    is_descending_(direction == order::descending) {}

merged_rows::~merged_rows() = default;

void merged_rows::add(const run_table& table) {
  view_ = table.view();
  add(*view_);
}

void merged_rows::add(const table_view& view) {
  add(*view.active);
  if (view.frozen)
    add(*view.frozen);
  for (const auto& run : view.runs->manifest.runs)
    add(*view.runs, run);
}

void merged_rows::add(const memtable& rows) {
  inputs_.emplace_back().rows = std::make_unique<memtable_source>(
    rows, is_descending_ ? to_ : from_, is_descending_);
}

void merged_rows::add(const run_set& set, const core::runs::run_info& run) {
  auto& rows = inputs_.emplace_back().rows;
  if (is_descending_)
    rows = std::make_unique<descending_run_source>(session_, set, run, from_,
                                                   to_, damage_number_);
  else
    rows = std::make_unique<run_source>(session_, set, run, from_, to_,
                                        skips_damage_, damage_number_);
}

bool merged_rows::next(packed_row& out) {
  // Neighbouring rows were usually written together, and are in one input.
  const auto* advanced = leader_;
  int code = leader_ != nullptr ? leader_->rows->next(leader_->row) : 0;
  if (leader_ != nullptr && code == 0
      && (rival_.empty() || leader_->row.key < rival_)) {
    out = leader_->row;
    bytes_read_ += out.size();
    return true;
  }
  leader_ = nullptr;
  for (auto& x : inputs_) {
    auto own = &x == advanced              ? code
               : x.consumed && error_ == 0 ? x.rows->next(x.row)
                                           : 0;
    x.consumed = false;
    if (own == WT_NOTFOUND)
      x.rows.reset();
    else if (own != 0)
      (is_damage(status_of_read(own)) ? x.damage : error_) = own;
  }
  inputs_.erase(std::remove_if(inputs_.begin(), inputs_.end(),
                               [](const input& x) {
                                 return x.rows == nullptr;
                               }),
                inputs_.end());
  return !inputs_.empty() && error_ == 0 && select(out);
}

bool merged_rows::select(packed_row& out) {
  // Of equal keys this finds the first, which is the newest.
  auto* first = &inputs_.front();
  const input* second = nullptr;
  for (auto* x = first + 1; x != inputs_.data() + inputs_.size(); ++x)
    if (precedes(x->row.key, first->row.key))
      second = std::exchange(first, x);
    else if (second == nullptr || precedes(x->row.key, second->row.key))
      second = x;
  out = first->row;
  auto is_shared = second != nullptr && second->row.key == out.key;
  for (auto& x : inputs_) {
    x.consumed = &x == first || (is_shared && x.row.key == out.key);
    if (!x.consumed)
      continue;
    bytes_read_ += x.row.size();
    if (x.damage != 0) {
      error_ = x.damage;
      return false;
    }
  }
  if (is_descending_)
    return out.key >= from_;
  if (!to_.empty() && out.key >= to_)
    return false;
  leader_ = is_shared ? nullptr : first;
  rival_ = second != nullptr && (to_.empty() || second->row.key < to_)
             ? second->row.key
             : to_;
  return true;
}

status scan_table(WT_SESSION* session, const run_table& table,
                  std::string_view from, std::string_view to, bool skips_damage,
                  const row_visitor& visit) {
  merged_rows rows{session, from, to};
  if (skips_damage)
    rows.skip_damage();
  rows.add(table);
  for (packed_row row; rows.next(row);)
    if (!row.deleted && !visit(row.key, row.value))
      break;
  return status_of_read(rows.error());
}

} // namespace covey::storage
