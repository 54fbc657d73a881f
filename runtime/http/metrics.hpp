// A node's status in the text format of Prometheus, version 0.0.4.

#pragma once

#include "covey/actors/node/clients/request_accounts.hpp"
#include "covey/actors/node/request_latencies.hpp"
#include "covey/messages/client.pb.h"

#include <string>
#include <string_view>

namespace covey::runtime {

/// All statistics of `status`, each with a help text, and the latencies.
/// Statistics that are not declared come as `covey_statistic`.
std::string metrics_text(const wire::StatusReply& status,
                         const worker_latencies& latencies,
                         const user_totals& users = {});

/// The content of docs/reference/metrics.md.
std::string metrics_reference();

/// `text` as the value of a label, without the quotes.
std::string escape_label(std::string_view text);

} // namespace covey::runtime
