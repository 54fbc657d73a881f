// Counts one worker's requests for each DynamoDB table, and applies its quotas.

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

  table_gate(port_host& host, const node_context& node, uint32_t keyspace)
    : host_(host), node_(node), keyspace_(keyspace) {}

  bool admit(const table_record& table) override;
  uint64_t reached_quota_bytes(const table_record& table) override;
  void count_size_rejection(const table_record& table) override;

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
  core::table_quota_list quotas_;
  core::epoch_id quotas_epoch_;
  /// By ID, so that most requests take no lock.
  std::unordered_map<uint32_t, metered_table> tables_;
};

} // namespace covey::runtime
