// Ctrl-C and its like, for commands that have something to bring to an end.

#pragma once

namespace covey::client {

/// From now on the first SIGINT, SIGTERM and SIGHUP are only noted; a second
/// one ends the process.
void catch_interrupt();
bool was_interrupted();

} // namespace covey::client
