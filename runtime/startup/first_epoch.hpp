// Which of its two configured first epochs a node uses.
//
// A keyspace that names no policy is linearizable if a Redis port serves it
// when the cluster is founded, and siblings otherwise. A node's own settings
// cannot tell which was the case (docs/internals/design/founding.md).

#pragma once

#include "covey/messages/client.pb.h"
#include "covey/runtime/config/config.hpp"

#include <vector>

namespace covey::runtime {

/// The first epoch that the node uses at present.
const core::epoch& first_epoch_of(const node_config& config);

/// Exchanges that epoch with `other_first_epoch`, which must be set.
void use_other_first_epoch(node_config& config);

/// Whether `other_first_epoch` is set, and is the one that is linearizable.
bool is_other_first_epoch_linearizable(const node_config& config);

/// Keeps the policy that the data directory was founded with. `stored` is null
/// for a directory that is too old to have a member file.
void keep_founding_policy(node_config& config, const core::epoch* stored);

/// Takes the policy that the first responding member of the cluster reports.
void adopt_founding_policy(node_config& config,
                           const std::vector<wire::StatusReply>& replies);

/// The configured keyspaces whose replication no setting names.
std::set<std::string> keyspaces_without_replication(const node_config& config);

/// For a node that had to choose its first epoch while no member responded.
class founding_watch {
public:
  explicit founding_watch(const node_config& config);

  /// Call it once a second, with the first epoch's hash of a refused peer, or
  /// 0.
  bool must_yield(uint64_t stranger_seed);

private:
  /// 0 if there is no other first epoch.
  uint64_t other_hash_ = 0;
  /// Of two new nodes, the one with the policy siblings yields first.
  uint32_t refusals_left_ = 1;
};

} // namespace covey::runtime
