// The epoch keeper actor: the queue of proposals, and dispatch to its parts.

#pragma once

#include "covey/actors/cluster/epoch_claims.hpp"
#include "covey/actors/cluster/version_tracker.hpp"

#include <caf/stateful_actor.hpp>

#include <deque>

namespace covey {

/// Ignores peers and refuses proposals until the stored rows have been read.
class epoch_keeper_state {
public:
  explicit epoch_keeper_state(keeper_context cx);

  epoch_keeper_actor::behavior_type start();

private:
  struct queued_proposal {
    epoch_proposal what;
    epoch_promise done;
    /// The base and the encoded result of the last attempt.
    epoch_ptr before;
    std::string bytes;
    /// Voters were asked to accept `bytes`, which may therefore be chosen.
    bool offered = false;
  };

  void load();
  void on_loaded(const kept_rows& found);
  void on_adopted(const core::epoch& before);
  void publish(const epoch_sink_actor& sink) const;
  void receive(const gossip_frame& in);
  /// The successor of the newest epoch that this node would propose.
  core::changed_epoch next_with(const core::epoch_change& change) const;
  void propose(epoch_proposal& what, epoch_promise done);
  /// Answers or proposes the changes at the front of the queue.
  void work_queue();
  /// Returns the outcome, or nothing while Paxos is deciding.
  std::optional<epoch_outcome> advance(queued_proposal& x);
  void note_offered();
  void expire_proposals();
  /// Proposes the changes that this node needs for itself.
  void propose_own_changes();
  void tick();

  const keeper_context cx_;
  epoch_store store_;
  epoch_peers peers_{cx_, store_};
  epoch_rounds rounds_{cx_, store_, peers_};
  epoch_claims claims_{cx_, store_, peers_, rounds_};
  version_tracker version_{cx_};
  std::vector<epoch_sink_actor> sinks_;
  std::deque<queued_proposal> queue_;
  bool ready_ = false;
  bool is_loading_ = false;
  /// 0 until a read of the rows has failed.
  uint64_t reload_at_ms_ = 0;
  uint64_t next_own_change_ms_ = 0;
};

/// CAF 0.17 constructs the state of an actor without arguments.
struct epoch_keeper_holder {
  std::optional<epoch_keeper_state> value;

  static inline constexpr const char* name = "epoch-keeper";
};

/// Links announce themselves with `peer_up`.
epoch_keeper_actor::behavior_type
epoch_keeper(epoch_keeper_actor::stateful_pointer<epoch_keeper_holder> self,
             const epoch_keeper_config& config, const node_context_ptr& node,
             const row_keeper_actor& rows);

} // namespace covey
