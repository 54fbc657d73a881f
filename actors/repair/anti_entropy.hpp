// Anti-entropy: compares this node's replicas with those of its peers.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/actors/node/planted_bug.hpp"
#include "covey/actors/repair/hint_reporter.hpp"
#include "covey/actors/repair/purge_driver.hpp"
#include "covey/actors/repair/tree_reader.hpp"
#include "covey/core/flow/foreground.hpp"
#include "covey/core/flow/token_bucket.hpp"
#include "covey/core/leaderless/repair/comparison_wishes.hpp"
#include "covey/core/leaderless/repair/comparisons.hpp"
#include "covey/core/leaderless/repair/exchange.hpp"
#include "covey/core/leaderless/repair/purge.hpp"
#include "covey/messages/exchange.hpp"
#include "covey/messages/handles.hpp"
#include "covey/messages/loop_actor.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace covey {

struct anti_entropy_config {
  /// From one comparison of all that is shared with a peer to the next.
  uint64_t interval_ms = 60'000;
  /// To and from all peers together, while clients ask for nothing, and beside
  /// them.
  uint64_t bytes_per_s = 32ull << 20;
  uint64_t busy_bytes_per_s = 4ull << 20;
  /// The most while it compares with another data centre; 0: the same.
  uint64_t far_bytes_per_s = 0;
  core::exchange_config exchange;
  /// Exchanges of others that are answered at once, and questions of each.
  uint32_t max_sessions = 8;
  uint32_t max_questions = 32;
  /// An exchange that is not heard of for so long is over.
  uint64_t session_ms = 60'000;
  /// Records under way.
  uint32_t max_repairs = 256;
  uint64_t max_repair_bytes = 512 << 10;
  /// Of a read or write of a record.
  uint64_t patience_us = 10'000'000;
  /// Before a peer that was busy or gone is asked again.
  uint64_t retry_ms = 1'000;
  /// A client's repair ends if nobody asks how far it is.
  uint64_t command_patience_ms = 10'000;
  /// Longer than any record may be under way by a request, a hint or a repair,
  /// with twice what clocks may differ by; 0: no watermark is proven, and
  /// nothing is purged.
  uint64_t purge_margin_ms = 0;
  /// Slots whose watermarks are looked at in a tick.
  uint32_t proofs_per_tick = 1'024;
  /// Source of the numbers of exchanges.
  uint64_t seed = 0;
  planted_bug planted = planted_bug::none;
};

struct anti_entropy_collaborators {
  /// One a shard, each.
  std::vector<tree_source_actor> trees;
  std::vector<storage_shard_actor> shards;
  std::vector<replica_actor> replicas;
  admin_actor admin;
};

/// One exchange at a time is this node's own: what a client asked for comes
/// first, then slots that move and were wished for, then marked ones, then
/// whatever is due. Of two nodes the one begins that `begins_with` says; out of
/// turn any of them.
struct anti_entropy_state {
  explicit anti_entropy_state(anti_entropy_actor::pointer ptr) : self(ptr) {}

  void start(const anti_entropy_config& cfg, const node_context_ptr& ctx);
  void adopt(view_ptr next);
  void up(core::member_index m, const exchange_link_actor& link);
  void down(core::member_index m);
  void see(liveness_ptr next);
  void tick();
  void take(const exchange_frame& in);

  // anti_entropy_run.cpp
  void on_answers(replica_answers& answers);

  // anti_entropy_wishes.cpp
  wire::RepairReply repair(const wire::RepairRequest& in);

  // anti_entropy_moves.cpp
  /// One actor of the node does so; another one takes its place. A slot that is
  /// waited for already is told of once.
  void wish(const comparison_asker_actor& from, const comparison_wish& what);

  anti_entropy_actor::pointer self;
  anti_entropy_config config;
  node_context_ptr node;
  anti_entropy_collaborators with;
  /// Never null.
  view_ptr view;
  /// What the gossiper believes; never null.
  liveness_ptr liveness = std::make_shared<core::liveness_view>();
  /// What is known of equal replicas.
  core::comparisons compared;
  /// As `compared`, but also with the slots that are only
  /// core::equal_slots::received, and with those that are `checked` too.
  core::comparisons received;
  core::comparisons checked;

  static inline constexpr const char* name = "anti-entropy";

private:
  using group_and_peer = std::pair<uint32_t, core::member_index>;
  /// `gives`: as `wish`, for slots that this node is no home of.
  enum class reason : uint8_t { due, doubt, marks, wish, gives, client };

  /// A record on its way from one replica to the other.
  struct repair_row {
    uint64_t repair = 0;
    core::side stale = core::side::own;
    bool writing = false;
    uint32_t keyspace = 0;
    uint16_t slot = 0;
    std::string key;
    uint64_t bytes = 0;
    /// Of the slot, where the record comes from.
    uint64_t watermark_ms = 0;
    uint64_t asked_ms = 0;
    /// Of the whole way: a record that was read long ago is not written.
    uint64_t deadline_us = 0;
  };
  /// This node's own exchange.
  struct running {
    uint64_t id = 0;
    core::member_index peer = 0;
    reason why = reason::due;
    tree_scope scope;
    std::vector<uint16_t> wanted;
    uint64_t began_ms = 0;
    uint64_t began_us = 0;
    /// Once the peer has agreed.
    std::optional<core::exchange> exchange;
    std::map<uint64_t, repair_row> repairs;
    uint64_t repair_bytes = 0;
    uint64_t sent = 0;
    uint64_t fetched = 0;
    uint64_t bytes = 0;
  };
  /// The exchange of a peer.
  struct session {
    uint64_t id = 0;
    tree_scope scope;
    /// The peer is no home of these slots.
    bool gives = false;
    uint64_t began_us = 0;
    uint64_t heard_ms = 0;
    uint32_t open = 0;
  };
  /// What a client asked for.
  struct command {
    uint64_t run = 0;
    uint64_t started_ms = 0;
    uint64_t ended_ms = 0;
    uint64_t polled_ms = 0;
    std::vector<group_and_peer> jobs;
    uint16_t first = 0;
    uint16_t last = 0;
    /// Of the jobs that are over.
    wire::RepairReply sums;
    uint64_t not_before_ms = 0;
    /// Since when the peer of the next job is busy; 0: it is not.
    uint64_t waits_since_ms = 0;
    bool done = false;
  };

