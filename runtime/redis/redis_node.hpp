// What Redis commands know about their node and cluster.

#pragma once

#include "covey/actors/node/member_features.hpp"
#include "covey/actors/node/node_context.hpp"
#include "covey/actors/node/request_latencies.hpp"
#include "covey/actors/node/ttl_clock.hpp"
#include "covey/actors/redis/base/redis_host.hpp"
#include "covey/core/redis/keyspace_events.hpp"
#include "covey/core/redis/resp_parser.hpp"
#include "covey/core/values/value_limits.hpp"
#include "covey/runtime/node_clocks.hpp"
#include "covey/runtime/ports/port_protocol.hpp"
#include "covey/runtime/redis/redis_users.hpp"

#include <random>

namespace covey::runtime {

/// Only `users` changes after the workers have started.
struct redis_gateway_config : port_config {
  core::live_value<size_t> max_key_bytes = 1024;
  /// These are among `other_sockets`.
  std::optional<int> sentinel_socket;
  std::optional<int> cluster_socket;
  /// Why an implied cluster port is not open, until that is logged.
  std::string cluster_port_problem;
  bool cluster = true;
  /// As in `redis::shared_port_state`.
  uint16_t cluster_port = 0;
  bool advertises_cluster_ports = false;
  bool close_when_cut_off = true;
  std::vector<std::string> sentinel_names;
  core::notification_flags notifications;
  size_t tracking_table_bytes = 64 << 20;
  /// redis.slowlog-us.
  core::live_value<int64_t> slowlog_us = 10'000;
  redis_users users;
  /// By worker.
  worker_latencies latencies;
  uint64_t started_us = uptime_us();
};

/// The part of a host that needs no actor: settings, clocks, the cluster's
/// members and the node's metrics.
class redis_node : public redis::redis_host {
public:
  void end_request(size_t database, const ended_request& x) override;
  void count_shared_writes(size_t count) override {
    node_->worker.counters.puts += count;
  }
  void count_lost_changes() override {
    ++node_->worker.counters.bus_messages_dropped;
  }
  const core::cluster_view& view() const override {
    return *view_;
  }
  core::feature_set features() const override {
    return allowed_features(*node_);
  }
  core::member_index self() const override {
    return node_->self;
  }
  bool is_up(core::member_index m) const override {
    return m == self() || node_->cluster.peers[m].up;
  }
  std::map<uint32_t, redis::partition_roles>
  roles(uint32_t keyspace) const override;
  uint16_t redis_port(core::member_index m) const override;
  bool is_sick(core::member_index m) const override;
  std::string redis_address(core::member_index m) const override;
  bool is_cluster() const override {
    return config_->cluster;
  }
  uint64_t date_ms() const override {
    return ttl_start_us(*node_) / 1000;
  }
  request_meter& meter() override {
    return node_->meter();
  }
  uint64_t now_us() const override {
    return message_uptime_us();
  }
  uint64_t exact_us() const override {
    message_clock::expire();
    return message_uptime_us();
  }
  uint64_t random() override {
    return random_();
  }
  size_t most_answer_bytes() const override {
    return core::with_room_for_value(2 * config_->client_answer_bytes,
                                     config_->max_value_bytes);
  }
  size_t max_key_bytes() const override {
    return config_->max_key_bytes;
  }
  std::map<std::string, std::string> figures(size_t database) const override;
  std::map<std::string, std::string> settings() const override;

protected:
  /// Must be called first.
  void attach(std::shared_ptr<redis_gateway_config> settings,
              node_context_ptr worker);
  redis_gateway_config& config() const {
    return *config_;
  }
  const node_context& node() const {
    return *node_;
  }
  /// Returns the node's newest view, which `view` returns from now on.
  const view_ptr& adopt_newest_view() {
    return view_ = node_->newest_view();
  }

private:
  std::shared_ptr<redis_gateway_config> config_;
  node_context_ptr node_;
  view_ptr view_;
  std::mt19937_64 random_;
};

} // namespace covey::runtime
