// Simulated clients of a mergeable keyspace.

#pragma once

#include "covey/tests/simulation/checks/merge_history.hpp"
#include "covey/tests/simulation/world/merge_requests.hpp"
#include "covey/tests/simulation/world/sim_cluster.hpp"

#include <deque>
#include <functional>
#include <set>
#include <string>
#include <vector>

namespace covey::simulation {

/// Starts short histories at a fixed rate, each on its own key, so that no
/// later write covers up what a fault has done.
class merge_workload {
public:
  /// `on_success` is called after each acknowledged write.
  merge_workload(caf::actor_system& sys, sim_net& net, sim_cluster& cluster,
                 std::function<void()> on_success, merge_mix mix = {});
  ~merge_workload();

  /// After a stop, this continues the earlier histories before it starts more.
  void start();
  void stop() {
    running_ = false;
  }
  /// Waits until no node can execute any of the requests sent so far.
  void drain();
  /// Once the cluster has recovered: reads at ALL each key that has no such
  /// read since `start`. False if a read failed.
  bool read_settled();
  /// The keys that those reads did not find.
  std::set<std::string> missing_keys() const;
  std::vector<std::string> check() const;
  /// The number of reads, or of writes, with this outcome.
  uint64_t count(bool reads, outcome result) const;

private:
  struct key_log {
    uint64_t index;
    merge_key key;
    /// Of most requests.
    core::consistency level;
    std::vector<merge_event> events{};
    /// The context of the latest read that found the key, and that read.
    std::string context{};
    size_t context_read = 0;
    bool is_settled = false;
  };

  void begin_history();
  void act(key_log& log);
  bool needs_quorum() const;
  core::consistency draw_level();
  core::consistency level_for(const key_log& log);
  size_t access_of(const core::consistency& level, host node) const;
  void write(key_log& log, merge_request request);
  void attempt(key_log& log, size_t index, wire::PutRequest request,
               uint32_t retries);
  void acknowledge(merge_event& event, const wire::PutReply& reply, host node);
  void read(key_log& log, bool settled);
  /// Sends a remove, which will usually carry the context just read.
  void follow_read(key_log& log);
  void await_responses();

  sim_net& net_;
  sim_cluster& cluster_;
  std::function<void()> on_success_;
  merge_mix mix_;
  merge_rules rules_;
  caf::actor actor_;
  caf::event_based_actor* self_ = nullptr;
  std::deque<key_log> logs_;
  /// The next history to start or continue.
  size_t next_log_ = 0;
  bool running_ = false;
  uint64_t pending_ = 0;
  uint64_t sent_ = 0;
  std::vector<std::string> error_replies_;
};

} // namespace covey::simulation
