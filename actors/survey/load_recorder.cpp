#include "covey/actors/survey/load_recorder.hpp"

#include "covey/messages/status/cluster_top.hpp"

#include <utility>

namespace covey {

void load_recorder::tick(const node_context& node, uint64_t now_ms) {
  constexpr uint64_t recording_period_ms = 1'000;
  if (now_ms < next_ms_)
    return;
  next_ms_ = now_ms + recording_period_ms;
  window_.add(node.accounts().take_samples(), now_ms);
  auto keys = window_.hot_keys();
  *node.accounts().hot_keys.lock() = std::move(keys);
  core::request_totals sum;
  for (const auto& [user, x] : node.accounts().by_user()) {
    sum.requests += x.requests;
    sum.errors += x.errors;
    sum.execution_ns += x.execution_ns;
    sum.waiting_us += x.waiting_us;
  }
  history_.add(node.date_us() / 1000, sum,
               node.worker.peak(&node_counters::p99_us));
}

void load_recorder::report(const node_context& node, uint64_t now_ms,
                           wire::MemberReport& out) {
  window_.add(node.accounts().take_samples(), now_ms);
  write_top(window_.sum(), *out.mutable_top());
  for (const auto& x : history_.periods()) {
    auto& row = *out.add_history();
    row.set_number(x.number);
    row.set_requests(x.sums.requests);
    row.set_errors(x.sums.errors);
    row.set_execution_us(x.sums.execution_ns / 1000);
    row.set_waiting_us(x.sums.waiting_us);
    row.set_p99_us(x.p99_us);
  }
}

} // namespace covey