  // anti_entropy.cpp
  uint64_t now_ms() const;
  bool reachable(core::member_index m) const;
  /// Whether this node begins what is due between it and `m`: each node with
  /// half of the others, whatever their number. Both do if a disk is full,
  /// because only the one that begins learns what it has `checked`.
  bool begins_with(core::member_index m) const;
  slot_list shared_with(const group_and_peer& x);
  void send(core::member_index to, frame_kind kind, std::string message);
  void publish(core::member_index m);
  void choose();
  void begin(const group_and_peer& x, reason why, std::vector<uint16_t> wanted);
  void begin_answered(const exchange_answer& in);
  void send_hint_reports();
  /// False if the bytes are malformed.
  bool take_hint_report(core::member_index from, std::string_view bytes);

  // anti_entropy_moves.cpp: slots that move
  /// Those that do not move: what is compared without being wished for.
  slot_list settled_with(const group_and_peer& x);
  bool begin_wished();
  static bool is_wished(const running& x) {
    return x.why == reason::wish || x.why == reason::gives;
  }
  static core::comparison_job job_of(const running& x);
  void answer_wishes(const std::vector<uint16_t>& equal);
  /// Slots that a peer begins to give; null if this node is no home of one.
  slot_list gifts_of(const exchange_ask& in) const;

  // anti_entropy_run.cpp: this node's own exchange
  void pump();
  void ask(core::exchange_ask x);
  void begin_repair(const core::exchange_repair& x);
  void ask_replica(core::side whom, replica_op op);
  void close_repair(std::map<uint64_t, repair_row>::iterator i, bool durable,
                    bool refused = false);
  void sweep_repairs();
  void note_equal();
  /// Records a slot that is equal on this node and on `peer`.
  void note_equal_slot(uint32_t group, core::member_index peer, uint16_t slot,
                       uint64_t began_us);
  void tell_equal(const core::equal_slots& found, bool over);
  void settle();
  void end(bool complete, errc why = errc::none);

  // anti_entropy_serve.cpp: exchanges of others
  void take_ask(core::member_index from, const exchange_ask& in);
  void answer_begin(core::member_index from, const exchange_ask& in);
  void refuse(core::member_index to, const exchange_ask& in, errc code);
  void take_end(core::member_index from, const exchange_end& in);
  void sweep_sessions();

  // anti_entropy_wishes.cpp: marked slots, and what clients ask for
  void read_marks();
  void take_marks(const std::vector<repair_mark>& marks);
  bool begin_marked();
  void forget_marks(const std::vector<uint16_t>& equal, uint64_t before_us);
  bool begin_commanded();
  void command_ended(const running& x, bool complete, errc why);
  void add_progress(const running& x, wire::RepairReply& out) const;
  void sweep_command();

  // anti_entropy_trust.cpp
  /// Ends the doubt in this node's disk once nothing is missing there.
  void settle_doubt();
  bool begin_doubted();

  std::vector<exchange_link_actor> links_;
  std::map<uint32_t, std::shared_ptr<const core::slot_group>> groups_;
  /// By group and member; what no other home has changed stays with an epoch.
  std::map<uint32_t, std::vector<slot_list>> shared_;
  std::map<group_and_peer, slot_list> settled_;
  std::map<group_and_peer, uint64_t> due_ms_;
  std::optional<running> running_;
  std::map<core::member_index, session> sessions_;
  std::map<group_and_peer, std::set<uint16_t>> marks_;
  std::map<group_and_peer, uint64_t> marks_due_ms_;
  uint64_t marks_read_ms_ = 0;
  uint64_t doubt_looked_at_ms_ = 0;
  std::map<group_and_peer, uint64_t> doubt_due_ms_;
  std::optional<command> command_;
  core::comparison_wishes wishes_;
  comparison_asker_actor wisher_;
  std::set<core::member_index> other_trees_;
  /// No periodic exchange is due before this time.
  uint64_t next_due_ms_ = 0;
  /// Set by `start`.
  std::unique_ptr<purge_driver> purge_;
  hint_reporter reporter_;
  core::token_bucket budget_{0, 0};
  core::foreground clients_;
  std::mt19937_64 random_;
  uint64_t last_op_ = 0;
};

/// Spawn with `sys.spawn(anti_entropy, config, node, collaborators)`; links
/// announce themselves with `peer_up`.
anti_entropy_actor::behavior_type
anti_entropy(loop_pointer<anti_entropy_actor, anti_entropy_state> self,
             const anti_entropy_config& config, const node_context_ptr& node,
             const anti_entropy_collaborators& collaborators);

} // namespace covey
