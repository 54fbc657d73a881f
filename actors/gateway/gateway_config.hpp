// Limits on client requests and sessions.

#pragma once

#include "covey/actors/node/clients/client_registry.hpp"
#include "covey/actors/node/planted_bug.hpp"
#include "covey/actors/node/request_latencies.hpp"
#include "covey/core/base/live_value.hpp"
#include "covey/messages/handles.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>

namespace covey {

struct gateway_config {
  /// By worker. They execute the requests of linearizable keyspaces.
  std::vector<request_executor_actor> partitions;
  /// Executes the requests of cache keyspaces, on the same worker.
  request_executor_actor cache;
  /// Of one transaction or command line in a linearizable keyspace.
  size_t max_transaction_bytes = 32 << 20;
  /// Requests in flight in this gateway.
  core::live_value<uint32_t> max_requests = 20'000;
  /// The size of the requests in flight in all gateways of the node.
  uint64_t max_bytes = 256ull << 20;
  /// Requests in flight per client.
  uint32_t client_credit = 4'096;
  /// Unacknowledged response bytes per client.
  uint64_t client_answer_bytes = 16ull << 20;
  /// A session with a backlog is closed after this long without progress.
  uint64_t client_patience_us = 30'000'000;
  uint32_t max_clients = 10'000;
  core::live_value<size_t> max_key_bytes = 1'024;
  core::live_value<size_t> max_value_bytes = 1 << 20;
  /// Total size of all siblings of a key.
  core::live_value<size_t> max_record_bytes = 4 << 20;
  uint32_t max_page_bytes = 1 << 20;
  core::live_value<uint64_t> default_timeout_us = 5'000'000;
  uint64_t max_timeout_us = 600'000'000;
  /// A batch of responses is sent as soon as it reaches this size.
  size_t burst_bytes = 256 << 10;
  /// Rebalancing copies this many bytes, however slow requests are.
  uint64_t least_copied_per_s = 1ull << 20;
  /// Seeds the request IDs of writes that arrive without one.
  uint64_t seed = 0;
  /// Latency histograms. Only one gateway at a time may write to them.
  std::shared_ptr<request_latencies> latencies
    = std::make_shared<request_latencies>();
  /// Shared with the node's other protocol front ends.
  std::shared_ptr<client_registry> clients
    = std::make_shared<client_registry>();
  planted_bug planted = planted_bug::none;
};

} // namespace covey
