// Keep-alive messages for systemd's WatchdogSec=; see sd_notify(3).

#pragma once

#include "covey/runtime/loop_monitor.hpp"

#include <future>
#include <memory>
#include <thread>

namespace covey::runtime {

/// Sends keep-alive messages from its own thread, except while the event loop
/// is blocked. Does nothing unless the environment asks this process for them.
class systemd_watchdog {
public:
  explicit systemd_watchdog(std::shared_ptr<loop_monitor> loop);
  ~systemd_watchdog();
  systemd_watchdog(const systemd_watchdog&) = delete;
  systemd_watchdog& operator=(const systemd_watchdog&) = delete;

private:
  std::promise<void> stop_;
  std::thread thread_;
};

} // namespace covey::runtime
