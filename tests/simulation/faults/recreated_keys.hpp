// Keys that are created again while their replicas purge them.

#pragma once

#include "covey/tests/simulation/world/sim_caller.hpp"

#include <deque>

namespace covey::simulation {

/// Writes keys with a TTL and deletes them. Once some replicas have purged a
/// key and others have not, it writes the key again, without a TTL.
class recreated_keys {
public:
  /// The keyspace must be leaderless, and must not be emptied.
  recreated_keys(sim_net& net, sim_cluster& cluster, sim_caller& caller,
                 std::string keyspace);
  recreated_keys(const recreated_keys&) = delete;
  recreated_keys& operator=(const recreated_keys&) = delete;

  /// Starts to write and delete one more key.
  void add_key();
  /// Returns whether any key has been purged since the last call.
  bool watch();
  /// Whether every deleted key has left all disks, or was created again.
  bool is_done() const;
  /// After the faults: the new keys must exist, and must not expire.
  std::string check();

private:
  enum class stage : uint8_t { unknown, deleted, purged, recreated };
  struct key_state {
    std::string key;
    stage now = stage::unknown;
    /// The highest number of disks on which it was seen.
    size_t copies = 0;
  };

  void remove(key_state& x, const std::string& context);
  size_t count_copies(const std::string& key);
  wire::PutRequest make_write(const std::string& key,
                              const std::string& value) const;

  sim_net& net_;
  sim_cluster& cluster_;
  sim_caller& caller_;
  std::string keyspace_;
  bool is_mergeable_;
  std::deque<key_state> keys_;
};

} // namespace covey::simulation
