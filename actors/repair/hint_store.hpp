// The hint store: hands over what this node keeps for members that were away.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/core/base/live_value.hpp"
#include "covey/core/flow/backoff.hpp"
#include "covey/core/flow/foreground.hpp"
#include "covey/core/flow/token_bucket.hpp"
#include "covey/core/leaderless/repair/hint_wait.hpp"
#include "covey/messages/handles.hpp"
#include "covey/messages/loop_actor.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <map>
#include <set>
#include <string>
#include <vector>

namespace covey {

struct hint_store_config {
  /// To all members together, while clients ask for nothing, and beside them.
  core::live_value<uint64_t> bytes_per_s = 32ull << 20;
  core::live_value<uint64_t> busy_bytes_per_s = 4ull << 20;
  /// Of that, to each other data centre; 0: no bound of its own.
  core::live_value<uint64_t> far_bytes_per_s = 0;
  /// Of records on their way to one member.
  uint32_t page_bytes = 512 * 1024;
  /// The same beside requests, which wait while a page is read or written.
  uint32_t busy_page_bytes = 4 * 1024;
  uint64_t patience_us = 10'000'000;
  uint64_t retry_min_ms = 200;
  uint64_t retry_max_ms = 5'000;
  /// Between two looks for hints that are too old.
  uint64_t sweep_ms = 60'000;
};

/// One page at a time goes to each member that can be reached. Its rows are
/// removed once the member has them on disk. After the last page of the last
/// shard it starts again with the first, while there is something left.
///
/// Hints of slots that their target is no home of any more go to the homes of
/// now, whether the target can be reached or not. Those of a node that leaves
/// do so, too, if their target does not take them.
struct hint_store_state {
  explicit hint_store_state(hint_store_actor::pointer ptr) : self(ptr) {}

  void on_answers(replica_answers& answers);
  void up(core::member_index m, const replica_actor& link);
  void down(core::member_index m);
  void tick();
  void adopt(view_ptr next);

  hint_store_actor::pointer self;
  hint_store_config config;
  node_context_ptr node;
  view_ptr view;
  std::vector<storage_shard_actor> shards;
  /// What the gossiper believes; never null.
  liveness_ptr liveness = std::make_shared<core::liveness_view>();

  static inline constexpr const char* name = "hint-store";

private:
  struct handed_row {
    std::string name;
    uint64_t version = 0;
    /// Members that have not answered yet, that have it on disk, and that must
    /// have it before it is forgotten; none: it waits for its target.
    uint32_t open = 0;
    uint32_t durable = 0;
    uint32_t needed = 0;
    /// It goes to others than its target.
    bool stray = false;
  };
  /// Who is given a hint.
  struct takers {
    std::vector<core::member_index> members;
    uint32_t needed = 0;
    bool stray = false;
  };
  /// What is under way to one member.
  struct transfer {
    replica_actor link;
    /// Answers to earlier pages carry another number.
    uint32_t page = 0;
    bool reading = false;
    uint32_t shard = 0;
    std::string after;
    std::string next;
    std::vector<handed_row> rows;
    size_t open = 0;
    /// Something of this round was not taken.
    bool failed = false;
    /// Something of it waits for the target.
    bool waits = false;
    uint64_t started_ms = 0;
    core::hint_wait waiting;
    /// When the page was sent.
    uint64_t sent_ms = 0;
    /// Of the page's records, on this node's clock.
    uint64_t deadline_us = 0;
    uint64_t handed_over = 0;
    uint64_t handed_to_others = 0;
    /// This round has met hints for others than the target.
    bool strays = false;
    /// Rounds without any until nobody looks for more of them, and when the
    /// next one may begin if the target cannot be reached.
    uint32_t looks = 0;
    uint64_t look_at_ms = 0;
    /// It has not taken something, and is not to be relied on so long.
    uint64_t refuses_until_ms = 0;
    uint64_t bytes = 0;
    core::backoff wait{0, 0};
    uint64_t not_before_ms = 0;
    uint64_t last_sweep_ms = 0;
    /// The last tick that looked at this member.
    uint64_t visited_ms = 0;
  };

  uint64_t now_ms() const;
  /// To a member in whose place others may have been: answers to their pages
  /// are of `page` at most.
  transfer new_transfer(uint32_t page) const;
  /// This node gives away all that it keeps.
  bool leaves() const;
  bool reachable(core::member_index m) const;
  bool may_go_on(core::member_index m) const;
  /// That of its data centre; null if it has none of its own.
  core::token_bucket* far_budget(core::member_index m);
  takers takers_of(core::member_index target, const hint_row& hint) const;
  void send(core::member_index to, std::vector<replica_op> ops);
  /// Reads the next page if there is one, and the budget allows.
  void go_on(core::member_index m);
  void ask_shard(core::member_index m, uint32_t max_bytes);
  void send_page(core::member_index m, hint_page& page);
  /// Forgets what is under way; what comes of it later is not looked at.
  void drop_page(core::member_index m);
  void give_up_late(core::member_index m);
  void page_done(core::member_index m);
  void next_page(core::member_index m);
  void end_round(core::member_index m);
  void plan_look(core::member_index m, uint64_t next_ms);
  /// No hint was stored before; 0: a shard has not said yet.
  uint64_t oldest_of_all_ms() const;
  void tell_age(core::member_index m, uint64_t oldest_ms);
  void sweep(core::member_index m);
  void sweep_shard(core::member_index m, uint32_t shard, std::string after);

  std::vector<transfer> transfers_;
  /// Members with hints or a page in flight. A tick looks at these, and at a
  /// few others in turn, starting at `next_member_`.
  std::set<core::member_index> active_;
  size_t next_member_ = 0;
  uint64_t last_tick_ms_ = 0;
  core::token_bucket budget_{0, 0};
  /// By data centre.
  std::map<std::string, core::token_bucket> far_budgets_;
  core::foreground clients_;
  /// They ask for something.
  bool busy_ = false;

  friend hint_store_actor::behavior_type
  hint_store(loop_pointer<hint_store_actor, hint_store_state>,
             const hint_store_config&, const node_context_ptr&,
             const std::vector<storage_shard_actor>&);
};

/// Spawn with `sys.spawn(hint_store, config, node, shards)`; links announce
/// themselves with `peer_up`.
hint_store_actor::behavior_type
hint_store(loop_pointer<hint_store_actor, hint_store_state> self,
           const hint_store_config& config, const node_context_ptr& node,
           const std::vector<storage_shard_actor>& shards);

} // namespace covey
