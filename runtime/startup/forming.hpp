// The first start of a node that has both cluster.members and cluster.join.

#pragma once

#include "covey/runtime/startup/settling.hpp"
#include "covey/storage/member_file.hpp"

namespace covey::runtime {

/// Waits until the ports can be opened: the node's own name may reach DNS only
/// after the process has started. `serve` once they can.
next_step await_ports(const node_config& config, const interruptible_wait& wait,
                      storage::failure& error);

/// Founds the cluster, joins it or replaces a lost member of this name, as
/// core::founding decides. Waits for as long as none of these is possible.
/// `mark` is on disk, and its id is not a member's yet.
next_step found_or_join(const node_config& config, storage::member_mark mark,
                        const interruptible_wait& wait,
                        storage::failure& error);

} // namespace covey::runtime
