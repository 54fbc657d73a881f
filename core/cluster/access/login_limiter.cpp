#include "covey/core/cluster/access/login_limiter.hpp"

#include <algorithm>

namespace covey::core {

bool login_limiter::allows(const std::string& key, uint64_t now_ms) const {
  if (auto i = paid_at_ms_.find(key); i != paid_at_ms_.end())
    return i->second <= now_ms + tolerance_ms_;
  return !is_shared(key) || shared_paid_at_ms_ <= now_ms + tolerance_ms_;
}

void login_limiter::charge(const std::string& key, uint64_t now_ms) {
  auto& paid_at = is_shared(key) ? shared_paid_at_ms_ : paid_at_ms_[key];
  paid_at = std::max(paid_at, now_ms) + interval_ms_;
}

void login_limiter::refund(const std::string& key) {
  auto i = paid_at_ms_.find(key);
  if (i == paid_at_ms_.end() && !is_shared(key))
    return;
  auto& paid_at = i != paid_at_ms_.end() ? i->second : shared_paid_at_ms_;
  paid_at -= std::min(paid_at, interval_ms_);
}

void login_limiter::expire(uint64_t now_ms) {
  for (auto i = paid_at_ms_.begin(); i != paid_at_ms_.end();)
    i = i->second <= now_ms ? paid_at_ms_.erase(i) : std::next(i);
}

} // namespace covey::core
