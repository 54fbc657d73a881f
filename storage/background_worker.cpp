#include "covey/storage/background_worker.hpp"

#include <chrono>
#include <pthread.h>
#include <utility>

namespace covey::storage {

void background_worker::start(const char* name, std::function<bool()> step) {
  thread_ = std::thread{[this, name, work = std::move(step)] {
    ::pthread_setname_np(::pthread_self(), name);
    while (!stopping_) {
      if (work())
        continue;
      std::unique_lock<std::mutex> lock{mutex_};
      wakeup_.wait_for(lock, std::chrono::seconds{1}, [this] {
        return std::exchange(woken_, false);
      });
    }
  }};
}

void background_worker::wake() {
  std::lock_guard<std::mutex> lock{mutex_};
  woken_ = true;
  wakeup_.notify_one();
}

void background_worker::stop() {
  stopping_ = true;
  wake();
  if (thread_.joinable())
    thread_.join();
}

} // namespace covey::storage
