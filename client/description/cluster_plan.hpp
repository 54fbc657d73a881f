// Changes to a cluster, tried on a copy of its epoch before any is sent.

#pragma once

#include "covey/client/common/common_arguments.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/description/description.hpp"
#include "covey/core/cluster/changes/data_risks.hpp"
#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/cluster/ring/port_keyspaces.hpp"

#include <variant>

namespace covey::client {

/// Each method that plans a change returns the cluster's reason for refusing
/// it, and then leaves the plan as it was. No difference means no step.
class cluster_plan {
public:
  struct step {
    std::variant<wire::KeyspaceRequest, wire::UserRequest,
                 core::cluster_settings>
      request;
    /// The difference, for people.
    std::vector<std::string> lines;
    std::vector<std::string> warnings{};
  };

  /// Needs the role admin.
  static std::optional<cluster_plan> begin(const common_arguments& opts,
                                           client& kv, failure& error);

  cluster_plan(core::epoch current, wire::UserReply::Configuration node);

  /// After the steps so far.
  const core::epoch& epoch() const {
    return epoch_;
  }
  /// Nothing if there is none. Its replication is that after all rebalancing.
  std::optional<core::keyspace> keyspace(const std::string& name) const;
  const std::vector<step>& steps() const {
    return steps_;
  }
  /// The user of this command. Empty for a node's certificate, or without TLS.
  const std::string& own_user() const {
    return node_.user();
  }
  bool uses_password() const {
    return node_.by_password();
  }
  /// Whether the user of this command keeps the role admin and a way to log in.
  bool keeps_own_access() const;
  /// As `core::shared_keyspace_warning`.
  std::string shared_keyspace() const;
  /// Whether a port uses the keyspace, also if only the node's settings say so.
  bool is_served(const core::keyspace& ks) const;
  /// Of all steps together.
  std::vector<core::data_risk> data_risks() const;
  std::vector<std::string> warnings() const;

  /// Adds or alters the keyspace. A new replication also applies to the
  /// keyspaces that are stored with it.
  std::string set_keyspace(const std::string& name,
                           const described_keyspace& wanted);
  /// For a request that adds or alters a keyspace.
  std::string change_keyspace(const wire::KeyspaceRequest& request,
                              std::vector<std::string> lines = {});
  std::string remove_keyspace(const std::string& name);
  /// Call it once. `wanted.retired` is added to the cluster's list.
  std::string set_users(const core::access_policy& wanted);
  /// Call it once. An empty value removes a setting.
  std::string set_settings(const core::cluster_settings& wanted);

  /// Has the node check the steps, which is the only check of settings.
  failure try_out(const common_arguments& opts, client& kv) const;
  /// Fails unless a majority confirms that the cluster is as the plan found it.
  failure confirm_unchanged(const common_arguments& opts, client& kv) const;
  /// Commits all steps at once. Calls `on_done` for each step if they were
  /// committed, which can be so despite a failure.
  failure send(const common_arguments& opts, client& kv,
               const std::function<void(const step&)>& on_done) const;

private:
  core::port_keyspaces configured_ports() const;
  std::string add_step(step x, const core::epoch_change& effect);
  wire::UserRequest request_for(const std::vector<step>& steps) const;

  core::epoch first_;
  core::epoch epoch_;
  wire::UserReply::Configuration node_;
  std::vector<step> steps_;
};

/// In an order that leaves no port without a keyspace: by the number of their
/// database, and last those that serve no port.
std::vector<std::string> keyspaces_in_order(const cluster_description& x,
                                            const core::epoch& current);

} // namespace covey::client
