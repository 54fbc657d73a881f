#include "covey/actors/repair/purge_driver.hpp"

#include "covey/actors/node/timeouts.hpp"

#include <algorithm>
#include <string>

namespace covey {

namespace {

constexpr auto former_carriers_row = "former-carriers";
/// A carrier is named in the log once it is this many margins behind.
constexpr uint64_t late_margins = 2;
constexpr size_t max_named_members = 5;
/// Each save flushes the disk, so releases are saved only this often per
/// margin.
constexpr uint64_t saves_per_margin = 4;

/// Converts a time to a clock that is `by_ms` ahead. Zero means unknown, and
/// stays zero.
uint64_t shifted(uint64_t time_ms, int64_t by_ms) {
  auto result = static_cast<int64_t>(time_ms) + by_ms;
  return time_ms == 0 ? 0 : static_cast<uint64_t>(std::max<int64_t>(result, 0));
}

} // namespace

purge_driver::purge_driver(anti_entropy_actor::pointer self,
                           const purge_driver_config& config,
                           const node_context_ptr& node,
                           std::vector<storage_shard_actor> shards,
                           view_ptr view)
  : self_(self), config_(config), node_(node), shards_(std::move(shards)),
    view_(std::move(view)), prover_(node->self, view_, config.margin_ms),
    logged_ms_(node->wall_us() / 1000) {
  // The row is valid only in its epoch, and peers may soon bring a newer one.
  if (config_.margin_ms != 0)
    load();
}

int64_t purge_driver::ahead_ms() const {
  return static_cast<int64_t>(node_->date_us() / 1000
                              - node_->wall_us() / 1000);
}

void purge_driver::adopt(view_ptr next) {
  if (config_.margin_ms == 0 || next->id() == view_->id())
    return;
  view_ = std::move(next);
  prover_.adopt(view_);
  if (row_ == row_state::stale || row_ == row_state::saved)
    save();
}

void purge_driver::take(core::member_index from, core::hint_report report) {
  if (paused_ || !node_->cluster.clocks.agree())
    return;
  report.as_of_ms
    = shifted(std::min(report.as_of_ms, node_->date_us() / 1000), -ahead_ms());
  prover_.take(from, std::move(report));
}

core::carrier_statuses
purge_driver::statuses(const core::liveness_view& liveness,
                       planted_bug believes_absent) const {
  const auto& by_shard = node_->cluster.moves.adopted;
  const uint64_t adopted = *std::min_element(by_shard.begin(), by_shard.end());
  return [this, &liveness, believes_absent, adopted, ahead = ahead_ms(),
          now_ms = node_->wall_us() / 1000](core::member_index m) {
    if (is_planted(config_.planted, planted_bug::purge_despite_hints)
        || (is_planted(config_.planted, believes_absent)
            && liveness.state_of(m) != core::health::up))
      return core::carrier_status{view_->id().number, now_ms};
    auto carriers_ms = shifted(node_->cluster.peers[m].carriers_ms, -ahead);
    return core::carrier_status{m == node_->self ? adopted
                                                 : liveness.moving(m).adopted,
                                std::min(carriers_ms, now_ms)};
  };
}

void purge_driver::tick(const core::liveness_view& liveness,
                        const core::comparisons& compared,
                        const core::comparisons& checked) {
  if (config_.margin_ms == 0)
    return;
  // A node cannot vouch for data that it has lost, and reported times mean
  // nothing while a clock is wrong.
  auto is_trusted
    = !node_->disk.doubt.is_raised() && node_->cluster.clocks.agree();
  if (!is_trusted && !paused_)
    prover_.restart();
  paused_ = !is_trusted;
  if (paused_)
    return;
  auto now_ms = node_->wall_us() / 1000;
  auto first = next_slot_;
  auto end = std::min(first + config_.slots_per_tick, core::slot_count);
  next_slot_ = end == core::slot_count ? 0 : end;
  if (first == 0)
    begin_pass(liveness, now_ms);
  auto proven = prover_.advance(
    first, end, statuses(liveness, planted_bug::purge_despite_fallback),
    compared, now_ms);
  auto is_full = [&liveness](core::member_index m) {
    return liveness.disk_full(m);
  };
  auto is_up = [&liveness](core::member_index m) {
    return liveness.state_of(m) == core::health::up;
  };
  auto unextended = prover_.check_expiry(first, end, checked, is_full, is_up);
  auto ahead = ahead_ms();
  for (auto* list : {&proven, &unextended})
    for (auto& x : *list)
      x.watermark_ms = shifted(x.watermark_ms, ahead);
  send(proven, unextended);
}

void purge_driver::begin_pass(const core::liveness_view& liveness,
                              uint64_t now_ms) {
  auto status_of = statuses(liveness, planted_bug::purge_despite_former);
  if (prover_.review(status_of, now_ms) && row_ == row_state::saved)
    row_ = row_state::stale;
  if (row_ == row_state::unread)
    load();
  if (row_ == row_state::stale
      && now_ms >= saved_ms_ + config_.margin_ms / saves_per_margin)
    save();
  if (auto late_ms = late_margins * config_.margin_ms;
      now_ms >= logged_ms_ + late_ms) {
    logged_ms_ = now_ms;
    log_delays(prover_.delays(status_of, now_ms - late_ms));
  }
}

void purge_driver::raise(
  uint32_t group,
  const std::vector<std::pair<uint16_t, uint64_t>>& watermarks) {
  if (!node_->cluster.clocks.agree())
    return;
  std::vector<core::proven_watermark> past;
  auto now_ms = node_->date_us() / 1000;
  for (const auto& [slot, watermark_ms] : watermarks)
    if (watermark_ms < now_ms)
      past.push_back({group, slot, watermark_ms});
  send(past);
}

void purge_driver::send(const std::vector<core::proven_watermark>& watermarks,
                        const std::vector<core::proven_watermark>& checked) {
  // The lag is that of a watermark's candidate.
  std::vector by_shard(node_->shards,
                       watermark_list{{}, {}, 2 * config_.margin_ms});
  for (const auto& x : watermarks)
    by_shard[core::shard_of(x.slot, node_->shards)].slots.push_back(
      {x.group, x.slot, x.watermark_ms});
  for (const auto& x : checked)
    by_shard[core::shard_of(x.slot, node_->shards)].checked.push_back(
      {x.group, x.slot, x.watermark_ms});
  for (uint32_t shard = 0; shard < node_->shards; ++shard)
    if (!by_shard[shard].slots.empty() || !by_shard[shard].checked.empty())
      self_->send(shards_[shard], std::move(by_shard[shard]));
}

void purge_driver::load() {
  row_ = row_state::reading;
  self_
    ->request(shards_.front(), shard_timeout,
              kept_rows_query{{former_carriers_row}})
    .then(
      [this](const kept_rows& found) {
        auto restored
          = !found.rows.empty() && prover_.restore(found.rows.front().second);
        row_ = restored ? row_state::saved : row_state::stale;
      },
      [this](const caf::error&) {
        row_ = row_state::unread;
      });
}

/// An outdated row is safe: it has more former carriers, or another epoch.
void purge_driver::save() {
  row_ = row_state::saved;
  saved_ms_ = node_->wall_us() / 1000;
  self_
    ->request(shards_.front(), shard_timeout,
              kept_rows{{{former_carriers_row, prover_.encode()}}})
    .then(
      [this](bool written) {
        if (!written)
          row_ = row_state::stale;
      },
      [this](const caf::error&) {
        row_ = row_state::stale;
      });
}

void purge_driver::log_delays(const core::purge_delays& delays) const {
  if (delays.delayed == 0)
    return;
  std::vector<std::pair<core::member_index, uint32_t>> members{
    delays.members.begin(), delays.members.end()};
  std::stable_sort(members.begin(), members.end(),
                   [](const auto& x, const auto& y) {
                     return x.second > y.second;
                   });
  std::string names;
  for (size_t i = 0; i < std::min(members.size(), max_named_members); ++i)
    names += fmt::format("{}{} ({} slots)", i == 0 ? "" : ", ",
                         view_->at(members[i].first).name, members[i].second);
  if (members.size() > max_named_members)
    names += fmt::format(" and {} more", members.size() - max_named_members);
  node_->log->warn("anti-entropy: purging waits in {} of {} slots for members "
                   "that are down or hold old hints or left-over slots: {}",
                   delays.delayed, delays.slots, names);
}

} // namespace covey
