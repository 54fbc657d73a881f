// When a replica of a linearizable keyspace may serve a read by itself.

#pragma once

#include "covey/core/cluster/ring/cluster_view.hpp"

namespace covey::core {

/// The value of `keyspace::stale_reads_ms` for "auto": a read may be stale only
/// if it would otherwise wait for another data centre. DO NOT CHANGE: epochs
/// store it.
inline constexpr uint32_t automatic_stale_reads = 1;
inline constexpr uint32_t automatic_staleness_ms = 5000;

/// The bound on the staleness of the keyspace's eventual reads. 0 if all its
/// reads are strong.
inline uint32_t staleness_limit_ms(const cluster_view& view,
                                   const keyspace& ks) {
  if (ks.stale_reads_ms != automatic_stale_reads)
    return ks.stale_reads_ms;
  return view.spans_data_centres() ? automatic_staleness_ms : 0;
}

} // namespace covey::core
