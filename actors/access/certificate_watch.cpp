#include "covey/actors/access/certificate_watch.hpp"

namespace covey {

namespace {

constexpr uint64_t check_period_s = 10;
constexpr uint64_t day_s = 86'400;
constexpr uint64_t warning_days = 30;

void warn_of_expiry(const node_context& node, uint64_t expires_s,
                    uint64_t date_s) {
  constexpr const char* advice
    = "new connections fail without a valid certificate, so replace "
      "security.certificate and security.key, or the CA; no restart is needed";
  if (expires_s <= date_s)
    node.log->error("security: a TLS certificate has expired; {}", advice);
  else
    node.log->warn("security: a TLS certificate expires in {} days and {} "
                   "hours; {}",
                   (expires_s - date_s) / day_s,
                   (expires_s - date_s) % day_s / 3'600, advice);
}

} // namespace

ticked_actor::behavior_type certificate_watch(const expiry_source& expiry,
                                              const node_context_ptr& node) {
  return {[expiry, node, next_check_s = uint64_t{0},
           next_warning_s = uint64_t{0}](tick_atom) mutable {
    auto now_s = node->wall_us() / 1'000'000;
    if (now_s < next_check_s)
      return;
    next_check_s = now_s + check_period_s;
    auto expires_s = expiry();
    node->worker.counters.certificate_expiry_s = expires_s;
    auto date_s = node->date_us() / 1'000'000;
    if (expires_s > date_s + warning_days * day_s || now_s < next_warning_s)
      return;
    next_warning_s = now_s + day_s;
    warn_of_expiry(*node, expires_s, date_s);
  }};
}

} // namespace covey
