// Which replicas can receive a put later without delaying its response.

#pragma once

#include "covey/core/requests/consistency.hpp"

#include <array>
#include <cstdint>

namespace covey::core {

/// Mean time until a put is durable, by place; 0 if unknown.
using write_latencies = std::array<uint64_t, home_order::capacity>;

/// The replicas that `need` can do without if it uses the first ones in
/// `order`. Empty if one of those is clearly slower than a replica that would
/// be left out, or slower than `max_latency_us`: then the fastest should
/// decide. Also empty for levels below a quorum, where the other copies are
/// urgent.
home_set deferrable_replicas(const requirement& need, const home_order& order,
                             const write_latencies& latency_us,
                             uint64_t max_latency_us);

} // namespace covey::core
