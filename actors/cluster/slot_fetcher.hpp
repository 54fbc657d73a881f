// The part of the slot mover that copies the slots that this node gains.

#pragma once

#include "covey/actors/cluster/slot_mover.hpp"
#include "covey/actors/node/clock_ms.hpp"
#include "covey/core/cluster/rebalancing/copy_pace.hpp"
#include "covey/core/cluster/rebalancing/move_view.hpp"
#include "covey/core/cluster/rebalancing/verified_slots.hpp"
#include "covey/core/flow/foreground.hpp"
#include "covey/core/flow/token_bucket.hpp"

namespace covey {

/// The services that the slot mover shares with its fetcher.
struct mover_context : core::move_view {
  uint64_t now_ms() const {
    return clock_ms(self->clock());
  }
  /// Anti-entropy responds with `slots_compared`, unless the epoch changes.
  void request_repair(const core::slots_by_peer& slots, bool gives) const {
    for (const auto& [at, xs] : slots)
      self->send(with.repairs, caf::actor_cast<comparison_asker_actor>(self),
                 repair_request{at.second, at.first, xs, gives});
  }

  const slot_mover_actor::pointer self;
  const slot_mover_config config;
  const node_context_ptr node;
  const slot_mover_collaborators with;
};

/// Carries out the work of a core::slot_copier at the rate of a
/// core::copy_pace, and reports `copied` once all slots are verified and
/// recorded on disk.
class slot_fetcher {
public:
  explicit slot_fetcher(mover_context& cx) : cx_(cx) {
    adjust_rate();
  }

  void adopt(view_ptr next);
  void connect(core::member_index m, const replica_actor& link);
  void disconnect(core::member_index m);
  void see(liveness_ptr next);
  void take(replica_answers& answers);
  void take(const slots_compared& what);
  void tick();
  /// `m` must be connected.
  const replica_actor& link_to(core::member_index m) const {
    return links_.at(m);
  }
  /// Whether this node or one of its sources is under client load.
  bool is_busy() const {
    return busy_;
  }

private:
  /// A page of a slot that is being read or stored.
  struct page : core::slot_copier::page {
    uint64_t bytes = 0;
    uint64_t asked_ms = 0;
    /// For the read and the writes together, so that no old record is written.
    uint64_t deadline_us = 0;
    /// Its writes, which have consecutive IDs; 0 while it is being read.
    uint32_t writes = 0;
    uint32_t open = 0;
    bool failed = false;
  };
  /// Tickets of the copier, by group, peer and slot.
  using comparisons
    = std::map<std::tuple<uint32_t, core::member_index, uint16_t>, uint64_t>;

  static constexpr const char* record_name = "moves";

  void restart();
  void copy_all_but(const std::vector<core::group_slot>& recorded);
  /// Takes a member's report of client load, and its count of slow periods.
  void note_load(core::member_index m, bool asked, uint32_t slowed);
  void adjust_rate();
  void pump();
  void compare(const comparisons& what);
  void read(const core::slot_copier::page& what);
  void write(page x, const replica_answer& a);
  void save();
  void publish();

  mover_context& cx_;
  /// By member; null unless `connected`.
  std::vector<replica_actor> links_;
  /// Counts the restarts, so that late responses can be ignored.
  uint64_t job_ = 0;
  /// Set while a change is active, once its record has been read.
  std::optional<core::slot_copier> copier_;
  core::verified_slots verified_;
  uint64_t saved_ms_ = 0;
  /// By the ID of their first operation.
  std::map<uint64_t, page> pages_;
  uint64_t last_op_ = 0;
  uint64_t average_page_bytes_ = 0;
  comparisons comparisons_;
  core::token_bucket budget_{0, 0};
  core::copy_pace pace_{0, 0};
  core::foreground clients_;
  std::map<core::member_index, uint32_t> slowed_;
  bool busy_ = false;
};

} // namespace covey
