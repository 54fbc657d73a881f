// The connected clients of one worker, and their unsent messages.

#pragma once

#include "covey/actors/redis/base/client_link.hpp"
#include "covey/core/flow/budget_share.hpp"

#include <unordered_map>

namespace covey::redis {

class client_directory {
public:
  explicit client_directory(std::shared_ptr<core::node_budget> unsent_messages)
    : backlog(std::move(unsent_messages)) {}

  void add(uint64_t id, client_link& x) {
    links_[id] = &x;
  }
  void remove(uint64_t id) {
    links_.erase(id);
  }
  /// Null if the client has gone, or belongs to another worker.
  client_link* find(uint64_t id) const {
    auto i = links_.find(id);
    return i != links_.end() ? i->second : nullptr;
  }
  client_link& at(uint64_t id) const {
    return *links_.at(id);
  }
  /// By client ID.
  const std::unordered_map<uint64_t, client_link*>& all() const {
    return links_;
  }

  /// Call it after a change of the client's name or rights.
  void update_labels(const redis_client& client) const;

  /// Stores encoded output that counts against `backlog`.
  core::shared_message_ptr share(std::string bytes);
  /// Reports the backlog to the other workers, and disconnects the clients that
  /// are furthest behind if the node holds too much.
  void limit_backlog();

  /// The budget of unsent messages.
  core::budget_share backlog;

private:
  std::unordered_map<uint64_t, client_link*> links_;
};

} // namespace covey::redis
