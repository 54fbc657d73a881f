// What keyspace clients need from their worker and their protocol.

#pragma once

#include "covey/actors/node/clients/request_accounts.hpp"
#include "covey/actors/node/keyspace_scope.hpp"
#include "covey/actors/ports/request_board.hpp"
#include "covey/core/cluster/ring/cluster_view.hpp"
#include "covey/core/flow/client_memory.hpp"
#include "covey/core/flow/time_slicer.hpp"
#include "covey/core/linearizable/rows/operation_events.hpp"
#include "covey/core/values/procedure_table.hpp"

#include <functional>
#include <memory>
#include <optional>

namespace covey {

struct call_slots;
class rate_pause;

/// Called once, or never if the client has disconnected.
using reply_to = std::function<void(core::reply)>;

using item_visitor = std::function<void(core::item_access&)>;

/// One worker of a port. Only its own thread may call it.
class keyspace_host {
public:
  keyspace_host();
  virtual ~keyspace_host();
  keyspace_host(const keyspace_host&) = delete;
  keyspace_host& operator=(const keyspace_host&) = delete;

  /// Sends a request to its executor. It waits while the node is overloaded.
  /// `done` is called later, never from within this function.
  virtual void ask(client_op&& op, answer_to done) = 0;
  /// Counts writes to a leaderless keyspace that share the request of another,
  /// which its coordinator counts.
  virtual void count_shared_writes(size_t count) = 0;

  /// Counts a client's command against the rate quota of its keyspace. Returns
  /// the protocol's error if the command must not run. Without a `pause`, it
  /// does so as soon as the rate is exceeded.
  virtual std::optional<core::reply> charge_request(uint32_t /*keyspace*/,
                                                    rate_pause* /*pause*/) {
    return std::nullopt;
  }

  /// The protocol's error for a failure, with the failure's code.
  virtual core::reply error_reply(const request_failure& x) const = 0;
  /// The same for an error from a leader. A command's own error stays as it is.
  core::reply translate_error(core::reply x) const;
  /// The protocol's error for a request that `memory` has no room for.
  virtual core::reply memory_error() const = 0;
  /// Handles the events of a committed operation. `then` sends its reply.
  virtual void deliver_events(uint32_t keyspace, core::operation_events events,
                              std::function<void()> then)
    = 0;

  virtual const core::cluster_view& view() const = 0;
  /// Only a port whose scopes `may_span` needs to know them.
  virtual core::feature_set features() const {
    return {};
  }
  /// Whether the calls of `scope` can use any keys of `ks`, whose partitions
  /// they then need not know.
  bool spans_partitions(const keyspace_scope& scope,
                        const core::keyspace& ks) const {
    return ks.layout.may_split && scope.may_span && !ks.layout.is_ordered
           && features().has(core::feature::spanning_commands);
  }
  virtual core::member_index self() const = 0;
  /// Whether this node is that member, or is connected to it.
  virtual bool is_up(core::member_index m) const = 0;
  /// Whether the member fails `/health/serving` because it is sick, or is this
  /// node and reaches no leader. Only ports that name other nodes to their
  /// clients need to know.
  virtual bool is_sick(core::member_index) const {
    return false;
  }
  virtual uint64_t date_ms() const = 0;
  virtual uint64_t random() = 0;
  virtual const core::client_memory& memory() const = 0;
  virtual request_meter& meter() = 0;
  /// All work for clients runs through it.
  virtual core::time_slicer& slicer() = 0;
  /// The size limit of one reply.
  virtual size_t most_answer_bytes() const {
    return 32 << 20;
  }

  /// Calls `visit` now if the key is in a cache slot that this node can serve.
  virtual bool visit_local_item(uint32_t /*keyspace*/, std::string_view /*key*/,
                                bool /*writes*/,
                                const item_visitor& /*visit*/) {
    return false;
  }

  /// The packed `core::port_report` for a call on an item of a cache.
  uint64_t port_report() const {
    return port_report_;
  }

  /// Of a transaction in a leaderless keyspace.
  size_t max_transaction_reply_bytes() const {
    return most_answer_bytes() / 8 * 7;
  }
  /// For procedures that run in the port.
  core::command_context local_context() {
    return {date_ms(), SIZE_MAX, random()};
  }
  call_slots& calls() {
    return *calls_;
  }
  request_traces& traces() {
    return traces_;
  }

protected:
  uint64_t port_report_ = 0;

private:
  request_traces traces_;
  std::unique_ptr<call_slots> calls_;
};

inline constexpr const char* malformed_reply_text
  = "a replica sent a malformed reply; read the key";

/// Takes the latest value out of the response to a read.
core::value_state state_of(client_answer& a);

/// Removes the events from the response of a partition's leader.
core::operation_events take_events(client_answer& a);

} // namespace covey
