// A simulated client that follows the change feed of the bank.

#pragma once

#include "covey/tests/simulation/world/sim_caller.hpp"

#include <map>
#include <utility>

namespace covey::simulation {

/// Follows the rules of docs/reference/client.md for splits and merges. The old
/// value in each record must be the new value in the key's previous record.
class feed_reader {
public:
  feed_reader(sim_net& net, sim_caller& caller, const core::keyspace& bank);

  /// Finds the newest positions. Call it before the first transfer.
  bool begin();
  /// Sends a request to each partition that has none in flight.
  void act();
  /// Whether records have arrived since the last call.
  bool take_progress() {
    return std::exchange(has_progressed_, false);
  }
  /// After the faults: reads to the end, and compares the result with these
  /// values. Returns the first violation, or nothing.
  std::string check(const std::map<std::string, std::string>& final_values);

private:
  struct shard {
    wire::Version position;
    uint32_t end_slot = 0;
    /// The number of the request in flight, or 0.
    uint64_t request = 0;
    /// The number of the last request that has reached the end.
    uint64_t ended_with = 0;
    /// Not 0: its position was found missing after this many requests.
    uint64_t lost_after = 0;
  };

  void take_reply(uint32_t slot, uint64_t request, const wire::ScanReply& x);
  void take_records(const wire::FeedPage& page);
  /// Starts again at the newest positions, after a loss of which the reader was
  /// told. That is a violation if the feed retains all records.
  void start_again(const std::string& why);
  /// Adds the next shard to an incomplete chain.
  void locate(uint32_t slot);

  sim_net& net_;
  sim_caller& caller_;
  bool retains_all_;
  /// By first slot.
  std::map<uint32_t, shard> shards_;
  /// The value of each key after its last record.
  std::map<std::string, std::string> values_;
  /// Whether a key without a record is known to be absent.
  bool is_complete_ = true;
  /// Where the chain of shards continues, until it is complete.
  std::optional<uint32_t> next_slot_ = 0;
  bool is_locating_ = false;
  uint64_t requests_ = 0;
  bool has_progressed_ = false;
  std::string violation_;
};

} // namespace covey::simulation
