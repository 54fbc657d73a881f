// The status of one node, as JSON.

#pragma once

#include "covey/actors/node/request_latencies.hpp"
#include "covey/messages/client.pb.h"
#include "covey/runtime/http/history.hpp"

#include <nlohmann/json_fwd.hpp>
#include <string>

namespace covey::runtime {

nlohmann::json member_json(const wire::MemberStatus& m);
nlohmann::json change_json(const wire::MemberChange& x);
/// With the usage and the quota of each.
nlohmann::json keyspaces_json(const wire::StatusReply& status);

/// The response for /status.json.
std::string status_json(const wire::StatusReply& status,
                        const worker_latencies& latencies,
                        const history& minutes);

} // namespace covey::runtime
