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

  /// Releases the meters, so that those of deleted tables can be dropped.
  void tick() {
    tables_.clear();
  }

private:
  struct metered_table {
    std::shared_ptr<usage_meter> meter;
    core::keyspace_quota quota;
  };

  const metered_table& find(const table_record& table);

  port_host& host_;
  const node_context& node_;
  uint32_t keyspace_;
  uint64_t disk_bytes_;
  core::table_quota_list quotas_;
  core::epoch_id quotas_epoch_;
  /// By ID, so that most requests take no lock.
  std::unordered_map<uint32_t, metered_table> tables_;
};

} // namespace covey::runtime
