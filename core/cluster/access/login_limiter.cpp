#include "covey/core/cluster/access/login_limiter.hpp"

#include <algorithm>

namespace covey::core {

bool login_limiter::allows(const std::string& key, uint64_t now_ms) const {
  if (auto i = by_key_.find(key); i != by_key_.end())
    return i->second.paid_at_ms <= now_ms + tolerance_ms_;
  return !is_shared(key) || shared_paid_at_ms_ <= now_ms + tolerance_ms_;
}

void login_limiter::charge(const std::string& key, uint64_t now_ms) {
  auto& paid_at = is_shared(key) ? shared_paid_at_ms_ : by_key_[key].paid_at_ms;
  paid_at = std::max(paid_at, now_ms) + interval_ms_;
}

void login_limiter::charge_once(const std::string& key,
                                const std::string& guess, uint64_t now_ms) {
  if (!is_shared(key)) {
    auto& guesses = by_key_[key].guesses;
    auto hash = std::hash<std::string>{}(guess);
    if (std::find(guesses.begin(), guesses.end(), hash) != guesses.end())
      return;
    if (guesses.size() == max_guesses)
      guesses.erase(guesses.begin());
    guesses.push_back(hash);
  }
  charge(key, now_ms);
}

void login_limiter::refund(const std::string& key) {
  auto i = by_key_.find(key);
  if (i == by_key_.end() && !is_shared(key))
    return;
  auto& paid_at
    = i != by_key_.end() ? i->second.paid_at_ms : shared_paid_at_ms_;
  paid_at -= std::min(paid_at, interval_ms_);
}

void login_limiter::refund_once(const std::string& key,
                                const std::string& guess) {
  if (auto i = by_key_.find(key); i != by_key_.end()) {
    auto& guesses = i->second.guesses;
    auto charged = std::find(guesses.begin(), guesses.end(),
                             std::hash<std::string>{}(guess));
    if (charged == guesses.end())
      return;
    guesses.erase(charged);
  }
  refund(key);
}

void login_limiter::expire(uint64_t now_ms) {
  for (auto i = by_key_.begin(); i != by_key_.end();)
    i = i->second.paid_at_ms <= now_ms ? by_key_.erase(i) : std::next(i);
}

} // namespace covey::core
