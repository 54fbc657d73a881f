#include "covey/core/redis/command_table.hpp"

#include "covey/core/base/any_case.hpp"
#include "covey/core/base/check.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

namespace {

/// The last bytes of a name in lower case, as many as fit, and its length.
uint64_t word_of_name(std::string_view name) {
  uint64_t result = 0;
  for (auto c : name)
    result = result << 8 | lower_case_bytes[static_cast<uint8_t>(c)];
  return result << 8 | std::min<size_t>(name.size(), UINT8_MAX);
}

size_t first_probe(uint64_t word) {
  return (word * 0x9e3779b97f4a7c15) >> 40;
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
  mask_ = size - 1;
  for (const auto& row : rows_) {
    COVEY_CHECK(find(row.name) == nullptr);
    auto word = word_of_name(row.name);
    auto i = first_probe(word);
    while (by_name_[i & mask_].row != nullptr)
      ++i;
    by_name_[i & mask_] = {word, &row};
  }
}

const command_spec* command_table::find(std::string_view name) const {
  auto word = word_of_name(name);
  for (auto i = first_probe(word);; ++i) {
    const auto& x = by_name_[i & mask_];
    if (x.row == nullptr
        || (x.word == word
            && (name.size() < sizeof(word)
                || equals_in_any_case(x.row->name, name))))
      return x.row;
  }
}

} // namespace covey::core
