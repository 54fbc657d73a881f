#include "covey/core/redis/command_table.hpp"

#include "covey/core/base/any_case.hpp"
#include "covey/core/base/check.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

namespace {

/// The same for upper and lower case.
size_t hash_of_name(std::string_view name) {
  size_t result = 0;
  for (auto c : name)
    result = result * 33 + static_cast<uint8_t>(c | 0x20);
  return result;
}

} // namespace

command_table::command_table(std::vector<command_spec> specs)
  : rows_(std::move(specs)) {
  std::sort(rows_.begin(), rows_.end(), [](const auto& x, const auto& y) {
    return x.name < y.name;
  });
  size_t size = 1;
  while (size < 4 * rows_.size())
    size *= 2;
  by_name_.resize(size);
  for (const auto& row : rows_) {
    COVEY_CHECK(find(row.name) == nullptr);
    auto i = hash_of_name(row.name);
    while (by_name_[i & (size - 1)] != nullptr)
      ++i;
    by_name_[i & (size - 1)] = &row;
  }
}

const command_spec* command_table::find(std::string_view name) const {
  auto mask = by_name_.size() - 1;
  for (auto i = hash_of_name(name);; ++i)
    if (const auto* row = by_name_[i & mask];
        row == nullptr || equals_in_any_case(row->name, name))
      return row;
}

} // namespace covey::core
