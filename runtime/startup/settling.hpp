// Who a process is, settled before its node starts: a member that the
// configuration lists, one that joins, or one that comes back without its data.

#pragma once

#include "covey/runtime/config/config.hpp"
#include "covey/storage/failure.hpp"

#include <chrono>
#include <functional>
#include <string>

namespace covey::runtime {

/// What a process does next.
enum class next_step : uint8_t {
  /// Start the node with the configuration as it is now.
  serve,
  /// Start anew: the data directory says more than before.
  restart,
  /// End: it was told to.
  stop,
  /// End, and print the error.
  fail,
};

/// Waits for so long; false if the process is told to stop.
using interruptible_wait = std::function<bool(std::chrono::milliseconds)>;

/// Checks the files for TLS, and completes `config` by what the data directory
/// knows. At the first start it asks the other nodes: to be a member, if
/// `config` joins; else whether they have met this node before, which means
/// that its data is lost. A directory that is known to lack data is moved
/// aside, if the others are enough to take the node in anew. Every step is on
/// disk before the next, so that it can be killed.
next_step settle(node_config& config, const interruptible_wait& wait,
                 storage::failure& error);

/// Whether a member that has lost its data can come back as a new one, once the
/// others agree: they must be a majority without it.
bool can_come_back(const node_config& config);

/// Whether a node that has lost data goes on without answering reads, until an
/// operator acts: of two members. One that was thought to be alone is not.
bool serves_without_data(const node_config& config);

/// Whether `config` joins, and its member file could not be read.
bool knows_no_members(const node_config& config);

/// Moves the data directory of the settled `config` aside, and leaves there
/// what makes the process ask to be a new member when it is started anew.
bool come_back(const node_config& config, const std::string& why,
               storage::failure& error);

/// Replaces the data directory of a stopped node for which `node::is_blank`
/// holds with one that starts from `config.other_first_epoch`.
bool start_from_other_first_epoch(const node_config& config,
                                  storage::failure& error);

/// Like `come_back`, for a node that was removed before this process started.
bool rejoin_after_removal(const node_config& config, storage::failure& error);

/// Serves only the probes, until the process is told to stop. If the process
/// exited, a container runtime would restart it, and it would join again.
void idle_after_removal(const node_config& config,
                        const interruptible_wait& wait);

} // namespace covey::runtime
