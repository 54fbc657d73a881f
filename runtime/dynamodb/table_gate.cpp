#include "covey/runtime/dynamodb/table_gate.hpp"

#include "covey/actors/node/quota_gate.hpp"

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

uint64_t table_gate::stream_budget_bytes() const {
  return core::stream_budget_bytes(node_.cluster.meters.stream_budget_mb,
                                   disk_bytes_);
}

void table_gate::report_trim(uint32_t table) {
  auto& meter = node_.cluster.meters.of(keyspace_);
  meter.trim_alert_ms = core::stream_trim_alert_ms;
  meter.of_table(table)->trim_alert_ms = core::stream_trim_alert_ms;
}

} // namespace covey::runtime
