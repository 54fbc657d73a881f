#include "covey/runtime/http/login_checker.hpp"

#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/logger.hpp>

#include <chrono>
#include <utility>

namespace covey::runtime {

namespace {

/// Less than the time for which the server keeps a connection open.
constexpr auto http_login_timeout = std::chrono::seconds{8};

} // namespace

void login_checker::connect(
  caf::actor_system& sys, std::function<authenticator_actor()> authenticator) {
  std::lock_guard<std::mutex> guard{mutex_};
  sys_ = &sys;
  authenticator_ = std::move(authenticator);
}

void login_checker::disconnect() {
  std::lock_guard<std::mutex> guard{mutex_};
  sys_ = nullptr;
  authenticator_ = nullptr;
}

void login_checker::check(login_attempt x, const handler& done) {
  std::unique_lock<std::mutex> guard{mutex_};
  auto to = sys_ != nullptr ? authenticator_() : authenticator_actor{};
  if (!to) {
    guard.unlock();
    return done({core::login_outcome::busy, {}});
  }
  sys_->spawn([to, attempt = std::move(x), done](caf::event_based_actor* self) {
    self->request(to, http_login_timeout, attempt)
      .then(
        [done](const core::login_result& result) {
          done(result);
        },
        [done](const caf::error&) {
          done({core::login_outcome::busy, {}});
        });
  });
  // See status_reader::read.
  caf::logger::set_current_actor_system(nullptr);
}

} // namespace covey::runtime
