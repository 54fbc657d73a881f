// Tells an event loop whether its work has written to a socket.

#pragma once

namespace covey::network {

/// Set by each write to a socket on this thread, and cleared by the event loop,
/// which then expects a response soon.
inline thread_local bool has_written_to_socket = false;

} // namespace covey::network
