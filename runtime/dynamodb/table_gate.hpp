// Counts one worker's requests for each DynamoDB table, and applies its quotas
// and the budget of its streams.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/actors/ports/port_host.hpp"
#include "covey/core/dynamodb/gateway/table_quotas.hpp"
#include "covey/core/usage/quota_rules.hpp"

#include <unordered_map>

namespace covey::runtime {

class table_gate final : public core::dynamodb::table_quotas {
public:
  using table_record = core::dynamodb::table_record;

  /// `disk_bytes` is the size of the data directory's file system, or 0.
  table_gate(port_host& host, const node_context& node, uint32_t keyspace,
             uint64_t disk_bytes)
    : host_(host), node_(node), keyspace_(keyspace), disk_bytes_(disk_bytes) {}

  bool admit(const table_record& table) override;
  bool is_full(const table_record& table) override;
  void count_size_rejection(const table_record& table) override;
  uint64_t stream_budget_bytes() const override;
  void report_trim(uint32_t table) override;

  /// Samples the disks, and releases the meters, so that those of deleted
  /// tables can be dropped.
  void tick();

private:
  struct metered_table {
    std::shared_ptr<usage_meter> meter;
    core::keyspace_quota quota;
  };

  const metered_table& find(const table_record& table);
  /// Of the members that store the keyspace.
  uint64_t least_disk_room();

  port_host& host_;
  const node_context& node_;
  uint32_t keyspace_;
  uint64_t disk_bytes_;
  core::table_quota_list quotas_;
  core::epoch_id quotas_epoch_;
  /// The members that store the keyspace in that epoch.
  std::vector<core::member_index> replicas_;
  core::epoch_id replicas_epoch_;
  /// The most room that the fullest disk has had in the last period, and so far
  /// in this one. A burst of writes takes room only until its checkpoint, and
  /// must not cost records.
  uint64_t earlier_room_ = UINT64_MAX;
  uint64_t room_ = UINT64_MAX;
  uint64_t period_end_us_ = 0;
  /// By ID, so that most requests take no lock.
  std::unordered_map<uint32_t, metered_table> tables_;
};

} // namespace covey::runtime
