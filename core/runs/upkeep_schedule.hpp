// When a store is scrubbed and erased, and how fast it is scrubbed. Times are
// in seconds, and an interval of 0 means never.

#pragma once

#include <cstdint>

namespace covey::core::runs {

/// Bytes per second at which a pass over `bytes` ends well within the interval.
uint64_t scrub_rate(uint64_t bytes, uint64_t interval_s);

/// Whether a pass must begin now, so that it ends one interval after the last
/// one, which ended `age_s` ago.
bool is_scrub_due(uint64_t age_s, uint64_t bytes, uint64_t interval_s);

/// Whether an erasure must begin now, so that it has at least an eighth of the
/// interval for its work. The last one began `age_s` ago. `salt` differs
/// between nodes, so that the replicas do not all rewrite their data at the
/// same time.
bool is_erasure_due(uint64_t age_s, uint64_t interval_s, uint64_t salt);

} // namespace covey::core::runs
