#include "covey/runtime/startup/waiting_notice.hpp"

#include "covey/runtime/http/operator_port.hpp"
#include "covey/runtime/startup/listening.hpp"

#include <spdlog/spdlog.h>

namespace covey::runtime {

namespace {

constexpr size_t max_logged_reasons = 64;

} // namespace

waiting_notice::waiting_notice(const node_config& config) : config_(config) {}

waiting_notice::~waiting_notice() = default;

bool waiting_notice::open(storage::failure& error) {
  if (config_.http.port == 0 || http_)
    return true;
  std::string why;
  http_ = operator_port::open(config_, worker_latencies{},
                              std::make_shared<loop_monitor>(), why);
  if (!http_)
    error = why_not_listening(config_.http);
  return http_ != nullptr;
}

void waiting_notice::show(const std::string& reason) {
  auto line = "node " + config_.node.name + " " + reason;
  if (http_)
    http_->waits(line);
  if (logged_.size() < max_logged_reasons && logged_.insert(reason).second)
    spdlog::warn("{}", line);
}

} // namespace covey::runtime
