#include "covey/runtime/dynamodb/table_gate.hpp"

#include "covey/actors/node/quota_gate.hpp"

#include <utility>

namespace covey::runtime {

const table_gate::metered_table& table_gate::find(const table_record& table) {
  if (const auto& view = host_.view(); view.id() != quotas_epoch_) {
    const auto* ks = view.find_keyspace(keyspace_);
    quotas_
      = ks != nullptr ? core::table_quota_list{*ks} : core::table_quota_list{};
    quotas_epoch_ = view.id();
    tables_.clear();
  }
  auto& result = tables_[table.schema.id];
  if (!result.meter)
    result = {node_.cluster.meters.of(keyspace_).of_table(table.schema.id),
              quotas_.of(table.name)};
  return result;
}

bool table_gate::admit(const table_record& table) {
  const auto& [meter, quota] = find(table);
  if (quota.max_rate != 0
      && !take_rate_turn(*meter, quota.max_rate, node_.wall_us(), false))
    return false;
  meter->requests[node_.worker.index].value.fetch_add(
    1, std::memory_order_relaxed);
  return true;
}

bool table_gate::is_full(const table_record& table) {
  const auto& [meter, quota] = find(table);
  return meter->is_full(quota);
}

void table_gate::count_size_rejection(const table_record& table) {
  ++find(table).meter->size_rejections;
}

uint64_t table_gate::least_disk_room() {
  const auto& view = host_.view();
  if (view.id() != replicas_epoch_) {
    replicas_epoch_ = view.id();
    replicas_.clear();
    const auto* ks = view.find_keyspace(keyspace_);
    for (core::member_index m = 0; ks != nullptr && m < view.members(); ++m)
      if (ks->homes().slots_of(m) != 0)
        replicas_.push_back(m);
  }
  auto result = UINT64_MAX;
  for (auto m : replicas_) {
    const auto& peer = node_.cluster.peers[m];
    // The last report of a member that is away can be hours old.
    if (m == node_.self || peer.up)
      result = std::min(result, m == node_.self ? node_.disk.room.load()
                                                : peer.told.get().disk_room);
  }
  return result;
}

void table_gate::tick() {
  constexpr uint64_t period_us = 2'000'000;
  tables_.clear();
  if (auto now_us = host_.now_us(); now_us >= period_end_us_) {
    period_end_us_ = now_us + period_us;
    earlier_room_ = std::exchange(room_, 0);
  }
  room_ = std::max(room_, least_disk_room());
}

uint64_t table_gate::stream_budget_bytes() const {
  return core::stream_budget_bytes(node_.cluster.meters.stream_budget_mb,
                                   disk_bytes_, std::max(earlier_room_, room_));
}

void table_gate::report_trim(uint32_t table) {
  auto& meter = node_.cluster.meters.of(keyspace_);
  meter.trim_alert_ms = core::stream_trim_alert_ms;
  meter.of_table(table)->trim_alert_ms = core::stream_trim_alert_ms;
}

} // namespace covey::runtime
