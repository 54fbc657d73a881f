#include "covey/actors/access/certificate_watch.hpp"

namespace covey {

namespace {

constexpr uint64_t check_period_s = 2;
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

void warn_of_mismatch(const node_context& node, const std::string& host) {
  node.log->warn("security: the certificate is not valid for {0}, the address "
                 "that this node gives to clients, so those that verify names "
                 "cannot connect; run 'covey certs DIR --renew {1} --host "
                 "{1}={0}' and copy the new files here",
                 host, node.me().name);
}

/// Whether to warn of a problem now: at once, and then daily while it lasts.
bool is_warning_due(bool has_problem, uint64_t now_s, uint64_t& next_s) {
  if (has_problem && now_s < next_s)
    return false;
  next_s = has_problem ? now_s + day_s : 0;
  return has_problem;
}

} // namespace

ticked_actor::behavior_type certificate_watch(const certificate_source& source,
                                              const node_context_ptr& node) {
  return {[source, node, next_check_s = uint64_t{0},
           next_expiry_s = uint64_t{0},
           next_mismatch_s = uint64_t{0}](tick_atom) mutable {
    auto now_s = node->wall_us() / 1'000'000;
    if (now_s < next_check_s)
      return;
    next_check_s = now_s + check_period_s;
    auto state = source();
    auto is_unmatched = !state.unmatched_host.empty();
    auto date_s = node->date_us() / 1'000'000;
    if (is_warning_due(state.expiry_s <= date_s + warning_days * day_s, now_s,
                       next_expiry_s))
      warn_of_expiry(*node, state.expiry_s, date_s);
    if (is_warning_due(is_unmatched, now_s, next_mismatch_s))
      warn_of_mismatch(*node, state.unmatched_host);
    node->worker.counters.certificate_expiry_s = state.expiry_s;
    node->worker.counters.certificate_mismatch = is_unmatched ? 1 : 0;
  }};
}

} // namespace covey
