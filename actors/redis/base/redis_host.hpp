// What commands of the Redis protocol need of their node.

#pragma once

#include "covey/actors/node/ended_request.hpp"
#include "covey/actors/ports/availability.hpp"
#include "covey/actors/ports/keyspace_host.hpp"
#include "covey/core/flow/time_slicer.hpp"
#include "covey/core/flow/user_accounts.hpp"
#include "covey/core/redis/client_rights.hpp"
#include "covey/core/redis/value_command.hpp"
#include "covey/core/values/reply.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

namespace covey::redis {

class blocked_clients;
struct command_slots;
class failover_watch;
class known_scripts;
class port_access;
class port_monitor;
class port_workers;
class pubsub_hub;
class redis_session;
struct shared_port_state;

using rights_ptr = std::shared_ptr<const core::client_rights>;

/// A client, as its commands have made it.
struct redis_client {
  uint64_t id = 0;
  std::string address;
  /// RESP2 or RESP3.
  int protocol = 2;
  size_t database = 0;
  std::string name;
  /// Never null in a session. Replaced by a login or a change of the users.
  rights_ptr rights;
  core::user_login login;
  /// The keyspace's, unless the client has chosen another one.
  core::consistency level;
  /// After READONLY.
  bool accepts_stale_reads = false;
  bool is_on_sentinel_port = false;
  /// The node then answers only for its own slots and subscribers.
  bool is_on_cluster_port = false;
  /// After CLIENT REPLY OFF, and after CLIENT REPLY SKIP.
  bool wants_no_replies = false;
  bool skips_next_reply = false;
  /// From CLIENT SETINFO.
  std::string library;
  std::string library_version;
  /// The members whose tracking clients send this one their invalidations.
  std::set<core::member_index> redirecting_members;
  /// False once it has gone: what takes long is to end then.
  std::shared_ptr<bool> is_there = std::make_shared<bool>(true);
};

/// For HELLO and INFO.
inline const char* mode_of(bool is_on_sentinel_port, bool is_on_cluster_port) {
  return is_on_sentinel_port  ? "sentinel"
         : is_on_cluster_port ? "cluster"
                              : "standalone";
}

/// They differ from the placement while a partition moves.
struct partition_roles {
  std::optional<core::member_index> leader;
  /// Empty until the replica has a copy.
  logged_voters voters;
  /// Other nodes may still name the previous leader.
  bool is_leader_new = false;
};

/// One worker of the port; tests use a fake. Only its own thread may call it.
class redis_host : public keyspace_host {
public:
  core::reply error_reply(const request_failure& x) const final;
  core::reply memory_error() const final;
  void deliver_events(uint32_t keyspace, core::operation_events events,
                      std::function<void()> then) final;

  /// Deletes all that a keyspace has.
  virtual void empty_keyspace(const std::string& name, reply_to done) = 0;

  /// Records a command that has ended. The gateway does not record what `ask`
  /// sends, because that is not one request for each command.
  virtual void end_request(size_t database, const ended_request& x) = 0;

  /// Changes of keys were discarded because the port had fallen behind.
  virtual void count_lost_changes() {}

  virtual port_workers& workers() = 0;
  virtual shared_port_state& shared() = 0;
  virtual port_access& access() = 0;
  virtual blocked_clients& blocked() = 0;
  virtual pubsub_hub& pubsub() = 0;
  virtual port_monitor& monitor() = 0;
  virtual command_slots& slots() = 0;
  virtual failover_watch& failover() = 0;
  /// This worker's sessions by client ID, for as long as they exist.
  virtual std::unordered_map<uint64_t, redis_session*>& sessions() = 0;

  /// Where a member speaks this protocol; 0: it does not, has not said so, or
  /// cannot be reached.
  virtual uint16_t redis_port(core::member_index m) const = 0;
  /// The host that belongs to that port.
  virtual std::string redis_address(core::member_index m) const {
    return view().at(m).host;
  }
  /// What this node's replicas know, by partition.
  virtual std::map<uint32_t, partition_roles>
  roles(uint32_t /*keyspace*/) const {
    return {};
  }
  /// Whether the clients of the main port are told of the slots.
  virtual bool is_cluster() const {
    return true;
  }

  /// Monotonic. It may stand still while one message is handled.
  virtual uint64_t now_us() const = 0;
  /// The same at this moment, after work that can take long.
  virtual uint64_t exact_us() const {
    return now_us();
  }

  /// Keyspaces by the numbers of SELECT.
  const std::vector<std::string>& databases() const {
    return *databases_;
  }
  // A command may end after its database was dropped. These two then name no
  // keyspace.
  const std::string& keyspace_name_of(size_t database) const {
    static const std::string none;
    return database < keyspace_ids_.size() ? databases()[database] : none;
  }
  uint32_t keyspace_id_of(size_t database) const {
    return database < keyspace_ids_.size() ? keyspace_ids_[database] : 0;
  }
  /// limits.key-bytes.
  virtual size_t max_key_bytes() const {
    return 1024;
  }
  /// Scripts that clients have sent, by the SHA-1 of their text.
  virtual known_scripts& scripts() = 0;
  /// The lines of INFO about the process, by section.
  virtual std::map<std::string, std::string> figures(size_t database) const = 0;
  /// For CONFIG GET, under the names that Redis uses.
  virtual std::map<std::string, std::string> settings() const {
    return {};
  }

  /// All work for clients runs through it.
  virtual core::time_slicer& slicer() = 0;

protected:
  /// Must be called before any command runs. Returns the list.
  std::shared_ptr<const std::vector<std::string>>
  set_databases(std::vector<std::string> names) {
    keyspace_ids_.clear();
    for (const auto& name : names)
      keyspace_ids_.push_back(core::keyspace_id(name));
    return databases_
           = std::make_shared<const std::vector<std::string>>(std::move(names));
  }

private:
  std::shared_ptr<const std::vector<std::string>> databases_;
  std::vector<uint32_t> keyspace_ids_;
};

inline constexpr const char* too_many_clients
  = "ERR max number of clients reached";
inline constexpr const char* client_memory_full
  = "OOM the node has no memory left for client buffers: send less at a time, "
    "or raise limits.answers-mb";

/// The error for a limit on the port's own memory. `text` begins with OOM.
inline core::reply out_of_memory(const char* text = client_memory_full) {
  return core::reply::failure({errc::overloaded, false, text});
}

} // namespace covey::redis
