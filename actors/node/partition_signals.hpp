// What the partition hosts of a node share with each other and with its status.

#pragma once

#include "covey/actors/node/guarded.hpp"
#include "covey/actors/node/partition_report.hpp"
#include "covey/messages/client.pb.h"

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace covey {

class audience_slot;
class change_queue;
class doubt_state;
class operation_queue;
struct node_views;

namespace core {
class replica_budget;
class settings_survey;
} // namespace core

/// The first host decides whether the node's disk may take part in Raft, and
/// tells the others through this. Any thread may call `allows`.
class voting_permit {
public:
  /// `voter` is as in core::member, and `doubts` is doubt_state::times_raised.
  void grant(uint64_t voter, uint64_t doubts);
  void revoke() {
    doubts_ = revoked;
  }
  /// False as soon as there is a new doubt, whether the first host has seen it
  /// or not.
  bool allows(uint64_t voter, const doubt_state& doubt) const;

private:
  static constexpr uint64_t revoked = UINT64_MAX;

  /// The voter ID and the number of doubts for which voting is allowed.
  /// Written by: the partition host of worker 0, after the voter ID is durable.
  /// `voter_` is written first and read last, so that no host pairs a new
  /// number of doubts with an old voter ID.
  std::atomic<uint64_t> voter_{0};
  std::atomic<uint64_t> doubts_{revoked};
};

/// By keyspace ID and partition: why a split waits, or why the last split or
/// merge was cancelled.
using split_obstacle_map = std::map<std::pair<uint32_t, uint32_t>, std::string>;

/// The preparation for an erasure that the admin actor asks of all hosts.
struct erasure_round {
  /// 0: none is wanted.
  uint64_t number = 0;
  /// As in `erasure_preparation`.
  bool is_patient = false;
  /// The workers whose hosts have ended it.
  std::set<uint32_t> prepared{};
  bool is_incomplete = false;
};

/// Thread-safe. It outlasts a restart of the hosts.
class partition_signals {
public:
  partition_signals();

  /// The replicas of all hosts, ordered by keyspace and partition.
  std::vector<replica_report> replicas() const;
  /// A replica that names another leader than before gets `new_until_us`.
  void replace_replicas(uint32_t worker, std::vector<replica_report> next,
                        uint64_t new_until_us = 0);

  /// Whether any host has the instance in its `batch_router::stranded`.
  bool is_stranded(uint64_t instance) const;
  void replace_stranded(uint32_t worker, const std::set<uint64_t>& next);

  /// Notes that the replicas of a host have the configuration of `epoch`.
  /// Returns whether those of all `workers` hosts do.
  bool note_configured(uint32_t worker, uint32_t workers, uint64_t epoch);

  voting_permit permit;
  const std::shared_ptr<core::replica_budget> budget;
  const std::shared_ptr<core::settings_survey> survey;
  const std::shared_ptr<change_queue> changes;
  const std::shared_ptr<audience_slot> audience;
  const std::shared_ptr<operation_queue> large_queue;
  const std::shared_ptr<node_views> views;
  /// The sequence of the last batch sent to any partition.
  /// Written by: every partition host. The first host to start chooses the
  /// initial value, and all hosts then only increment it, so that no two
  /// batches of a process have the same sequence.
  std::atomic<uint64_t> last_batch{0};
  /// The obstacles of the partitions that this node leads.
  /// Written by: the partition host of worker 0.
  guarded<split_obstacle_map> split_obstacles;
  /// Written by: the admin actor, which replaces it, and every partition host,
  /// which adds its worker.
  guarded<erasure_round> erasure;
  /// The latest status of this node's balancer.
  /// Written by: the balancer.
  guarded<wire::BalanceStatus> balance;

private:
  struct host {
    /// Use std::atomic_load and atomic_store.
    /// Written by: this worker's partition host.
    std::shared_ptr<const std::vector<replica_report>> replicas;
    /// The number of the epoch whose configuration the host's replicas have.
    /// Written by: this worker's partition host, before it reads the entries of
    /// the others, so that the last host to finish sees that all have finished.
    std::atomic<uint64_t> configured{0};
  };

  std::vector<host> hosts_;
  /// By worker, without empty sets.
  /// Written by: every partition host.
  mutable guarded<std::map<uint32_t, std::set<uint64_t>>> stranded_;
  /// Whether that map has an entry, which readers can check without its lock.
  /// Written by: every partition host, while it holds the lock.
  std::atomic<bool> has_stranded_{false};
};

} // namespace covey
