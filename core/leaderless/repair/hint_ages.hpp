// How old the oldest of some hints may be, without looking at each.

#pragma once

#include <algorithm>
#include <cstdint>

namespace covey::core {

/// Counts rows by when they were stored, in two parts: once the older part is
/// gone, the newer one takes its place. So the age told is never less than that
/// of the oldest row, and falls as rows come and go. Times are milliseconds
/// since 1970; the clock may be set.
struct hint_ages {
  /// No row was stored before.
  uint64_t since_ms = 0;
  /// Rows stored before this count as older.
  uint64_t split_ms = 0;
  uint64_t newest_ms = 0;
  uint64_t older = 0;
  uint64_t newer = 0;

  void add(uint64_t stored_ms) {
    if (older + newer == 0) {
      since_ms = newest_ms = stored_ms;
      split_ms = stored_ms + 1;
    }
    since_ms = std::min(since_ms, stored_ms);
    newest_ms = std::max(newest_ms, stored_ms);
    ++(stored_ms < split_ms ? older : newer);
  }

  /// `stored_ms` is that of the row when it was added.
  void remove(uint64_t stored_ms) {
    auto& part
      = newer == 0 || (stored_ms < split_ms && older > 0) ? older : newer;
    part -= part > 0 ? 1 : 0;
    if (older > 0)
      return;
    since_ms = split_ms;
    split_ms = newest_ms + 1;
    older = newer;
    newer = 0;
  }

  /// No row was stored before; `now_ms` if there is none. Rows of the future
  /// were stored under a wrong clock: they may be as old as any.
  uint64_t oldest_ms(uint64_t now_ms) const {
    if (older + newer == 0)
      return now_ms;
    return newest_ms <= now_ms ? since_ms : 1;
  }
};

} // namespace covey::core
