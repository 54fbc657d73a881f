// Simulated clients that move money between accounts.

#pragma once

#include "covey/tests/simulation/checks/transfer_history.hpp"
#include "covey/tests/simulation/world/sim_caller.hpp"

#include <map>

namespace covey::simulation {

inline constexpr auto bank_keyspace = "bank";

/// Each two accounts share a hash tag.
class transfer_workload {
public:
  static constexpr size_t account_count = 16;

  /// Unless `spans_partitions`, each transaction stays within one hash tag.
  transfer_workload(sim_net& net, sim_cluster& cluster, sim_caller& caller,
                    bool spans_partitions);

  static std::string account_key(size_t account);

  /// Starts a transfer, and perhaps an audit.
  void act();
  /// Whether a client has waited for a transfer across partitions since the
  /// last call.
  bool take_spanning();
  /// After the faults: reads everything, and returns the first violation.
  std::string check();
  /// By key, as of the last `check`. An absent key has an empty value.
  const std::map<std::string, std::string>& final_values() const {
    return final_values_;
  }

  uint64_t sent() const {
    return transfers_.size();
  }
  uint64_t acknowledged() const {
    return acknowledged_;
  }

private:
  void begin_transfer();
  /// Reads accounts in one transaction. Their sum must be zero.
  void begin_audit();

  sim_net& net_;
  sim_cluster& cluster_;
  sim_caller& caller_;
  bool spans_partitions_;
  std::vector<transfer> transfers_;
  std::map<std::string, std::string> final_values_;
  std::string violation_;
  uint64_t acknowledged_ = 0;
  size_t open_spanning_ = 0;
  bool has_spanned_ = false;
};

} // namespace covey::simulation
