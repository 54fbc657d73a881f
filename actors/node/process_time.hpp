// What a process uses of the processors, and what it may use.

#pragma once

#include <cstdint>

namespace covey {

struct process_time {
  uint64_t used_us = 0;
  /// Processors that it may keep busy.
  double cores = 1;
  /// CPU time of the event loop's thread, which handles all requests.
  uint64_t loop_used_us = 0;
  /// The part of it spent polling without finding work.
  uint64_t loop_polled_us = 0;
  /// Time for which that thread was runnable but had no processor.
  uint64_t loop_queued_us = 0;
};

} // namespace covey
