#include "covey/core/redis/command_table.hpp"

#include "covey/core/base/check.hpp"
#include "covey/core/redis/arguments.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

command_table::command_table(std::vector<command_spec> specs)
  : rows_(std::move(specs)) {
  std::sort(rows_.begin(), rows_.end(), [](const auto& x, const auto& y) {
    return x.name < y.name;
  });
  for (const auto& row : rows_)
    by_name_.emplace(row.name, &row);
  COVEY_CHECK(by_name_.size() == rows_.size());
}

const command_spec* command_table::find(std::string_view name) const {
  auto i = by_name_.find(lower(name));
  return i != by_name_.end() ? i->second : nullptr;
}

} // namespace covey::core
