#include "covey/runtime/systemd_watchdog.hpp"

#include "covey/runtime/node_clocks.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <string>
#include <string_view>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace covey::runtime {

namespace {

std::string environment_variable(const char* name) {
  const auto* value = std::getenv(name);
  return value != nullptr ? value : "";
}

/// A failure is not reported: the next message follows within a second.
void send_keep_alive(const std::string& path) {
  constexpr std::string_view message = "WATCHDOG=1";
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  auto size = offsetof(sockaddr_un, sun_path)
              + path.copy(address.sun_path, sizeof(address.sun_path));
  // An abstract socket.
  if (path.front() == '@')
    address.sun_path[0] = '\0';
  auto fd = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd < 0)
    return;
  ::sendto(fd, message.data(), message.size(), MSG_NOSIGNAL,
           reinterpret_cast<const sockaddr*>(&address),
           static_cast<socklen_t>(size));
  ::close(fd);
}

} // namespace

systemd_watchdog::systemd_watchdog(std::shared_ptr<loop_monitor> loop) {
  auto path = environment_variable("NOTIFY_SOCKET");
  auto pid = environment_variable("WATCHDOG_PID");
  auto timeout_us
    = std::strtoll(environment_variable("WATCHDOG_USEC").c_str(), nullptr, 10);
  if (path.empty() || timeout_us <= 0
      || (!pid.empty() && pid != std::to_string(::getpid())))
    return;
  std::chrono::microseconds period{
    std::clamp(timeout_us / 4, 1'000LL, 1'000'000LL)};
  thread_ = std::thread{
    [path, period, loop = std::move(loop), stop = stop_.get_future()] {
      auto was_blocked = false;
      do {
        auto blocked = loop->is_blocked(steady_ms());
        if (!blocked)
          send_keep_alive(path);
        else if (!was_blocked)
          spdlog::error("watchdog: the event loop is blocked; systemd will "
                        "restart the node unless it recovers");
        was_blocked = blocked;
      } while (stop.wait_for(period) == std::future_status::timeout);
    }};
}

systemd_watchdog::~systemd_watchdog() {
  stop_.set_value();
  if (thread_.joinable())
    thread_.join();
}

} // namespace covey::runtime
