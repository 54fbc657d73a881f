#include "covey/runtime/http/load_json.hpp"

#include "covey/core/base/printable.hpp"
#include "covey/core/flow/load_history.hpp"
#include "covey/messages/status/cluster_top.hpp"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>

namespace covey::runtime {

nlohmann::json top_json(const cluster_survey& survey, const caller& by) {
  auto top = cluster_top(survey, by);
  auto all = read_top(top);
  nlohmann::json result{{"window_s", top.window_s()},
                        {"redacted", top.redacted()}};
  for (size_t i = 0; i < core::top_group_names.size(); ++i) {
    auto group = static_cast<core::top_group>(i);
    auto rows = nlohmann::json::array();
    for (const auto& [label, figures] : all.rows(group)) {
      nlohmann::json row;
      for (const auto& field : fields_of(group))
        row[field.name] = core::escaped_text(label.*field.text);
      for (auto [name, value] : named_figures(figures))
        row[name] = value;
      rows.push_back(std::move(row));
    }
    result[std::string{core::top_group_names[i]}] = std::move(rows);
  }
  return result;
}

nlohmann::json last_hour_json(const cluster_survey& survey) {
  using core::load_history;
  // By then, every member has closed a period and renewed its report.
  constexpr uint64_t settling_ms = 3'000;
  auto date_ms = survey.status.clock_us() / 1'000;
  auto end
    = (date_ms - std::min(date_ms, settling_ms)) / load_history::period_ms;
  std::map<uint64_t, wire::MemberReport::Period> sums;
  for (const auto& [id, report] : survey.reports)
    for (const auto& x : report.history()) {
      if (x.number() >= end || x.number() + load_history::max_periods < end)
        continue;
      auto& sum = sums[x.number()];
      sum.set_requests(sum.requests() + x.requests());
      sum.set_errors(sum.errors() + x.errors());
      sum.set_execution_us(sum.execution_us() + x.execution_us());
      sum.set_waiting_us(sum.waiting_us() + x.waiting_us());
      sum.set_p99_us(std::max(sum.p99_us(), x.p99_us()));
    }
  // A row is an array, because there are hundreds.
  auto rows = nlohmann::json::array();
  for (auto i = sums.empty() ? end : sums.begin()->first; i < end; ++i) {
    const auto& x = sums[i];
    rows.push_back({(i + 1) * load_history::period_ms, x.requests(), x.errors(),
                    x.execution_us(), x.waiting_us(), x.p99_us()});
  }
  return {{"period_ms", load_history::period_ms}, {"rows", std::move(rows)}};
}

} // namespace covey::runtime
