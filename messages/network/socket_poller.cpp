#include "covey/messages/network/socket_poller.hpp"

#include "covey/core/base/check.hpp"

#include <algorithm>
#include <iterator>
#include <mutex>
#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <thread>
#include <utility>
#include <vector>

namespace covey::network {

namespace {

class socket_poller {
public:
  using clock = std::chrono::steady_clock;

  struct waiter {
    pollfd socket;
    clock::time_point deadline;
    std::function<void(bool)> done;
  };

  /// Never destroyed, so that threads may use it while the process exits.
  static socket_poller& instance() {
    static auto* result = new socket_poller;
    return *result;
  }

  void add(waiter x) {
    {
      std::lock_guard<std::mutex> lock{mutex_};
      added_.push_back(std::move(x));
    }
    ::eventfd_write(wake_, 1);
  }

private:
  socket_poller() : wake_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
    COVEY_CHECK(wake_ >= 0);
    std::thread{[this] {
      ::pthread_setname_np(::pthread_self(), "covey.connect");
      for (;;)
        poll_once();
    }}.detach();
  }

  void poll_once() {
    {
      std::lock_guard<std::mutex> lock{mutex_};
      std::move(added_.begin(), added_.end(), std::back_inserter(waiting_));
      added_.clear();
    }
    std::vector<pollfd> sockets;
    sockets.reserve(waiting_.size() + 1);
    auto now = clock::now();
    auto until = now + std::chrono::hours{1};
    for (const auto& x : waiting_) {
      sockets.push_back(x.socket);
      until = std::min(until, std::max(x.deadline, now));
    }
    sockets.push_back({wake_, POLLIN, 0});
    auto timeout = std::chrono::ceil<std::chrono::milliseconds>(until - now);
    ::poll(sockets.data(), sockets.size(), static_cast<int>(timeout.count()));
    eventfd_t ignored = 0;
    if (sockets.back().revents != 0)
      ::eventfd_read(wake_, &ignored);
    now = clock::now();
    auto polled = std::exchange(waiting_, {});
    for (size_t i = 0; i < polled.size(); ++i)
      if (sockets[i].revents != 0 || polled[i].deadline <= now)
        polled[i].done(sockets[i].revents != 0);
      else
        waiting_.push_back(std::move(polled[i]));
  }

  int wake_;
  std::mutex mutex_;
  std::vector<waiter> added_;
  /// Only for the poller's thread.
  std::vector<waiter> waiting_;
};

} // namespace

void await_socket(int socket, socket_event event,
                  std::chrono::milliseconds timeout,
                  std::function<void(bool)> done) {
  short mask = event == socket_event::readable ? POLLIN : POLLOUT;
  socket_poller::instance().add({{socket, mask, 0},
                                 socket_poller::clock::now() + timeout,
                                 std::move(done)});
}

} // namespace covey::network
