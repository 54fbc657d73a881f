// The autoscaler: tells what this node has to do, and, if the members have
// named it, has nodes added and retired.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/core/cluster/scaling/scaler.hpp"
#include "covey/messages/handles.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <optional>
#include <random>
#include <string>
#include <vector>

namespace covey {

struct autoscaler_config {
  core::scaling_policy policy;
  /// Null: it only tells what the node has to do.
  scaling_program_actor program;
  uint64_t every_ms = 10'000;
  uint64_t seed = 0;
};

/// Tells core::scaler how things stand, and does what that says: one thing at a
/// time. What every member has to do comes by gossip.
struct autoscaler_state {
  explicit autoscaler_state(autoscaler_actor::pointer ptr) : self(ptr) {}

  void start(const autoscaler_config& cfg, const node_context_ptr& ctx);
  void tick();

  autoscaler_actor::pointer self;
  autoscaler_config config;
  node_context_ptr node;
  view_ptr view;
  flusher_actor flusher;
  epoch_keeper_actor keeper;
  std::optional<core::scaler> scaler;
  std::mt19937_64 random;

  static inline constexpr const char* name = "autoscaler";

private:
  uint64_t now_ms() const;
  void measure();
  /// Publishes the utilisation by worker, and logs if one worker is hot.
  void report_workers(const std::vector<double>& busy);
  void ask_disk_if_due();
  /// Warns if there is none.
  void look_for_program();
  void act();
  core::scaling_look look();
  bool is_down(core::member_index m) const;
  void propose(core::epoch_change change);
  void call(core::scaling_call what);
  void report();

  uint64_t next_ms_ = 0;
  /// When the disk's figures were last asked for, and its room then.
  std::optional<uint64_t> asked_disk_ms_;
  uint64_t asked_room_ = 0;
  /// When it was measured last; 0: never.
  uint64_t measured_ms_ = 0;
  process_time process_;
  uint64_t requests_ = 0;
  /// A hot worker is not logged again before this time.
  uint64_t next_notice_ms_ = 0;
  /// The last step is not done yet.
  bool busy_ = false;
  /// The last step made this epoch: it is to be known here before the next.
  uint64_t made_ = 0;
  scaling_report report_;
};

/// Spawn with `sys.spawn(autoscaler, config, node, flusher, keeper)`.
autoscaler_actor::behavior_type
autoscaler(autoscaler_actor::stateful_pointer<autoscaler_state> self,
           const autoscaler_config& config, const node_context_ptr& node,
           const flusher_actor& flusher, const epoch_keeper_actor& keeper);

} // namespace covey
