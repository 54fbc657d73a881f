// Waits for the split of a partition, and shows its progress.

#pragma once

#include "covey/client.hpp"
#include "covey/client/command/options.hpp"

namespace covey::client {

/// `begun` is the reply to the request that began the split. Returns the exit
/// code.
int wait_for_split(const options& opts, client& kv,
                   const wire::KeyspaceReply& begun);

} // namespace covey::client
