// Who is at the other end of each connection to the native port.

#pragma once

#include "covey/core/cluster/access/permissions.hpp"
#include "covey/core/flow/lane_plan.hpp"

#include <caf/actor_control_block.hpp>
#include <caf/node_id.hpp>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>

namespace covey {

using policy_ptr = std::shared_ptr<const core::access_policy>;

/// The sender of a message, and what it may do. Immutable.
struct caller {
  core::credentials who;
  /// Without the port. Empty for the node's own actors.
  std::string address;
  /// Keeps `may` valid.
  policy_ptr policy;
  core::permissions may;

  /// For the log: "user app at 10.0.0.7".
  std::string describe() const;
};

using caller_ptr = std::shared_ptr<const caller>;

/// CAF tells an actor only the process ID of a sender. This class maps that ID
/// to the credentials of the process's connections. Thread-safe.
class caller_directory {
public:
  struct connection {
    caf::node_id process;
    core::transport_identity transport;
    std::string address;
    /// Called with the directory locked, on any thread.
    std::function<void()> close;
    uint16_t port = 0;
  };

  explicit caller_directory(policy_ptr first);

  /// Closes the connections that the new policy revokes anything from.
  void adopt(policy_ptr next);
  /// Until a matching `resume_closing`, `adopt` takes rights from the process
  /// but leaves its connections open. False if the process has none.
  bool postpone_closing(const caf::node_id& process);
  void resume_closing(const caf::node_id& process);
  policy_ptr policy() const;
  bool is_enforced() const {
    return enforced_.load(std::memory_order_relaxed);
  }
  /// Call before the port opens if it accepts TLS clients without certificates.
  void expect_anonymous_clients() {
    expects_anonymous_ = true;
  }
  /// False: every sender may do everything, so `find` can be skipped.
  bool restricts() const {
    return is_enforced() || expects_anonymous_;
  }

  /// Returns a number for `remove`, or 0 if the connection must be closed,
  /// because it claims the ID of a node or of a client with other credentials.
  uint64_t add(connection x);
  void remove(const caf::node_id& process, uint64_t number);
  /// Applies to all connections of the process.
  void log_in(const caf::node_id& process, core::verified_login login);

  /// Never null. Actors of this process may do everything. While the directory
  /// restricts, a process that is no longer connected may do nothing.
  caller_ptr find(const caf::strong_actor_ptr& sender) const;
  caller_ptr find(const caf::node_id& process) const;

  /// "host:port" of the process's first connection; empty if it has none.
  std::string endpoint_of(const caf::node_id& process) const;
  bool is_gateway(caf::actor_id id) const {
    return std::find(gateway_ids.begin(), gateway_ids.end(), id)
             != gateway_ids.end()
           && id != 0;
  }

  /// Called for each client process that connects with a certificate, with the
  /// directory locked. Set it before the port opens.
  std::function<void(const caller&)> on_certificate;

  /// The number of other members, on which the pings of idle links depend.
  std::atomic<uint32_t> peers{0};
  /// The only actors that clients may send to. The gateways are by worker.
  std::atomic<caf::actor_id> supervisor_id{0};
  std::array<std::atomic<caf::actor_id>, core::max_workers> gateway_ids{};

private:
  struct process_entry {
    caller_ptr identity;
    /// It has claimed an ID that is not its own while nothing was restricted.
    bool is_impostor = false;
    uint16_t port = 0;
    std::map<uint64_t, std::function<void()>> connections;
    size_t postponements = 0;
    bool must_close = false;

    void close_if_due();
  };

  caller_ptr make_caller(core::credentials who, std::string address) const;
  /// Call with the directory locked, whenever a process's rights change.
  void invalidate_caches();

  mutable std::mutex mutex_;
  policy_ptr policy_;
  std::atomic<bool> enforced_;
  std::atomic<bool> expects_anonymous_{false};
  std::unordered_map<caf::node_id, process_entry> processes_;
  uint64_t last_number_ = 0;
  /// Unique among all directories. Each thread caches the results of `find` for
  /// one version, so that requests take no lock.
  std::atomic<uint64_t> version_{0};
};

} // namespace covey
