// What has taken the time in the whole cluster, for `covey top` and the
// console.

#pragma once

#include "covey/core/flow/top_table.hpp"
#include "covey/messages/caller_directory.hpp"
#include "covey/messages/survey.hpp"

#include <utility>
#include <vector>

namespace covey {

/// Sets the rows and the window.
void write_top(const core::top_table& x, wire::Top& out);
/// Ignores the groups of later releases.
core::top_table read_top(const wire::Top& x);

/// Adds up the reports of the members. Leaves out the keys and scripts that the
/// caller may not read. The caller must have the role `monitor`, which shows
/// the names of users, clients and tables in the status, too.
wire::Top cluster_top(const cluster_survey& survey, const caller& by);

/// One part of a row's label.
struct top_field {
  /// The JSON field. In capitals, it is the heading of the column.
  const char* name;
  std::string core::top_label::*text;
};

/// The parts that the labels of a group have, the most specific first.
std::vector<top_field> fields_of(core::top_group group);
/// The JSON fields of a row's figures, with their values.
std::vector<std::pair<const char*, uint64_t>>
named_figures(const core::top_figures& x);

} // namespace covey
