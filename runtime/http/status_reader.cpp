#include "covey/runtime/http/status_reader.hpp"

#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/logger.hpp>

#include <utility>

namespace covey::runtime {

namespace {

/// The admin actor itself waits 2 s for the engine's figures.
constexpr auto status_timeout = std::chrono::seconds{3};
/// So many readers cost the gateway no more than one.
constexpr auto fresh = std::chrono::milliseconds{100};

} // namespace

void status_reader::connect(caf::actor_system& sys,
                            std::function<gateway_actor()> gateway) {
  std::lock_guard<std::mutex> guard{mutex_};
  sys_ = &sys;
  gateway_ = std::move(gateway);
}

void status_reader::disconnect() {
  std::lock_guard<std::mutex> guard{mutex_};
  sys_ = nullptr;
  gateway_ = nullptr;
}

void status_reader::read(taker take) {
  std::unique_lock<std::mutex> guard{mutex_};
  auto known = clock::now() < last_at_ + fresh ? last_ : nullptr;
  auto gateway = sys_ != nullptr && !known ? gateway_() : gateway_actor{};
  if (known || !gateway) {
    guard.unlock();
    take(known);
    return;
  }
  waiting_.push_back(std::move(take));
  if (waiting_.size() > 1)
    return;
  // A short-lived actor, since the answer comes to one.
  sys_->spawn([this, gateway](caf::event_based_actor* self) {
    self->request(gateway, status_timeout, wire::StatusRequest{})
      .then(
        [this](wire::StatusReply& status) {
          answer(status.code() == 0 ? std::make_shared<const wire::StatusReply>(
                   std::move(status))
                                    : nullptr);
        },
        [this](const caf::error&) {
          answer(nullptr);
        });
  });
  // spawn() leaves a thread-local reference to the system's logger, and the
  // system's destructor waits until it is released. This thread outlives it.
  caf::logger::set_current_actor_system(nullptr);
}

void status_reader::answer(const status_ptr& status) {
  std::vector<taker> takers;
  {
    std::lock_guard<std::mutex> guard{mutex_};
    last_ = status;
    last_at_ = clock::now();
    takers.swap(waiting_);
  }
  for (auto& take : takers)
    take(status);
}

} // namespace covey::runtime
