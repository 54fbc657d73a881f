// Hints for the replicas that miss the result of a read-modify-write.

#pragma once

#include "covey/messages/local.hpp"

#include <cstdint>
#include <map>
#include <vector>

namespace covey {

struct addressed_op {
  core::member_index to = 0;
  replica_op op;
};

/// Follows a round after its clients have been answered. For each replica that
/// fails or stays silent, a replica that has the record is asked to keep a
/// hint.
class lagging_replicas {
public:
  struct chosen_round {
    /// Keeps `replicas` valid.
    view_ptr view;
    core::preference_list replicas;
    core::home_set stored = 0;
    core::home_set failed = 0;
    /// Ends the promise at a replica that has not accepted the proposal.
    replica_op release;
    uint64_t chosen_us = 0;
  };

  static constexpr uint64_t timeout_us = 1'000'000;

  void track(uint64_t number, chosen_round round,
             std::vector<addressed_op>& out);
  void on_answer(uint64_t number, core::member_index from, bool stored,
                 uint64_t now_us, std::vector<addressed_op>& out);
  void tick(uint64_t now_us, std::vector<addressed_op>& out);

private:
  /// Asks for the hints and returns true once no replica is awaited.
  static bool settle(const chosen_round& round, uint64_t now_us,
                     std::vector<addressed_op>& out);

  std::map<uint64_t, chosen_round> rounds_;
};

} // namespace covey
