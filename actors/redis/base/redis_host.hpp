// What the Redis port needs from its node.

#pragma once

#include "covey/actors/node/ended_request.hpp"
#include "covey/actors/ports/availability.hpp"
#include "covey/actors/ports/keyspace_host.hpp"
#include "covey/actors/redis/base/port_workers.hpp"
#include "covey/actors/redis/base/shared_port_state.hpp"
#include "covey/core/redis/value_command.hpp"
#include "covey/core/values/reply.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace covey::redis {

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

  /// Deletes all that a keyspace has.
  virtual void empty_keyspace(const std::string& name, reply_to done) = 0;

  /// Records a command that has ended. The gateway does not record what `ask`
  /// sends, because that is not one request for each command.
  virtual void end_request(size_t database, const ended_request& x) = 0;

  /// Changes of keys were discarded because the port had fallen behind.
  virtual void count_lost_changes() {}

  port_workers& workers() {
    return *workers_;
  }
  shared_port_state& shared() const {
    return *shared_;
  }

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
  /// The lines of INFO about the process, by section.
  virtual std::map<std::string, std::string> figures(size_t database) const = 0;
  /// For CONFIG GET, under the names that Redis uses.
  virtual std::map<std::string, std::string> settings() const {
    return {};
  }

protected:
  /// Must be called first.
  void join_workers(std::shared_ptr<shared_port_state> node, uint32_t index) {
    shared_ = std::move(node);
    workers_.emplace(index, shared_->client_buffers->workers);
  }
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
  std::shared_ptr<shared_port_state> shared_;
  std::optional<port_workers> workers_;
  std::shared_ptr<const std::vector<std::string>> databases_;
  std::vector<uint32_t> keyspace_ids_;
};

} // namespace covey::redis
