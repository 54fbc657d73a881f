// A warning that is given at most once a minute.

#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <utility>

namespace covey::network {

/// Says a thing once a minute at most: strangers must not fill the log.
class rare_word {
public:
  explicit rare_word(std::function<void(const std::string&)> say)
    : say_(std::move(say)) {
    // nop
  }

  void operator()(const std::string& text) {
    auto now = std::chrono::steady_clock::now();
    if (!say_ || (said_ && now < last_ + std::chrono::minutes{1}))
      return;
    said_ = true;
    last_ = now;
    say_(text);
  }

private:
  std::function<void(const std::string&)> say_;
  bool said_ = false;
  std::chrono::steady_clock::time_point last_;
};

} // namespace covey::network
