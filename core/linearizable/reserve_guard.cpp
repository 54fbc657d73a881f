#include "covey/core/linearizable/reserve_guard.hpp"

namespace covey::core {

namespace {

constexpr uint64_t low_reserve_divisor = 16;

uint64_t bytes_to_store(const raft::message& x) {
  uint64_t result = 0;
  auto add = [&](const std::vector<raft::entry>& entries) {
    for (const auto& item : entries)
      result += item.effects.size();
  };
  if (const auto* append = std::get_if<raft::append_request>(&x.body)) {
    add(append->entries);
  } else if (const auto* step = std::get_if<raft::snapshot_step>(&x.body)) {
    add(step->entries);
    result += step->page.size();
  }
  return result;
}

} // namespace

bool reserve_guard::set_full(bool is_full) {
  if (is_full == is_full_)
    return false;
  is_full_ = is_full;
  taken_.clear();
  total_ = 0;
  exhausted_.clear();
  return true;
}

bool reserve_guard::admits(const partition_id& partition,
                           const raft::message& x) const {
  return !is_low_ || state_of(partition) != raft::disk_state::exhausted
         || !std::holds_alternative<raft::snapshot_step>(x.body);
}

std::optional<partition_id>
reserve_guard::note_received(const partition_id& partition,
                             const raft::message& x) {
  if (state_of(partition) != raft::disk_state::full)
    return std::nullopt;
  auto bytes = bytes_to_store(x);
  taken_[partition] += bytes;
  total_ += bytes;
  if (total_ <= (is_low_ ? limit_ / low_reserve_divisor : limit_))
    return std::nullopt;
  auto largest = taken_.extract(std::max_element(
    taken_.begin(), taken_.end(), [](const auto& a, const auto& b) {
      return a.second < b.second;
    }));
  total_ -= largest.mapped();
  exhausted_.insert(largest.key());
  return largest.key();
}

raft::disk_state reserve_guard::state_of(const partition_id& partition) const {
  return !is_full_                          ? raft::disk_state::has_room
         : exhausted_.count(partition) != 0 ? raft::disk_state::exhausted
                                            : raft::disk_state::full;
}

} // namespace covey::core
