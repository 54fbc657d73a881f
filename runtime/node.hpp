// A node: everything that one process of a cluster runs.

#pragma once

#include "covey/messages/handles.hpp"
#include "covey/runtime/config/config.hpp"
#include "covey/runtime/loop_monitor.hpp"
#include "covey/storage/failure.hpp"
#include "covey/storage/failure_log.hpp"

#include <functional>
#include <memory>
#include <string>

namespace covey::runtime {

/// When a member was removed from the cluster.
enum class removal : uint8_t { while_serving, before_start };

/// What a node tells whoever runs it, on any thread. The last two may be empty.
struct node_events {
  /// It can no longer go on, not even to a clean stop.
  std::function<void(const std::string& why)> give_up;
  /// Peers know that its data directory has lost data: it goes on, answers no
  /// reads and has no vote.
  std::function<void(const std::string& why)> disk_lost;
  /// It is no member any more. Also called if `start` fails for that reason.
  std::function<void(removal)> removed;
};

/// An opened and published node. Also used by tests, several in one process.
class node {
public:
  /// Opens the data directory, starts the actors and publishes the supervisor.
  /// Nothing but an `error` when it cannot. `loop` follows the event loop while
  /// the node serves. `failures`, if any, is told of the errors of its files.
  static std::unique_ptr<node>
  start(const node_config& config, node_events events, storage::failure& error,
        std::shared_ptr<loop_monitor> loop = std::make_shared<loop_monitor>(),
        const std::shared_ptr<storage::failure_log>& failures = nullptr);
  ~node();

  /// Finishes the requests and sets the clean-stop marks. False if it could
  /// not: the next start then recovers.
  bool drain();
  /// Drains, stops the actors, closes the store.
  void stop();

  /// Reads redis.users-file again, in the background.
  void reload_users() const;

  /// For the health checks and the statistics.
  void set_disk_failing(bool is_failing);
  /// For the statistics.
  void set_log_losses(const log_losses& x);
  /// The hints and repair marks for writes that other replicas have missed.
  uint64_t undelivered_writes() const;
  /// Whether the node has never met a peer and has acknowledged no write.
  bool is_blank() const;
  /// The hash of the first epoch of a peer that was refused since the last call
  /// because it was founded differently, or 0.
  uint64_t take_stranger_seed();
  /// The configuration that the node was started with, but the newest epoch.
  node_config current_config() const;

  local_supervisor_actor supervisor() const;
  uint64_t run() const;
  /// Handle of the child called `name`, null if there is none. For tests.
  caf::strong_actor_ptr child(const std::string& name) const;

private:
  struct impl;
  explicit node(std::unique_ptr<impl> x);
  std::unique_ptr<impl> impl_;
};

} // namespace covey::runtime
