// Simulated members on one network, in virtual time.

#pragma once

#include "covey/bench/members/simulated_member.hpp"

#include <functional>
#include <memory>
#include <random>
#include <string>
#include <vector>

namespace covey::bench {

class simulated_cluster {
public:
  static constexpr size_t racks = 10;

  /// No member is running yet. Member i is in rack i modulo `racks`.
  simulated_cluster(size_t members, uint64_t seed, double loss_percent);

  /// How an epoch lists the member with index `m`.
  static core::member describe(size_t m);

  /// The newest epoch must list it.
  void start(core::member_index m);
  /// As kill -9: its connections are reset, and its port refuses new ones.
  void kill(core::member_index m);
  void run_for(uint64_t ms);
  /// Returns the seconds until `done`. Throws, naming `what`, after two
  /// minutes.
  double run_until(const std::string& what, const std::function<bool()>& done);

  std::vector<core::member_index> running() const;
  simulated_member& at(core::member_index m) {
    return *members_[m];
  }
  network& net() {
    return net_;
  }
  const decided_epoch& newest() const {
    return catalog_.newest();
  }

private:
  void deliver(const frame& x);

  std::mt19937_64 random_;
  network net_;
  epoch_catalog catalog_;
  /// Null if not running.
  std::vector<std::unique_ptr<simulated_member>> members_;
};

} // namespace covey::bench
