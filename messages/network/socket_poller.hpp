// One thread that waits for sockets outside the event loops.

#pragma once

#include <chrono>
#include <cstdint>
#include <functional>

namespace covey::network {

enum class socket_event : uint8_t { readable, writable };

/// Calls `done` once, on the process's poller thread: with true when the socket
/// is ready or has failed, or with false after `timeout`. `done` must not
/// block, and the socket must stay open until then. The first call starts the
/// thread.
void await_socket(int socket, socket_event event,
                  std::chrono::milliseconds timeout,
                  std::function<void(bool)> done);

} // namespace covey::network
