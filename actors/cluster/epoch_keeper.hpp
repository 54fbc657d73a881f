// The epoch keeper: decides epochs with its like on the other nodes, and keeps
// the newest one.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/actors/node/planted_bug.hpp"
#include "covey/core/cluster/changes/generation_claim.hpp"
#include "covey/core/cluster/changes/paxos.hpp"
#include "covey/messages/epoch_frames.hpp"
#include "covey/messages/handles.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <deque>
#include <optional>
#include <string>
#include <vector>

namespace covey {

struct epoch_keeper_config {
  core::proposer_config rounds;
  /// Between two words to peers about the newest epoch, one peer at a time.
  uint64_t word_ms = 1000;
  /// A value that was accepted here and not decided for this long is completed.
  uint64_t complete_ms = 5000;
  /// Rows are read again, and saved again, after a failure.
  uint64_t retry_ms = 1000;
  /// Proposals of clients that may wait.
  size_t max_waiting = 256;
  uint64_t default_timeout_us = 5'000'000;
  /// Names this life of the actor, with the run of the process.
  uint64_t seed = 0;
  planted_bug planted = planted_bug::none;
};

/// Acceptor, proposer and learner of one node (core/cluster/changes/paxos.hpp),
/// and what they need of disk, time and peers. States: loading, then ready;
/// while a decided epoch is being saved it is neither told nor gone by.
/// Generations are begun by claims (core/cluster/changes/generation_claim.hpp).
struct epoch_keeper_state {
  using promise = caf::typed_response_promise<epoch_outcome>;

  explicit epoch_keeper_state(epoch_keeper_actor::pointer ptr) : self(ptr) {}

  void start(const epoch_keeper_config& cfg, const node_context_ptr& ctx);
  void take(const gossip_frame& in);
  void connected(core::member_index m, const gossip_link_actor& link);
  void disconnected(core::member_index m);
  void add_sink(const epoch_sink_actor& sink);

  // epoch_keeper_votes.cpp
  promise propose(epoch_proposal& what);
  void tick();

  epoch_keeper_actor::pointer self;
  epoch_keeper_config config;
  node_context_ptr node;
  row_keeper_actor rows;
  /// Decided, and on disk here.
  epoch_ptr newest;
  std::vector<epoch_sink_actor> sinks;

  static inline constexpr const char* name = "epoch-keeper";
  static constexpr const char* epoch_name = "epoch";
  static constexpr const char* history_name = "epoch-history";
  static constexpr const char* vote_name = "vote";
  static constexpr const char* claim_name = "claim";

private:
  struct waiting {
    epoch_proposal what;
    promise done;
    /// The epoch that it was last proposed on top of, and as.
    epoch_ptr before;
    std::string bytes;
    /// It may be chosen yet, or was.
    bool offered = false;
  };

  /// A generation that this node is to begin.
  struct attempt {
    core::claimant claimant;
    core::epoch_change change;
    promise done;
    epoch_ptr before;
    uint64_t deadline_us = 0;
    uint64_t next_ms = 0;
  };

  // epoch_keeper.cpp
  uint64_t now_ms() const;
  void load();
  void loaded(const kept_rows& found);
  /// An epoch that may follow the newest, if `bytes` are one.
  std::optional<core::epoch> successor(std::string_view bytes,
                                       const char* what) const;
  void send(core::member_index to, frame_kind kind, std::string message);
  void send_word(core::member_index to, bool with_epoch);
  bool reads_deltas(core::member_index m) const;
  /// Sends the newest epoch to a member that is in the previous one.
  void send_news(core::member_index to);
  /// Asks the next `count` connected peers for a newer epoch.
  void poll_peers(size_t count);
  void on_word(core::member_index from, const epoch_word& in);
  /// `led_to`: what another node knows of the epochs before.
  void decided(core::epoch next, const core::epoch_history& led_to = {});
  void save_decided();
  void adopt();
  void publish(const epoch_sink_actor& sink) const;

