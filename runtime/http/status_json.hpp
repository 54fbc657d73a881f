// What the status page shows, as JSON.

#pragma once

#include "covey/actors/requests/request_latencies.hpp"
#include "covey/messages/client.pb.h"
#include "covey/runtime/http/history.hpp"

#include <string>

namespace covey::runtime {

/// For `status_page` of the same version: not for programs of others.
std::string status_json(const wire::StatusReply& status,
                        const worker_latencies& latencies,
                        const history& minutes);

} // namespace covey::runtime
