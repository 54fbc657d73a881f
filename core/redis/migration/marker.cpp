#include "covey/core/redis/migration/marker.hpp"

#include "covey/core/base/text.hpp"

#include <algorithm>

namespace covey::core::migration {

namespace {

constexpr const char* marker_format = "import-1";

} // namespace

std::string encode_marker(const import_marker& x) {
  auto result
    = x.owner + ' ' + marker_format + ' ' + x.mapping + ' ' + x.replication_id;
  for (auto number : {x.sequence, static_cast<uint64_t>(x.phase),
                      x.resume.offset, x.resume.database, x.applied, x.losses})
    result += ' ' + std::to_string(number);
  return result;
}

std::optional<import_marker> decode_marker(std::string_view text) {
  std::vector<std::string> words;
  if (!split_line(text, words) || words.size() != 10
      || words[1] != marker_format)
    return std::nullopt;
  std::vector<uint64_t> numbers;
  for (size_t i = 4; i < words.size(); ++i) {
    auto number = to_integer(words[i]).value_or(-1);
    if (number < 0)
      return std::nullopt;
    numbers.push_back(static_cast<uint64_t>(number));
  }
  if (numbers[1] > static_cast<uint64_t>(import_phase::finishing))
    return std::nullopt;
  return import_marker{words[0],   numbers[0],
                       words[2],   static_cast<import_phase>(numbers[1]),
                       words[3],   {numbers[2], numbers[3]},
                       numbers[4], numbers[5]};
}

std::optional<import_marker>
combine_markers(const std::vector<import_marker>& all) {
  if (all.empty())
    return std::nullopt;
  auto result = *std::max_element(all.begin(), all.end(),
                                  [](const auto& x, const auto& y) {
                                    return x.sequence < y.sequence;
                                  });
  // A change of phase reaches the keyspaces one by one.
  for (auto phase : {import_phase::copying, import_phase::finishing})
    for (const auto& x : all)
      if (x.phase == phase)
        result.phase = phase;
  return result;
}

} // namespace covey::core::migration
