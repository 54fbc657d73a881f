// When a replica of a linearizable keyspace may serve a read by itself.

#pragma once

#include "covey/core/cluster/ring/cluster_view.hpp"

namespace covey::core {

// The values of `keyspace::stale_reads_ms` that are no limit. With 0, the
// option is not set, and all reads are strong.
/// "auto": a read may be stale only if it would otherwise wait for another data
/// centre.
inline constexpr uint32_t automatic_stale_reads = 1;
/// "off": as 0, but a new keyspace keeps this value.
inline constexpr uint32_t no_stale_reads = 2;

inline constexpr uint32_t automatic_staleness_ms = 5000;
inline constexpr uint32_t min_staleness_ms = 1000;
inline constexpr uint32_t max_staleness_ms = 3'600'000;

/// "", "off", "auto", "5s" or "1500ms". DO NOT CHANGE: epochs store this text.
std::string stale_reads_text(uint32_t stale_reads_ms);
/// Also takes the units m and h. Nothing if the time is out of range.
std::optional<uint32_t> parse_stale_reads(std::string_view text);

/// The highest `staleness_limit_ms` that the keyspace has in any cluster.
inline uint32_t worst_staleness_ms(const keyspace& ks) {
  if (ks.stale_reads_ms == automatic_stale_reads)
    return automatic_staleness_ms;
  return ks.stale_reads_ms == no_stale_reads ? 0 : ks.stale_reads_ms;
}

/// The bound on the staleness of the keyspace's eventual reads. 0 if all its
/// reads are strong.
inline uint32_t staleness_limit_ms(const cluster_view& view,
                                   const keyspace& ks) {
  return ks.stale_reads_ms != automatic_stale_reads || view.spans_data_centres()
           ? worst_staleness_ms(ks)
           : 0;
}

} // namespace covey::core
