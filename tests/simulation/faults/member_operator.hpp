// An operator who lets nodes join and leave, and disks that are lost.

#pragma once

#include "covey/tests/simulation/faults/newcomer.hpp"

#include <caf/actor.hpp>
#include <caf/event_based_actor.hpp>

#include <memory>
#include <optional>
#include <vector>

namespace covey::simulation {

/// Asks one gateway or another to change the members, as `covey` does, and
/// looks after processes that have no place. One disk is lost at a time: the
/// next one only when the others have all that was on it.
class member_operator {
public:
  member_operator(caf::actor_system& sys, sim_net& net, sim_cluster& cluster);
  ~member_operator();
  member_operator(const member_operator&) = delete;
  member_operator& operator=(const member_operator&) = delete;

  /// Has nodes join or leave, gives up a change, or has a disk lost: perhaps.
  void act();
  /// Starts who has found a place, has those look for one whose disks are gone,
  /// and gives up members that have no process, and changes that wait for them.
  void look_after();
  /// True when nothing is under way, and every member has its process.
  bool settled() const;

  // The steps that `act` draws from.
  void join();
  /// Starts waiting members early, so that batches run while there are faults.
  /// Safety must not depend on the members being up.
  void hurry_joins();
  void part();
  void cancel(const core::epoch& known);
  /// Returns whether a disk was lost.
  bool lose();

private:
  void take_results();
  void tidy();
  bool has_process(uint16_t port) const;
  /// Whether `x` is a member of now that never answers again.
  bool is_lost(const core::epoch& known, core::member_index m) const;
  void command(wire::MemberRequest::Verb verb,
               const std::vector<core::uuid>& members);

  caf::actor_system& sys_;
  sim_net& net_;
  sim_cluster& cluster_;
  std::vector<std::unique_ptr<newcomer>> newcomers_;
  uint32_t begun_ = 0;
  /// Of the next node that joins.
  uint16_t next_port_;
  uint64_t next_command_us_ = 0;
  /// Began anew on an empty disk, as nobody said that he had met it.
  std::optional<host> unmet_;
  caf::actor actor_;
  caf::event_based_actor* self_ = nullptr;
};

} // namespace covey::simulation
