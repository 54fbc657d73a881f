#include "covey/client/backup/chain_reader.hpp"

#include "covey/client/backup/record_parts.hpp"
#include "covey/client/common/in_parallel.hpp"
#include "covey/client/common/report.hpp"

#include <algorithm>

namespace covey::client {

namespace {

/// The sources of a chain share this in proportion to their sizes.
constexpr double chain_read_ahead_bytes = 2 << 20;
constexpr size_t min_read_ahead_bytes = 128 << 10;
constexpr size_t sources_opened_at_once = 16;

std::function<row_source::row_function()>
substitute_of(object_store& store, const backup_manifest& backup,
              chain_reader::selection wanted) {
  if (!backup.substitute)
    return nullptr;
  wanted.keeps_deletions = backup.point.base != 0;
  wanted.skips_damage = false;
  return [&store, wanted, find_chain = backup.substitute] {
    return [rows = std::make_shared<chain_reader>(store, find_chain(), wanted)](
             backup_row& row) {
      return rows->next_or_throw(row);
    };
  };
}

} // namespace

chain_reader::chain_reader(object_store& store, const backup_chain& chain,
                           selection wanted)
  : wanted_(std::move(wanted)) {
  double total_bytes = 1;
  for (const auto& backup : chain)
    if (const auto* ks = backup.find(wanted_.keyspace))
      total_bytes += static_cast<double>(
        sources_
          .emplace_back(
            store, backup.folder, *ks,
            row_source::options{wanted_.places, wanted_.skips_damage,
                                substitute_of(store, backup, wanted_)})
          .bytes());
  std::deque<bool> has_head(sources_.size());
  in_parallel(sources_.size(), sources_opened_at_once, [&](size_t i) {
    auto share = static_cast<double>(sources_[i].bytes()) / total_bytes;
    sources_[i].set_read_ahead(
      min_read_ahead_bytes
      + static_cast<size_t>(share * chain_read_ahead_bytes));
    has_head[i] = sources_[i].advance();
  });
  for (size_t i = 0; i < sources_.size(); ++i)
    requeue(i, has_head[i]);
}

uint64_t chain_reader::damaged_blocks() const {
  uint64_t result = 0;
  for (const auto& x : sources_)
    result += x.damaged_blocks();
  return result;
}

/// Of equal keys, that of the newest backup comes first.
bool chain_reader::comes_later(size_t x, size_t y) const {
  const auto& a = sources_[x].head;
  const auto& b = sources_[y].head;
  return std::tie(a.slot, a.key, y) > std::tie(b.slot, b.key, x);
}

void chain_reader::requeue(size_t index, bool has_head) {
  for (auto& line : sources_[index].take_damage())
    damage_.push_back(std::move(line));
  const auto& head = sources_[index].head;
  if (has_head && head.slot == key_.slot && head.key == key_.key)
    return;
  current_.erase(std::remove(current_.begin(), current_.end(), index),
                 current_.end());
  if (!has_head)
    return;
  heap_.push_back(index);
  std::push_heap(heap_.begin(), heap_.end(), [this](size_t x, size_t y) {
    return comes_later(x, y);
  });
}

bool chain_reader::has_key(size_t index) const {
  return std::count(current_.begin(), current_.end(), index) != 0;
}

backup_row chain_reader::take_row(size_t index) {
  auto result = std::exchange(sources_[index].head, {});
  requeue(index, sources_[index].advance());
  return result;
}

void chain_reader::skip_key(size_t index) {
  while (has_key(index))
    requeue(index, sources_[index].advance());
}

bool chain_reader::begin_key() {
  if (heap_.empty())
    return false;
  key_
    = {sources_[heap_.front()].head.slot, sources_[heap_.front()].head.key, {}};
  while (!heap_.empty() && sources_[heap_.front()].head.slot == key_.slot
         && sources_[heap_.front()].head.key == key_.key) {
    std::pop_heap(heap_.begin(), heap_.end(), [this](size_t x, size_t y) {
      return comes_later(x, y);
    });
    current_.push_back(heap_.back());
    heap_.pop_back();
  }
  // A row with part 0 replaces all parts that its key had before.
  auto whole = std::find_if(current_.begin(), current_.end(), [this](size_t i) {
    return sources_[i].head.part == 0;
  });
  for (auto needed = static_cast<size_t>(whole - current_.begin()) + 1;
       current_.size() > needed;)
    skip_key(current_.back());
  if (sources_[current_.front()].head.is_patch())
    begin_patches();
  return true;
}

void chain_reader::begin_patches() {
  key_.record = sources_[current_.front()].head.record;
  std::vector<core::patch_merger::input> patches;
  core::patch_merger::input base;
  for (auto i = current_.begin(); i != current_.end() && !base; ++i) {
    auto values = [this, index = *i]() -> std::optional<std::string> {
      while (has_key(index))
        if (auto row = take_row(index); !row.record.empty())
          return value_of_record(row.record);
      return std::nullopt;
    };
    if (sources_[*i].head.is_patch())
      patches.insert(patches.begin(), values);
    else
      base = values;
  }
  key_.part = base || !wanted_.keeps_deletions ? 1 : first_patch_part;
  // Without its base, a whole chain fails the check of the size.
  if (!base && key_.part == 1)
    base = [] {
      return std::optional<std::string>{};
    };
  merger_.emplace(std::move(base), std::move(patches));
}

bool chain_reader::next_patched_row(backup_row& row) {
  if (waiting_) {
    row = *std::exchange(waiting_, std::nullopt);
    return true;
  }
  if (auto value = merger_->next()) {
    row = {key_.slot, key_.key, with_value(key_.record, *value), key_.part++};
    if (row.part == 1 && merger_->is_finished())
      row.part = 0;
    else if (row.part == 1)
      waiting_ = std::exchange(row, {key_.slot, key_.key, {}});
    return true;
  }
  if (merger_->has_failed())
    damage_.push_back(for_terminal("the points of keyspace " + wanted_.keyspace
                                   + " do not have all elements of key '"
                                   + key_.key + "'"));
  merger_.reset();
  while (!current_.empty())
    skip_key(current_.back());
  return false;
}

bool chain_reader::next_stored_row(backup_row& row) {
  if (current_.empty())
    return false;
  auto has_lower_part = [this](size_t x, size_t y) {
    return sources_[x].head.part < sources_[y].head.part;
  };
  auto lowest = [&] {
    return *std::min_element(current_.begin(), current_.end(), has_lower_part);
  };
  row = take_row(lowest());
  while (!current_.empty() && sources_[lowest()].head.part == row.part)
    take_row(lowest());
  return true;
}

bool chain_reader::next(backup_row& row) {
  while (!is_stopped()) {
    if (!(merger_ ? next_patched_row(row) : next_stored_row(row))) {
      if (!begin_key())
        return false;
    } else if (!row.record.empty() || wanted_.keeps_deletions) {
      return !is_stopped();
    }
  }
  return false;
}

bool chain_reader::next_or_throw(backup_row& row) {
  auto has_row = next(row);
  if (!damage_.empty())
    throw tool_error{damage_.front(), tool_error::kind::damaged};
  return has_row;
}

} // namespace covey::client
