#include "covey/core/redis/common_subsequence.hpp"

#include <array>
#include <cstdint>

namespace covey::core {

namespace {

/// Row i has a 0 at bit j if the first i bytes of `first` have a longer common
/// subsequence with j + 1 bytes of `second` than with j.
class subsequence_table {
public:
  subsequence_table(std::string_view first, std::string_view second)
    : words_((second.size() + 63) / 64),
      rows_((first.size() + 1) * words_, UINT64_MAX) {
    // For each byte of `first`, the positions at which `second` has it.
    std::array<std::vector<uint64_t>, 256> positions;
    for (auto c : first)
      positions[static_cast<uint8_t>(c)].resize(words_);
    for (size_t j = 0; j < second.size(); ++j)
      if (auto& x = positions[static_cast<uint8_t>(second[j])]; !x.empty())
        x[j / 64] |= uint64_t{1} << (j % 64);
    for (size_t i = 0; i < first.size(); ++i) {
      const auto& matches = positions[static_cast<uint8_t>(first[i])];
      auto carry = false;
      for (size_t w = 0; w < words_; ++w) {
        auto above = rows_[i * words_ + w];
        auto sum = above + (above & matches[w]) + (carry ? 1 : 0);
        carry = sum < above || (carry && sum == above);
        rows_[(i + 1) * words_ + w] = sum | (above & ~matches[w]);
      }
    }
  }

  bool grows_at(size_t i, size_t j) const {
    return (rows_[i * words_ + j / 64] >> (j % 64) & 1) == 0;
  }

private:
  size_t words_;
  std::vector<uint64_t> rows_;
};

} // namespace

std::optional<std::vector<common_run>>
longest_common_subsequence(std::string_view first, std::string_view second) {
  constexpr size_t max_pairs = size_t{1} << 27;
  if (first.size() + 1 > max_pairs / (second.size() + 1))
    return std::nullopt;
  subsequence_table table{first, second};
  std::vector<common_run> result;
  for (auto i = first.size(), j = second.size(); i > 0 && j > 0;) {
    if (first[i - 1] != second[j - 1]) {
      --(table.grows_at(i, j - 1) ? i : j);
      continue;
    }
    if (result.empty() || result.back().in_first != i
        || result.back().in_second != j)
      result.emplace_back();
    result.back() = {--i, --j, result.back().length + 1};
  }
  return result;
}

} // namespace covey::core
