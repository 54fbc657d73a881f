// Tells operators and probes why a process does not serve.

#pragma once

#include "covey/runtime/config/config.hpp"
#include "covey/storage/failure.hpp"

#include <memory>
#include <set>
#include <string>

namespace covey::runtime {

class operator_port;

/// Holds the HTTP port, if there is one, in place of the node: /health/live
/// succeeds, and /health/ready fails with the reason.
class waiting_notice {
public:
  explicit waiting_notice(const node_config& config);
  ~waiting_notice();

  /// Opens the HTTP port, unless it is open or disabled.
  bool open(storage::failure& error);
  /// Logs each reason once, as "node NAME `reason`".
  void show(const std::string& reason);

private:
  const node_config& config_;
  std::unique_ptr<operator_port> http_;
  std::set<std::string> logged_;
};

} // namespace covey::runtime
