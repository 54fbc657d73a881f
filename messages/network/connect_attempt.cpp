#include "covey/messages/network/connect_attempt.hpp"

#include "covey/messages/network/socket.hpp"
#include "covey/messages/network/socket_poller.hpp"

#include <caf/actor.hpp>
#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

#include <cerrno>
#include <deque>
#include <functional>
#include <mutex>
#include <netdb.h>
#include <pthread.h>
#include <sys/socket.h>
#include <thread>
#include <utility>

namespace covey::network {

namespace {

/// Runs blocking name lookups. Its threads exist only while there is work.
class resolver_pool {
public:
  static resolver_pool& instance() {
    static auto* result = new resolver_pool;
    return *result;
  }

  void run(std::function<void()> job) {
    std::lock_guard<std::mutex> lock{mutex_};
    jobs_.push_back(std::move(job));
    if (threads_ == max_threads)
      return;
    ++threads_;
    std::thread{[this] {
      ::pthread_setname_np(::pthread_self(), "covey.resolve");
      while (auto next = take())
        next();
    }}.detach();
  }

private:
  static constexpr size_t max_threads = 4;

  /// If there is no job, the calling thread must exit.
  std::function<void()> take() {
    std::lock_guard<std::mutex> lock{mutex_};
    if (jobs_.empty()) {
      --threads_;
      return {};
    }
    auto result = std::move(jobs_.front());
    jobs_.pop_front();
    return result;
  }

  std::mutex mutex_;
  std::deque<std::function<void()>> jobs_;
  size_t threads_ = 0;
};

/// Only one thread at a time advances an attempt, but any may cancel it.
class running_attempt : public std::enable_shared_from_this<running_attempt> {
public:
  running_attempt(connect_request request, caf::actor_addr requester)
    : request_(std::move(request)), requester_(std::move(requester)) {}

  void start() {
    if (look_up_host(AI_NUMERICHOST) == 0)
      return try_next();
    resolver_pool::instance().run([self = shared_from_this()] {
      self->resolve_name();
    });
  }

  void cancel() {
    std::lock_guard<std::recursive_mutex> lock{mutex_};
    requester_ = nullptr;
  }

private:
  bool is_cancelled() {
    std::lock_guard<std::recursive_mutex> lock{mutex_};
    return !requester_;
  }

  int look_up_host(int flags) {
    auto failure = 0;
    addresses_ = look_up(request_.host, request_.port, failure, flags);
    next_ = addresses_.get();
    return failure;
  }

  void resolve_name() {
    if (is_cancelled())
      return;
    if (auto failure = look_up_host(0); failure != 0)
      return finish({request_.id, nullptr, lookup_error_text(failure), false});
    try_next();
  }

  void try_next() {
    while (next_ != nullptr && !is_cancelled()) {
      const auto& address = *std::exchange(next_, next_->ai_next);
      auto fd = ::socket(address.ai_family,
                         SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
      if (fd < 0) {
        note_failure(errno);
        continue;
      }
      auto socket = std::make_shared<caf::detail::socket_guard>(fd);
      if (::connect(fd, address.ai_addr, address.ai_addrlen) != 0
          && errno != EINPROGRESS) {
        note_failure(errno);
        continue;
      }
      return await_socket(fd, socket_event::writable, request_.timeout,
                          [self = shared_from_this(), socket, fd](bool ready) {
                            self->on_connected(socket, fd, ready);
                          });
    }
    finish({request_.id, nullptr, error_text(last_error_), only_refusals_});
  }

  void on_connected(std::shared_ptr<caf::detail::socket_guard> socket, int fd,
                    bool ready) {
    auto failure = ETIMEDOUT;
    socklen_t size = sizeof(failure);
    if (ready)
      ::getsockopt(fd, SOL_SOCKET, SO_ERROR, &failure, &size);
    if (failure == 0)
      return finish({request_.id, std::move(socket), {}, false});
    note_failure(failure);
    try_next();
  }

  void note_failure(int code) {
    last_error_ = code;
    only_refusals_ = only_refusals_ && code == ECONNREFUSED;
  }

  void finish(connect_result result) {
    // Held while sending, because the actor system may end after `cancel`.
    // Releasing the handle can end the requester, which then calls `cancel`.
    std::lock_guard<std::recursive_mutex> lock{mutex_};
    if (auto to = caf::actor_cast<caf::actor>(std::exchange(requester_, {})))
      caf::anon_send(to, std::move(result));
  }

  connect_request request_;
  std::recursive_mutex mutex_;
  caf::actor_addr requester_;
  address_list addresses_{nullptr, ::freeaddrinfo};
  const addrinfo* next_ = nullptr;
  int last_error_ = ECANCELED;
  bool only_refusals_ = true;
};

} // namespace

connect_attempt start_connect(connect_request request,
                              caf::actor_addr requester) {
  auto attempt = std::make_shared<running_attempt>(std::move(request),
                                                   std::move(requester));
  attempt->start();
  return {attempt.get(), [attempt](void*) {
            attempt->cancel();
          }};
}

} // namespace covey::network
