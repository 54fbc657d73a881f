// The console's view of what takes the time, and of the last hour.

#pragma once

#include "covey/messages/caller_directory.hpp"
#include "covey/messages/survey.hpp"

#include <nlohmann/json_fwd.hpp>

namespace covey::runtime {

/// The fields of `covey top --json`, with the rows that rank highest in any
/// order. Unprintable bytes are escaped.
nlohmann::json top_json(const cluster_survey& survey, const caller& by);

/// The sums over the members for each period, from the first with requests
/// until now. The p99 latency is that of the slowest member.
nlohmann::json last_hour_json(const cluster_survey& survey);

} // namespace covey::runtime
