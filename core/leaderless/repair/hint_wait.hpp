// Since when the oldest hint for a member may have waited.

#pragma once

#include <algorithm>
#include <cstdint>

namespace covey::core {

/// Nobody looks at each hint: it goes by when there were none, and by when
/// those of a time were handed over. So what it tells is never later than the
/// oldest hint, and follows it. Times are of a monotonic clock, and not zero.
class hint_wait {
public:
  /// Whether there are hints now. Those that were there before the first look
  /// are no older than `oldest`; 0: not known yet.
  void look(bool any, uint64_t now, uint64_t oldest) {
    if (!any) {
      since_ = 0;
      saw_none_ = true;
    } else if (since_ == 0) {
      since_ = saw_none_ ? now : oldest;
    }
  }
  /// All that waited at `begun` have gone.
  void handed_over(uint64_t begun) {
    since_ = since_ == 0 ? 0 : std::max(since_, begun);
  }
  /// 0: there are none, or it is not known yet.
  uint64_t since_ms() const {
    return since_;
  }

private:
  uint64_t since_ = 0;
  bool saw_none_ = false;
};

} // namespace covey::core
