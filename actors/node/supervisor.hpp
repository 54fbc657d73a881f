// The supervisor: starts the actors of a node in order, and restarts them.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/core/flow/restart_limit.hpp"
#include "covey/messages/handles.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/timespan.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <functional>
#include <map>
#include <string>
#include <vector>

namespace covey {

/// The children started so far, in order.
using started_children = std::vector<caf::strong_actor_ptr>;

struct child_spec {
  enum class kind : uint8_t {
    plain,
    shard,
    keeper,
    partitions,
    cache,
    authenticator,
    gateway,
    /// Serves the clients of another protocol, through a gateway.
    port,
    link,
    ticker
  };

  std::string name;
  kind role = kind::plain;
  /// Its crash ends the process: its memory may disagree with the disk.
  bool essential = false;
  /// Of a link, the member that it leads to. Of a gateway, its worker.
  core::member_index peer = 0;
  std::function<caf::strong_actor_ptr(const started_children& earlier)> start;
  /// Holds a view, and is given each new one.
  bool holds_view = false;
  /// Who `peer` was when the link was made; set by the supervisor.
  core::uuid member{};
  /// So many children before this one belong to its group, and restart with it.
  uint32_t earlier_in_group = 0;
  /// It is the Redis gateway that talks to the other nodes.
  bool has_bus = false;
};

struct supervisor_config {
  /// In order; a child uses only handles of earlier ones.
  std::vector<child_spec> children;
  /// The link to a member that an epoch adds; links stand before the ticker.
  std::function<child_spec(core::member_index)> make_link;
  /// Makes the view of a later epoch; null: as core does.
  std::function<view_ptr(const view_ptr& before, const epoch_ptr& next)>
    make_view;
  uint32_t restarts = 5;
  uint64_t window_ms = 60'000;
  caf::timespan drain_timeout = std::chrono::seconds(10);
  /// For a shard to save what spares the next start a look at every record: it
  /// takes longer the more there are.
  caf::timespan saving_timeout = std::chrono::seconds(100);
  /// How long a member that was removed is still talked to: it finishes what
  /// its clients have asked for.
  caf::timespan farewell = std::chrono::seconds(10);
  /// Programs outside that may be subscribed at once; more are `overloaded`.
  size_t max_watchers = 64;
  /// Called when the node cannot go on, with one line saying why.
  std::function<void(const std::string& why)> give_up;
};

/// Restarts are rest-for-one: a crashed child and all after it are started
/// anew, so that handles given at spawn stay true. Epochs that come while the
/// node runs are told to all that hold a view, in the order of their start.
struct supervisor_state {
  explicit supervisor_state(local_supervisor_actor::pointer ptr) : self(ptr) {}

  void start_from(size_t i);
  void stop_from(size_t i);
  void end_child(const caf::strong_actor_ptr& child);
  void child_down(const caf::down_msg& msg);
  void end_node(wire::ChildEvent&& event, const std::string& why);
  void drain();
  void drain_ports();
  void drain_gateways();
  void hand_over_partitions();
  /// Lets the peers know that they have all messages and changes of this node.
  void end_message_log();
  void drain_shards();
  /// Drains all children with `role`. `done` learns whether all have succeeded.
  void drain_all(child_spec::kind role, caf::timespan timeout,
                 const std::function<void(bool)>& done);
  /// The gateway on the worker that owns the connection of the current sender.
  local_gateway_actor gateway_of_sender() const;

  // supervisor_epoch.cpp
  /// Has the node go on with `next`, unless it knows a later one.
  void adopt(const epoch_ptr& next);
  /// Starts links, so that there is one to each other member, and stops those
  /// to members that `parted` has as removed. The ticker wakes what it was
  /// given when it started, so it starts anew.
  void renew_links(const core::cluster_view& view, const core::epoch& parted);
  void greet(wire::PeerHello& in);
  /// Empty if a link may look at the hello, else a line, and the `code` of it.
  std::string why_turned_away(const wire::PeerHello& in,
                              const core::cluster_view& view, errc& code) const;
  /// Somebody whom only a later epoch has looks for this node.
  void catch_up(const wire::PeerHello& in);
  /// They must not go on under their incarnations.
  void renew_shards();
  /// Notes whom links lead to.
  void name_members(const core::cluster_view& view);
  template <class Handle>
  Handle find(child_spec::kind role, core::member_index peer = 0) const {
    for (size_t i = 0; i < children.size(); ++i)
      if (config.children[i].role == role && config.children[i].peer == peer)
        return caf::actor_cast<Handle>(children[i]);
    return {};
  }

  // supervisor_watch.cpp
  wire::Children list_children() const;
  void watch(const wire::WatchRequest& in);
  /// Tells all subscribers.
  void tell(const wire::ChildEvent& event);
  /// The same to those who understand it.
  void tell_scaling(const core::epoch& before, const core::epoch& now);

  local_supervisor_actor::pointer self;
  supervisor_config config;
  node_context_ptr node;
  started_children children;
  std::vector<uint32_t> restarts;
  core::restart_limit limit{0, 0};
  struct watching {
    node_watcher_actor handle;
    bool wants_scaling = false;
  };
  std::map<caf::actor_addr, watching> watchers;
  bool stopping = false;
  caf::typed_response_promise<bool> drained;

  /// Why peers were refused last, by the name that they give: said once.
  std::map<std::string, std::string> refused_peers;

  static inline constexpr const char* name = "supervisor";
  static constexpr size_t max_refused_peers = 64;
};

/// Spawn with `sys.spawn(supervisor, config, node)`.
local_supervisor_actor::behavior_type
supervisor(local_supervisor_actor::stateful_pointer<supervisor_state> self,
           const supervisor_config& config, const node_context_ptr& node);

} // namespace covey
