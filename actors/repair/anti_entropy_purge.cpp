// Anti-entropy: from comparisons and hints to the watermarks below which slots
// may be purged.

#include "covey/actors/repair/anti_entropy.hpp"

#include <algorithm>

namespace covey {

namespace {

/// Milliseconds since 1970; zero if there was none.
uint64_t compared_ms(const std::vector<uint32_t>* row, uint16_t slot) {
  return row == nullptr ? 0 : uint64_t{(*row)[slot]} * 1000;
}

/// A time on a clock that is ahead of its own by so much. None may be before
/// that one's beginning; zero, which means that nothing is known, stays zero.
uint64_t shifted(uint64_t time_ms, int64_t by_ms) {
  auto result = static_cast<int64_t>(time_ms) + by_ms;
  return time_ms == 0 ? 0 : static_cast<uint64_t>(std::max<int64_t>(result, 0));
}

} // namespace

void anti_entropy_state::prove() {
  if (config.purge_margin_ms == 0)
    return;
  // What this node has lost it cannot vouch for, and what members say of the
  // time means nothing while a clock is wrong.
  if (node->disk.lost || !node->cluster.clocks.agree()) {
    proofs_.clear();
    return;
  }
  // Proofs are timed by the clock that nobody sets; members tell dates.
  core::purge_evidence known;
  known.now_ms = node->wall_us() / 1000;
  known.carriers_ms = known.now_ms;
  auto ahead_ms = static_cast<int64_t>(node->date_us() / 1000 - known.now_ms);
  // A member that is down, or was never heard, has said nothing of late.
  for (core::member_index m = 0; m < view->members(); ++m)
    if (view->at(m).state != core::member_state::removed
        && config.planted != planted_bug::purge_despite_hints)
      known.carriers_ms
        = std::min(known.carriers_ms,
                   shifted(node->cluster.peers[m].carriers_ms, -ahead_ms));
  auto first = next_proof_;
  auto end = std::min(first + config.proofs_per_tick, core::slot_count);
  next_proof_ = end == core::slot_count ? 0 : end;
  std::vector<watermark_list> proven(node->shards);
  for (const auto& [group, slots] : groups_) {
    auto& proofs = proofs_[group];
    proofs.resize(core::slot_count);
    std::vector<const std::vector<uint32_t>*> rows;
    for (core::member_index m = 0; m < view->members(); ++m)
      rows.push_back(compared.row(group, m));
    for (auto s = first; s < end; ++s) {
      auto slot = static_cast<uint16_t>(s);
      auto list = slots->now->at(slot);
      if (!list.is_home(node->self))
        continue;
      auto x = known;
      x.equal_ms = x.now_ms;
      // While the slot moves, those that will hold it count as well.
      for (uint32_t i = 0; i < list.homes; ++i)
        if (list[i] != node->self)
          x.equal_ms = std::min(x.equal_ms, compared_ms(rows[list[i]], slot));
      auto& slot_proof = proofs[slot];
      auto watermark_ms = slot_proof.way.advance(x, config.purge_margin_ms);
      if (watermark_ms == slot_proof.told_ms)
        continue;
      slot_proof.told_ms = watermark_ms;
      proven[core::shard_of(slot, node->shards)].slots.push_back(
        {group, slot, shifted(watermark_ms, ahead_ms)});
    }
  }
  for (uint32_t shard = 0; shard < node->shards; ++shard)
    if (!proven[shard].slots.empty())
      self->send(with.shards[shard], std::move(proven[shard]));
}

/// Another owner has proven them, and this node has all that it has.
void anti_entropy_state::raise_watermarks(
  uint32_t group,
  const std::vector<std::pair<uint16_t, uint64_t>>& watermarks) {
  if (!node->cluster.clocks.agree())
    return;
  std::vector<watermark_list> by_shard(node->shards);
  auto now_ms = node->date_us() / 1000;
  for (const auto& [slot, watermark_ms] : watermarks)
    // One of the future is none.
    if (watermark_ms < now_ms)
      by_shard[core::shard_of(slot, node->shards)].slots.push_back(
        {group, slot, watermark_ms});
  for (uint32_t shard = 0; shard < node->shards; ++shard)
    if (!by_shard[shard].slots.empty())
      self->send(with.shards[shard], std::move(by_shard[shard]));
}

} // namespace covey
