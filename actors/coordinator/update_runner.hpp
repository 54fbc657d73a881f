// Drives the read-modify-write state machines of a coordinator.

#pragma once

#include "covey/actors/coordinator/coordinator_config.hpp"
#include "covey/actors/coordinator/lagging_replicas.hpp"
#include "covey/actors/node/node_context.hpp"
#include "covey/core/leaderless/caspaxos/update_core.hpp"
#include "covey/messages/handles.hpp"
#include "covey/messages/request_table.hpp"

#include <deque>
#include <functional>
#include <map>
#include <string>
#include <unordered_map>
#include <vector>

namespace covey {

/// The replicas of a key, as the coordinator sees them now.
struct update_route {
  /// Keeps `replicas` valid.
  view_ptr view;
  uint16_t slot = 0;
  core::preference_list replicas;
  core::update_core::plan plan;
  /// Why no round can start.
  errc code = errc::none;
  std::string text;
  /// With an error: a missing replica is expected to connect soon.
  bool may_recover = false;
};

/// The client that waits for a command.
struct update_client {
  client_asker_actor from;
  uint64_t id = 0;
  client_verb verb = client_verb::put;
  uint32_t keyspace = 0;
  std::string key;
  /// As in client_op.
  bool latest_only = false;
  bool records = false;
};

struct finished_update {
  update_client client;
  client_answer answer;
  /// As in core::update_result.
  std::shared_ptr<const std::string> record;
};

/// Keeps a core::update_core for each key with commands in flight, and
/// translates between those and replica operations. It sends nothing itself:
/// the owner calls `advance` and then takes the output.
class update_runner {
public:
  using router = std::function<update_route(
    uint32_t keyspace, const std::string& key, const core::update_command&)>;

  /// Time left to other work between two slices of a long transaction.
  static constexpr uint64_t pause_us = 2'000;

  /// `executor` is unique among the coordinators of the cluster, and not 0.
  update_runner(node_context_ptr node, coordinator_config config,
                uint64_t executor);

  /// True if the answer with this id is for `on_answer`.
  static bool owns(uint64_t answer_id) {
    return ticket::unpack(answer_id).purpose == ticket::max_purpose;
  }
  /// There is nothing to advance, and no output.
  bool is_idle() const {
    return runnable_.empty() && paused_.empty() && operations_.empty()
           && finished_.empty();
  }

  void submit(update_client client, core::update_command command);
  void on_answer(core::member_index from, replica_answer& answer);
  void on_disconnect(core::member_index member);
  void tick();
  /// Starts rounds and runs commands for a limited time. If it returns true,
  /// the owner must call it again after `pause_us`.
  bool advance(const core::cluster_view& view, const router& route);

  std::vector<addressed_op> take_operations();
  std::vector<finished_update> take_finished();

private:
  struct key_state {
    core::update_core protocol;
    update_route route{};
    uint64_t round = 0;
    bool scheduled = false;
    /// Replicas that have failed the accept.
    core::home_set refused = 0;
    core::answer_charge held{};
  };
  using key_table = std::map<std::pair<uint32_t, std::string>, key_state>;
  using key_ref = key_table::iterator;

  void start_round(key_ref key, const router& route);
  void execute(key_ref key, const core::cluster_view& view, uint64_t until_us);
  void report_failure(key_state& state, uint8_t place,
                      const replica_answer& answer);
  /// Carries out the actions of the state machine. May erase the key.
  void act(key_ref key);
  replica_op operation(key_ref key, replica_verb verb) const;
  void send(key_ref key, core::home_set to, replica_verb verb,
            const core::update_core::actions& what);
  void finish(const key_state& state, core::update_result result);

  node_context_ptr node_;
  coordinator_config config_;
  uint64_t executor_;
  /// Numbers commands and rounds. Starts at the time, so that a restarted
  /// coordinator ignores answers to its predecessor.
  uint64_t last_number_;
  key_table keys_;
  std::unordered_map<uint64_t, key_ref> rounds_;
  std::unordered_map<uint64_t, update_client> clients_;
  std::deque<key_ref> runnable_;
  /// Keys whose command did not finish within a slice. One resumes per pause.
  std::deque<key_ref> paused_;
  uint64_t resume_us_ = 0;
  lagging_replicas lagging_;
  std::vector<addressed_op> operations_;
  std::vector<finished_update> finished_;
};

} // namespace covey
