// The slot mover: has slots moved here that this node becomes a home of, gives
// away those that it is none of any more, and ends changes of the members.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/actors/node/planted_bug.hpp"
#include "covey/core/cluster/changes/join_gatherer.hpp"
#include "covey/core/cluster/rebalancing/copy_pace.hpp"
#include "covey/core/cluster/rebalancing/move_plan.hpp"
#include "covey/core/cluster/rebalancing/slot_copier.hpp"
#include "covey/core/flow/foreground.hpp"
#include "covey/core/flow/token_bucket.hpp"
#include "covey/messages/handles.hpp"
#include "covey/messages/loop_actor.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace covey {

struct slot_mover_config {
  /// To this node, while clients ask for nothing, and at least beside them.
  uint64_t bytes_per_s = 64ull << 20;
  uint64_t busy_bytes_per_s = 1ull << 20;
  /// Slots that are read at a time, and bytes of one answer.
  size_t window = 32;
  /// The same where sources may be far away: most slots take one page, and each
  /// some round trips.
  size_t far_window = 512;
  uint32_t page_bytes = 64 * 1024;
  uint32_t busy_page_bytes = 16 * 1024;
  /// Of a page, until it is here, and again until it is on disk.
  uint64_t patience_us = 10'000'000;
  /// Before a slot that failed is tried again.
  uint64_t retry_ms = 1'000;
  /// How often it is saved which slots are done.
  uint64_t save_ms = 2'000;
  /// How often is looked for slots that are not this node's any more.
  uint64_t look_ms = 5'000;
  /// How long new members must have been up before they join as one batch.
  uint64_t join_window_ms = 3'000;
  planted_bug planted = planted_bug::none;
};

struct slot_mover_collaborators {
  /// One a shard, each.
  std::vector<storage_shard_actor> shards;
  std::vector<replica_actor> replicas;
  anti_entropy_actor repairs;
  epoch_keeper_actor keeper;
};

struct slot_mover_state {
  explicit slot_mover_state(slot_mover_actor::pointer ptr) : self(ptr) {}

  void adopt(view_ptr next);
  void up(core::member_index m, const replica_actor& link);
  void down(core::member_index m);
  void tick();

  // slot_mover_copy.cpp
  void on_answers(replica_answers& answers);
  void on_compared(const slots_compared& what);

  slot_mover_actor::pointer self;
  slot_mover_config config;
  node_context_ptr node;
  slot_mover_collaborators with;
  view_ptr view;
  /// What the gossiper believes; never null.
  liveness_ptr liveness = std::make_shared<core::liveness_view>();

  static inline constexpr const char* name = "slot-mover";
  static constexpr const char* record_name = "moves";

private:
  using group_slot = core::group_slot;
  /// A page of a slot, on its way here or to the disk.
  struct page {
    core::slot_copier::page what;
    /// Operations from its first one on that are not answered.
    uint32_t operations = 1;
    uint32_t open = 1;
    bool writing = false;
    bool failed = false;
    /// Where the slot goes on; empty: this was all.
    std::string next;
    uint64_t bytes = 0;
    uint64_t asked_ms = 0;
    /// Records that were read must not be older than this when they are taken.
    uint64_t deadline_us = 0;
  };
  using pages = std::map<uint64_t, page>;
  /// Slots that are compared with a peer.
  using comparison = std::tuple<uint32_t, core::member_index, uint16_t>;

  // slot_mover.cpp
  uint64_t now_ms() const;
  /// Never null, once a change is under way.
  const core::member_change& change() const {
    return *view->change();
  }
  bool may_ask(core::member_index m) const;
  core::move_state told_by(core::member_index m) const;
  /// Adjusts the rate to what requests feel, here and where it copies from.
  void keep_pace();
  /// Whether clients ask `m` for something, and how often their requests have
  /// become slower there.
  void heed(core::member_index m, bool asked, uint32_t slowed);
  /// Starts waiting joins, or finishes or postpones the change under way.
  std::optional<core::epoch_change> due_step();
  /// Proposes the step that is due, if it is this node's turn.
  void propose_step();

  // slot_mover_sources.cpp
  core::slot_sources sources_of(const group_slot& what) const;
  /// The same without handovers (core/cluster/changes/handover.hpp).
  core::slot_sources copy_sources_of(const group_slot& what) const;
  core::slot_sources former_homes_of(const group_slot& what) const;
  std::vector<core::member_index>
  any_but(const group_slot& what,
          std::optional<core::member_index> displaced) const;

  // slot_mover_copy.cpp
  void start();
  void copy_all_but(const std::vector<group_slot>& done);
  void pump();
  void compare(const std::vector<comparison>& what);
  void read(const core::slot_copier::page& what);
  void write(page x, std::string_view bytes);
  void close(pages::iterator at);
  void sweep();
  void save();
  /// Tells how far it is, and that all is done once it is.
  void publish();

  // slot_mover_leavings.cpp
  void look_for_leavings();
  void take_held(const held_slots& found);
  void tell_left_over() const;
  void give();
  /// Has shards delete some of what others have now.
  void remove_some();

  core::moves_under_way moves_;
  /// Of this node's part in the change under way: displaced homes by slot.
  std::map<group_slot, std::optional<core::member_index>> gained_;
  std::optional<core::slot_copier> copier_;
  /// Counts up with each change, for answers that come late.
  uint64_t job_ = 0;
  /// By their first operation.
  pages pages_;
  uint64_t last_op_ = 0;
  std::map<comparison, uint64_t> comparisons_;
  std::vector<group_slot> done_;
  size_t saved_ = 0;
  bool saving_ = false;
  uint64_t saved_ms_ = 0;
  core::token_bucket budget_{0, 0};
  core::copy_pace pace_{0, 0};
  core::foreground clients_;
  /// What members have said last of requests that have become slower.
  std::map<core::member_index, uint32_t> slowed_;
  /// Clients ask for something, here or where it copies from.
  bool busy_ = false;
  /// What pages have lately.
  uint64_t usual_page_ = 0;
  core::join_gatherer joins_;
  bool proposing_ = false;
  uint64_t propose_at_ms_ = 0;
  /// Slots that this node is no home of, and what was told to become of them.
  std::set<group_slot> leavings_;
  std::set<group_slot> given_;
  /// The same while shards are asked.
  std::set<group_slot> held_;
  std::deque<group_slot> removals_;
  size_t removing_ = 0;
  size_t asked_shards_ = 0;
  uint64_t looked_ms_ = 0;

  friend slot_mover_actor::behavior_type
  slot_mover(loop_pointer<slot_mover_actor, slot_mover_state>,
             const slot_mover_config&, const node_context_ptr&,
             const slot_mover_collaborators&);

  /// By member; null while down.
  std::vector<replica_actor> links_;
  /// Those that answer no reads since their disk has lost data: until they have
  /// been restarted without that, others are copied.
  std::set<core::member_index> lost_;
};

/// Spawn with `sys.spawn(slot_mover, config, node, collaborators)`; links
/// announce themselves with `peer_up`.
slot_mover_actor::behavior_type
slot_mover(loop_pointer<slot_mover_actor, slot_mover_state> self,
           const slot_mover_config& config, const node_context_ptr& node,
           const slot_mover_collaborators& collaborators);

} // namespace covey
