// A client of the simulated cluster: one request after the other.

#pragma once

#include "covey/tests/simulation/checks/history.hpp"
#include "covey/tests/simulation/world/sim_cluster.hpp"

#include <caf/actor.hpp>
#include <caf/event_based_actor.hpp>

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace covey::simulation {

/// What a request waits for, unless faults are about.
inline constexpr std::chrono::milliseconds request_limit{3'000};
/// How long a client waits for an answer.
inline constexpr std::chrono::milliseconds client_patience{1'500};

/// How often a request of unknown outcome is sent at most.
inline constexpr uint32_t max_attempts = 3;

struct workload {
  /// Pause between two requests, at most.
  std::chrono::milliseconds think{8};
  /// Requests at another level than QUORUM, and writes that expire.
  uint32_t other_levels_percent = 25;
  uint32_t ttl_percent = 5;
  uint32_t delete_percent = 5;
  /// Puts that homes alone must take.
  uint32_t strict_percent = 20;
  /// Of puts where the last write wins: they answer what was there before.
  uint32_t update_percent = 0;
  /// If not empty, only the keys of this keyspace are used.
  std::string keyspace;
  /// Called when a put is acknowledged, and when a get returns values.
  std::function<void()> answered;
};

/// A key of one of the two keyspaces.
struct key_name {
  std::string keyspace;
  std::string key;

  /// As histories have it.
  std::string full() const {
    return keyspace + "/" + key;
  }
  bool lww() const {
    return keyspace == lww_keyspace;
  }
};

/// Puts, gets, deletes and scans a few keys at random, with the context of its
/// last get or put of the key or with none. Clients of even number repeat puts
/// whose outcome they do not know under the same request id at another node;
/// with the others a put has one deadline, and stays of unknown outcome.
class sim_client {
public:
  sim_client(caf::actor_system& sys, sim_net& net, sim_cluster& cluster,
             history& log, uint32_t number, workload load);
  ~sim_client();

  /// Every key that clients use.
  static std::vector<key_name> keys();

  /// Issues requests until told to stop.
  void start();
  void stop() {
    stopping_ = true;
  }
  bool idle() const {
    return idle_;
  }
  /// Reads a key through `node` and notes it in the history, as one that must
  /// see what a read at ALL must see.
  void read(const key_name& key, host node, core::consistency_level level);
  /// From now on `write` and `remove` go through this node while it is up.
  void keep_to(host node) {
    writes_through_ = node;
  }
  /// Puts or deletes a key once.
  void write(const key_name& key);
  /// Deletes what it has last seen of a key.
  void remove(const key_name& key);
  bool last_read_ok() const {
    return last_read_ok_;
  }

private:
  struct known {
    std::string context;
    std::set<size_t> values;
  };
  struct scan_state {
    host node = 0;
    std::string keyspace;
    uint32_t slot = 0;
    std::string after;
    size_t access = 0;
    core::consistency level;
    uint64_t invoked_us = 0;
    std::map<std::string, std::vector<std::string>> rows;
  };

  void next();
  void put(const key_name& key, bool removes = false);
  void send_put(size_t event, wire::PutRequest request, uint32_t attempt);
  /// What an update has found was read at QUORUM.
  void note_found(const put_event& put, const std::string& reply);
  void put_done(size_t event, const wire::PutRequest& request,
                const wire::PutReply& reply, uint32_t attempt);
  void get(const key_name& key, host node, core::consistency level,
           core::consistency counts_as);
  void got(const key_name& key, host node, get_event event,
           const wire::GetReply& reply);
  /// Notes what was read through `node`, unless it proves nothing: a home that
  /// was cut off while the key got other ones goes on answering levels like ONE
  /// (docs/internals/design/moves.md).
  void log_read(const key_name& key, host node, get_event event);
  void scan(scan_state s);
  void scanned(scan_state s, const wire::ScanReply& reply);
  void finish_scan(const scan_state& s);
  void pause();
  void get_done();
  void note(const std::string& what);
  bool repeats() const {
    return number_ % 2 == 0;
  }
  bool any_node() const;
  host pick_node();
  core::consistency pick_level();
  size_t access_of(const core::consistency& level, host node) const;
  /// On the clock of `node`.
  uint64_t deadline_at(host node) const;
  uint64_t stamp_of(const key_name& key, const std::string& token) const;

  sim_net& net_;
  sim_cluster& cluster_;
  history& log_;
  uint32_t number_;
  workload load_;
  uint32_t writes_ = 0;
  std::optional<host> writes_through_;
  /// Gets under way: several at once may share their reads.
  uint32_t reading_ = 0;
  std::map<std::string, known> known_;
  bool stopping_ = false;
  bool idle_ = true;
  bool last_read_ok_ = false;
  core::consistency_level read_level_ = core::consistency_level::all;
  caf::actor actor_;
  caf::event_based_actor* self_ = nullptr;
};

} // namespace covey::simulation
