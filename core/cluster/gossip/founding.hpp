// Decides whether a node without data founds a cluster, joins one or waits.
// The argument for its safety is in docs/internals/design/founding.md.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace covey::core {

/// What was found at one address.
struct survey_answer {
  enum class kind : uint8_t {
    /// No response, or one that proves nothing.
    silent,
    /// A node that has no data and knows no cluster.
    empty,
    /// A member of a cluster.
    member,
  };

  kind found = kind::silent;
  /// For messages.
  std::string address;
  /// If silent: why.
  std::string problem;
  /// Unless silent: the name of its cluster.
  std::string cluster;
  /// If empty: the node, and the `founding_hash` of its configuration.
  member node;
  uint64_t founding_hash = 0;
  /// If a member: the names of all members.
  std::vector<std::string> members;
};

struct founding_step {
  enum class kind : uint8_t {
    /// Survey again later; `reason` says why.
    wait,
    /// All nodes are empty; survey again to confirm that.
    confirm,
    /// Ask one of `members`, which are indexes of answers, for admission.
    join,
    /// Store `first_epoch` and serve under it.
    found,
  };

  kind next = kind::wait;
  std::string reason{};
  std::vector<size_t> members{};
  epoch first_epoch{};
};

/// One process's part in the founding. The caller must
///  1. store a random id of the node durably before it tells anyone, and use a
///     new one if the disk is lost;
///  2. survey all other founders and all addresses of cluster.join, looking up
///     the names afresh, and start a survey only after the last one has ended;
///  3. tell others that the node is empty only while `may_confirm`;
///  4. finish or abandon a request for admission before the next `decide`.
class founding {
public:
  /// `founders` is the configured first epoch, sorted by name. `knew_cluster`:
  /// the node's disk records that a cluster exists. `preferred` replaces
  /// `founders` once another empty node is configured with that epoch.
  founding(epoch founders, member self, bool knew_cluster,
           std::optional<epoch> preferred = std::nullopt);

  founding_step decide(const std::vector<survey_answer>& answers);

  bool may_confirm() const {
    return may_confirm_;
  }
  /// Equal on nodes that list the same founders and keyspaces.
  uint64_t founding_hash() const {
    return hash_;
  }

private:
  using nodes_by_name = std::map<std::string, member>;

  /// Why `answers` do not prove that no cluster exists; empty if they do.
  std::string find_obstacle(const std::vector<survey_answer>& answers,
                            nodes_by_name& empty_nodes) const;
  founding_step found_with(const nodes_by_name& empty_nodes) const;

  epoch founders_;
  std::optional<epoch> preferred_;
  uint64_t hash_;
  member self_;
  bool knew_cluster_;
  bool may_confirm_ = false;
  /// The members of the cluster that was last seen. They must confirm too.
  std::set<std::string> seen_members_;
  /// Ids of the nodes that confirmed in the last survey, if all did.
  std::set<uuid> confirmed_;
};

} // namespace covey::core
