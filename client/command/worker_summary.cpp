#include "covey/client/command/worker_summary.hpp"

#include "covey/core/cluster/scaling/scaling_advice.hpp"

namespace covey::client {

worker_summary::worker_summary(const wire::StatusReply& status) {
  // The node lists the workers in order.
  for (const auto& x : status.statistics())
    if (x.name().rfind("workers.utilisation.", 0) == 0)
      utilisation.push_back(static_cast<double>(x.value()) / 1000);
    else if (x.name() == "workers.shards")
      shards = x.value();
}

std::string worker_summary::utilisation_text() const {
  std::string result;
  for (auto share : utilisation)
    result += (result.empty() ? "" : ", ") + core::percent(share);
  return result;
}

} // namespace covey::client