  // epoch_keeper_self.cpp
  void tell_own_address();
  /// A disk that is an old copy has forgotten votes, which the epoch that is
  /// next may hang on.
  void give_up_vote();
  /// The doubt is over: the members come to another epoch for it.
  void take_vote_back();
  /// Where it is not said before it is on disk.
  void keep_vote();

  // epoch_keeper_votes.cpp: deciding the next epoch
  core::epoch_id next_id() const;
  bool may_vote() const;
  std::vector<core::uuid> voters() const;
  size_t reachable_voters() const;
  void on_paxos(core::member_index from, const core::paxos_message& in);
  void vote(core::member_index from, const core::paxos_message& in);
  /// Sends what the proposer has to say, and sees whether it is done.
  void pump();
  void send(core::member_index to, const core::paxos_message& what);
  void send_to_voters(const core::paxos_message& what);
  /// Adopts what this node's round has chosen, or relays it to the members that
  /// remain if they could not complete the round alone.
  void learn_chosen();
  core::proposer& current_proposer();
  void work_queue();
  void answer_front(epoch_outcome outcome);
  void note_offered();
  void expire_proposals();

  // epoch_keeper_claims.cpp: beginning a generation
  void begin_generation(epoch_proposal& what, promise done);
  /// Of `generation` at least.
  void claim(core::epoch_change change, promise done, uint64_t deadline_us,
             uint64_t generation);
  /// Says to whom of the survivors nothing can be said now; empty if to nobody.
  std::string unreachable(const core::epoch& made) const;
  void send_claims();
  void on_claim(core::member_index from, const core::paxos_message& in);
  void promise_generation(core::member_index from,
                          const core::paxos_message& in);
  void withdraw_claim(const core::ballot& number);
  void tell_of_claim(core::member_index to, const core::paxos_message& in);
  void end_attempt(epoch_outcome outcome);
  /// A decided epoch is gone by: an attempt has succeeded, or is void.
  void settle_attempt();
  void tick_claims();
  /// True, and the node is told to end, if it is no member of `next`, which is
  /// of a later generation.
  bool is_left_out(const core::epoch& next) const;
  /// True, and the node is told that its disk is lost, if it is a member of
  /// `next`, but knows members whose places are others' by now.
  bool has_forgotten(const core::epoch& next) const;

  bool ready_ = false;
  bool asking_rows_ = false;
  uint64_t retry_at_ms_ = 0;
  uint64_t life_ = 0;
  core::acceptor acceptor_;
  std::optional<core::proposer> proposer_;
  /// Decided, and on its way to the disk.
  epoch_ptr saving_;
  core::epoch_history saving_history_;
  bool asking_save_ = false;
  /// The peer that sent the epoch that is being saved.
  std::optional<core::member_index> sender_;
  /// A word with the newest epoch as a delta; empty until one is adopted.
  std::string delta_word_;
  /// The last value in a promise that was found valid.
  std::string promised_value_;
  uint64_t next_relay_ms_ = 0;
  std::deque<waiting> queue_;
  /// By member; null while down.
  std::vector<gossip_link_actor> links_;
  uint64_t next_word_ms_ = 0;
  uint64_t next_address_ms_ = 0;
  uint64_t trusted_since_ms_ = 0;
  size_t last_word_to_ = 0;
  uint64_t missed_ = 0;
  /// Since when a value is accepted here; 0: none is.
  uint64_t open_since_ms_ = 0;
  core::generation_claim claim_;
  std::optional<attempt> attempt_;
  uint64_t attempts_ = 0;
  uint64_t next_question_ms_ = 0;
  bool told_of_claim_ = false;
};

/// Spawn with `sys.spawn(epoch_keeper, config, node, shard0)`; links announce
/// themselves with `peer_up`.
epoch_keeper_actor::behavior_type
epoch_keeper(epoch_keeper_actor::stateful_pointer<epoch_keeper_state> self,
             const epoch_keeper_config& config, const node_context_ptr& node,
             const row_keeper_actor& rows);

} // namespace covey
