// A process that has no place in the simulated cluster yet.

#pragma once

#include "covey/messages/place_request.hpp"
#include "covey/tests/simulation/world/sim_cluster.hpp"

#include <caf/actor.hpp>
#include <caf/event_based_actor.hpp>

#include <optional>

namespace covey::simulation {

/// Asks one node after the other for a place until it has one, as coveyd does
/// before it is a node (runtime/startup/settling). It has a network of its own,
/// which only loses packets.
class newcomer {
public:
  enum class outcome : uint8_t {
    none,
    /// It is a member now.
    admitted,
    /// Nobody has met it: it is the member that the configuration lists.
    unknown,
    /// It was refused for good.
    refused,
  };

  /// `who` needs no id: it chooses one. With `is_listed` it asks first whether
  /// others have met the member `who`.
  newcomer(caf::actor_system& sys, sim_net& net, sim_cluster& cluster,
           uint32_t number, const core::member& who, bool is_listed);
  ~newcomer();
  newcomer(const newcomer&) = delete;
  newcomer& operator=(const newcomer&) = delete;

  outcome result() const {
    return result_;
  }
  const core::member& who() const {
    return seeker_.who;
  }
  /// The epoch that has it; once it is admitted.
  const core::epoch& place() const {
    return *place_;
  }

private:
  void ask_whether_met();
  void ask_for_place();
  void take(const place_answer& answer);
  void choose_id();
  /// Asks again a little later.
  void pause();
  std::vector<host> others() const;

  sim_net& net_;
  sim_cluster& cluster_;
  host home_;
  place_seeker seeker_;
  bool is_listed_;
  size_t unanswered_ = 0;
  bool met_ = false;
  outcome result_ = outcome::none;
  std::optional<core::epoch> place_;
  caf::actor actor_;
  caf::event_based_actor* self_ = nullptr;
};

} // namespace covey::simulation
