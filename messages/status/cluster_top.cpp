#include "covey/messages/status/cluster_top.hpp"

#include "covey/core/flow/top_window.hpp"

#include <cmath>

namespace covey {

namespace {

using core::top_group;
using core::top_label;

template <class F>
void for_each_top_row(const wire::Top& x, F f) {
  for (const auto& row : x.rows())
    if (row.group() < core::top_group_names.size())
      f(static_cast<top_group>(row.group()),
        top_label{row.name(), row.protocol(), row.keyspace(), row.table(),
                  row.user(), row.address()},
        core::top_figures{row.requests(), row.errors(), row.execution_us(),
                          row.waiting_us()});
}

bool may_see_row(const caller& by, top_group group, const top_label& x) {
  using core::keyspace_right;
  if ((group != top_group::keys && group != top_group::scripts)
      || by.may.has(keyspace_right::read, x.keyspace))
    return true;
  const auto* user
    = by.may.is_known() ? by.policy->find(by.who.name()) : nullptr;
  return user != nullptr && !x.table.empty()
         && user->right_on(x.keyspace, x.table) >= keyspace_right::read;
}

} // namespace

void write_top(const core::top_table& x, wire::Top& out) {
  out.set_window_s(core::top_window::seconds);
  for (uint32_t i = 0; i < core::top_group_names.size(); ++i)
    for (const auto& [label, figures] : x.rows(static_cast<top_group>(i))) {
      auto& row = *out.add_rows();
      row.set_group(i);
      row.set_name(label.name);
      row.set_protocol(label.protocol);
      row.set_keyspace(label.keyspace);
      row.set_table(label.table);
      row.set_user(label.user);
      row.set_address(label.address);
      row.set_requests(figures.requests);
      row.set_errors(figures.errors);
      row.set_execution_us(figures.execution_us);
      row.set_waiting_us(figures.waiting_us);
    }
}

core::top_table read_top(const wire::Top& x) {
  core::top_table result;
  for_each_top_row(x, [&](auto group, const auto& label, const auto& figures) {
    result.add(group, label, figures);
  });
  return result;
}

wire::Top cluster_top(const cluster_survey& survey, const caller& by) {
  wire::Top result;
  core::top_table sum;
  auto add = [&](auto group, const auto& label, const auto& figures) {
    if (may_see_row(by, group, label))
      sum.add(group, label, figures);
    else
      result.set_redacted(true);
  };
  for (const auto& m : survey.status.members()) {
    auto report = survey.reports.find(m.id());
    if (report == survey.reports.end())
      result.add_silent_members(m.name());
    else
      for_each_top_row(report->second.top(), add);
  }
  sum.trim(core::top_window::max_ranked_rows);
  write_top(sum, result);
  return result;
}

std::vector<top_field> fields_of(top_group group) {
  const top_field protocol{"protocol", &top_label::protocol};
  const top_field keyspace{"keyspace", &top_label::keyspace};
  const top_field table{"table", &top_label::table};
  switch (group) {
    case top_group::users:
      return {{"user", &top_label::name}};
    case top_group::clients:
      return {{"client", &top_label::address},
              {"name", &top_label::name},
              {"user", &top_label::user},
              protocol};
    case top_group::commands:
      return {{"command", &top_label::name}, protocol};
    case top_group::scripts:
      return {{"sha", &top_label::name}, keyspace};
    case top_group::tables:
      return {table, keyspace};
    case top_group::keys:
      return {{"key", &top_label::name}, table, keyspace};
  }
  return {};
}

std::vector<std::pair<const char*, uint64_t>>
named_figures(const core::top_figures& x) {
  auto whole = [](double estimate) {
    return static_cast<uint64_t>(std::llround(estimate));
  };
  return {{"requests", whole(x.requests)},
          {"errors", whole(x.errors)},
          {"execution_us", whole(x.execution_us)},
          {"waiting_us", whole(x.waiting_us)}};
}

} // namespace covey
