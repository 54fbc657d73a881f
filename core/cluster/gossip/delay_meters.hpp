// Measures how long a node's work waits for its disk, network and processor.

#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace covey::core {

/// The median of the last five delays, so that a single long one does not
/// count. All times in this file are monotonic milliseconds.
class recent_delays {
public:
  /// An older delay counts as 0, so that an idle resource becomes healthy
  /// again.
  static constexpr uint64_t memory_ms = 30'000;

  void add(uint64_t delay_ms, uint64_t now_ms);
  uint64_t typical_ms(uint64_t now_ms) const;

private:
  struct sample {
    uint64_t delay_ms = 0;
    uint64_t at_ms = 0;
  };

  std::array<sample, 5> samples_{};
  size_t next_ = 0;
};

/// Times one kind of disk job, of which several may run at once.
class job_meter {
public:
  void begin(uint64_t now_ms) {
    running_.push_back(now_ms);
  }
  /// `began_ms` was passed to `begin`.
  void end(uint64_t began_ms, uint64_t now_ms);
  /// The age of the oldest unfinished job; 0 if there is none.
  uint64_t oldest_ms(uint64_t now_ms) const;
  /// That age, or the typical duration of a job if it is longer.
  uint64_t delay_ms(uint64_t now_ms) const;

private:
  /// When each job began. There is at most one for each thread.
  std::vector<uint64_t> running_;
  recent_delays finished_;
  uint64_t sampled_ms_ = 0;
};

/// Measures how late a periodic tick is, in its worst case of each second.
class lateness_meter {
public:
  explicit lateness_meter(uint64_t period_ms) : period_ms_(period_ms) {}

  /// Returns the typical lateness.
  uint64_t tick(uint64_t now_ms);

private:
  uint64_t period_ms_;
  std::optional<uint64_t> ticked_ms_;
  uint64_t second_ends_ms_ = 0;
  uint64_t worst_ms_ = 0;
  recent_delays seconds_;
};

struct peer_round_trip {
  uint64_t ms = 0;
  bool is_in_other_data_centre = false;
};

/// The round trip within which a node reaches a majority of the `voters`,
/// itself included, not counting the distance between data centres. 0 if the
/// connected `peers` are too few.
uint64_t network_delay_ms(const std::vector<peer_round_trip>& peers,
                          size_t voters);

} // namespace covey::core
