// The gossiper: membership and failure detection of a node.

#pragma once

#include "covey/actors/cluster/self_check.hpp"
#include "covey/actors/cluster/usage_exchange.hpp"
#include "covey/actors/node/node_context.hpp"
#include "covey/actors/node/planted_bug.hpp"
#include "covey/core/cluster/gossip/far_news.hpp"
#include "covey/core/cluster/gossip/membership.hpp"
#include "covey/core/cluster/gossip/owed_hints.hpp"
#include "covey/core/cluster/gossip/settled_epoch.hpp"
#include "covey/messages/handles.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <optional>
#include <string>
#include <vector>

namespace covey {

struct gossiper_config {
  core::membership_config membership;
  /// After so long nothing is left here for a member that was removed: links to
  /// it have ended, and requests that knew it.
  uint64_t settle_ms = 60'000;
  /// Source of the choice of peers.
  uint64_t seed = 0;
  /// The node has a usage counter.
  bool reports_usage = false;
  planted_bug planted = planted_bug::none;
  self_check_config sickness{};
};

/// Tells `core::membership` of time and of what links bring, sends what it
/// says, and gives each new view to those who route and to the admin actor.
struct gossiper_state {
  explicit gossiper_state(gossiper_actor::pointer ptr) : self(ptr) {}

  void start(const gossiper_config& config, const node_context_ptr& ctx);
  void tick();
  /// Members join and leave by epochs only.
  void adopt(view_ptr next);
  void take(const gossip_frame& in);
  void connected(core::member_index m, const gossip_link_actor& link,
                 uint64_t run);
  void disconnected(core::member_index m);
  /// Publishes the view if it has changed.
  void publish();

  gossiper_actor::pointer self;
  node_context_ptr node;
  view_ptr view;
  std::vector<coordinator_actor> coordinators;
  liveness_listener_actor admin;
  hint_store_actor hints;
  anti_entropy_actor repairs;
  slot_mover_actor mover;
  std::optional<core::membership> membership;
  std::optional<core::owed_hints> owed;
  std::optional<core::settled_epoch> settled;
  std::optional<usage_exchange> usage;
  std::optional<self_check> check;
  /// Links by member; null while down.
  std::vector<gossip_link_actor> links;
  /// What was last noted on disk of the writes of a member.
  struct written_note {
    uint64_t at_ms = 0;
    uint64_t run = 0;
    uint64_t written = 0;
  };
  std::vector<written_note> noted;
  core::liveness_view published;
  core::far_news far_news;
  /// By member: whether its clock was told to be off.
  std::vector<bool> clocks_off;
  std::optional<uint64_t> clocks_watched_since_ms;
  planted_bug planted = planted_bug::none;
  /// What the node's counters have of those of `membership`: another gossiper
  /// may have counted before.
  core::membership_counters counted;

  static inline constexpr const char* name = "gossiper";

  uint64_t now_ms() const;

private:
  void send(core::member_index to, frame_kind kind, std::string message);
  /// Tells `to` whether hints are kept for it, if it should hear that now.
  void tell_owed(core::member_index to);
  core::own_state own();
  core::move_state moving();
  /// Something is kept for a member that is removed, or may be.
  bool keeps_for_removed() const;
  /// How much a member has written, which it may have forgotten once it comes
  /// back.
  void remember(core::member_index m, const core::member_row& row);
  void count();
  void show_heartbeat_ages();
  /// Copies what is known of a member to where other actors read it.
  void share_row(core::member_index m);

  // gossiper_log.cpp
  /// The name, with the ID while a member and its replacement share that name.
  std::string name_of(core::member_index m) const;
  std::string names_of(const std::vector<core::member_index>& members) const;
  void log_health(core::member_index m) const;
  /// What has changed since the last view was published.
  void log_changes() const;
  void log_far_changes();

  // gossiper_clocks.cpp
  /// Judges the clocks of this machine and of the others.
  void watch_clocks();
  void log_clock(core::member_index m, int64_t ahead_us) const;
};

/// Spawn with `sys.spawn(gossiper, config, node, coordinators, admin,
/// hints, repairs, mover)`; links announce themselves with `peer_up`.
gossiper_actor::behavior_type
gossiper(gossiper_actor::stateful_pointer<gossiper_state> self,
         const gossiper_config& config, const node_context_ptr& node,
         const std::vector<coordinator_actor>& coordinators,
         const liveness_listener_actor& admin, const hint_store_actor& hints,
         const anti_entropy_actor& repairs, const slot_mover_actor& mover);

} // namespace covey
