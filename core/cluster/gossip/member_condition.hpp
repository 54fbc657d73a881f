// How quickly a member finishes its work, and what it concludes from that.

#pragma once

#include "covey/core/base/fitness.hpp"

namespace covey::core {

/// DO NOT REORDER: the numbers travel.
enum class sickness : uint8_t { none = 0, disk = 1, network = 2, cpu = 3 };

/// A number of a later release counts as `none`.
inline sickness sickness_of(uint32_t number) {
  return number <= static_cast<uint32_t>(sickness::cpu)
           ? static_cast<sickness>(number)
           : sickness::none;
}

/// Whether clients should use other nodes. With several data centres, the slow
/// network may be the one between them, and the node may still be the best for
/// its local clients.
inline bool repels_clients(sickness x, bool spans_data_centres) {
  return x != sickness::none && (x != sickness::network || !spans_data_centres);
}

/// "disk", "network", "CPU", or nothing.
inline const char* resource_of(sickness x) {
  return x == sickness::disk      ? "disk"
         : x == sickness::network ? "network"
         : x == sickness::cpu     ? "CPU"
                                  : "";
}

/// How long a member's work waits for each resource, in milliseconds.
struct work_delays {
  uint32_t disk_ms = 0;
  uint32_t network_ms = 0;
  uint32_t cpu_ms = 0;
};

/// The verdict that a member has reached about itself.
struct member_verdict {
  sickness sick = sickness::none;
  /// The member is sick, and one of its disk jobs does not end.
  bool is_hung = false;
  bool is_on_probation = false;

  fitness as_leader() const {
    return sick != sickness::none ? fitness::sick
           : is_on_probation      ? fitness::on_probation
                                  : fitness::fit;
  }
};

inline bool operator==(const member_verdict& x, const member_verdict& y) {
  return x.sick == y.sick && x.is_hung == y.is_hung
         && x.is_on_probation == y.is_on_probation;
}

/// What a member gossips about its own work.
struct member_condition {
  /// False if a release before 0.6.0 wrote or relayed the row.
  bool is_known = false;
  /// The highest of the last one to two seconds.
  work_delays delays{};
  member_verdict verdict{};
};

/// Whether peers must hear of the change before the next heartbeat. They judge
/// themselves by the delays, so a long delay that has doubled is news too.
inline bool is_news(const member_condition& before,
                    const member_condition& now) {
  constexpr uint32_t min_news_ms = 100;
  auto has_doubled = [](uint32_t before_ms, uint32_t now_ms) {
    return now_ms >= min_news_ms && now_ms / 2 >= before_ms;
  };
  return !(before.verdict == now.verdict)
         || has_doubled(before.delays.disk_ms, now.delays.disk_ms)
         || has_doubled(before.delays.network_ms, now.delays.network_ms)
         || has_doubled(before.delays.cpu_ms, now.delays.cpu_ms);
}

} // namespace covey::core
