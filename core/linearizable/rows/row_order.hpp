// Compares the keys of rows, in the order of std::string_view.

#pragma once

#include "covey/core/base/bytes.hpp"

#include <algorithm>
#include <string>
#include <string_view>

namespace covey::core {

/// Eight bytes as a number that has their order.
[[gnu::always_inline]] inline uint64_t word_at(std::string_view key,
                                               size_t offset) {
  uint64_t result = 0;
  std::memcpy(&result, key.data() + offset, sizeof(result));
  return be64toh(result);
}

/// `x < y`, for keys whose first `equal_bytes` are known to be equal. Row keys
/// are short, so comparing words costs much less than a call of memcmp.
[[gnu::always_inline]] inline bool
is_less_key(std::string_view x, std::string_view y, size_t equal_bytes = 0) {
  constexpr size_t word = sizeof(uint64_t);
  auto common = std::min(x.size(), y.size());
  if (common <= equal_bytes)
    return x.size() < y.size();
  if (common < word)
    return x < y;
  // The last word may overlap the one before it.
  auto last = common - word;
  for (auto i = equal_bytes; i < last; i += word)
    if (word_at(x, i) != word_at(y, i))
      return word_at(x, i) < word_at(y, i);
  return word_at(x, last) != word_at(y, last)
           ? word_at(x, last) < word_at(y, last)
           : x.size() < y.size();
}

/// The first 16 bytes of a key as two numbers, with zeros after its end. They
/// decide most comparisons without a look at the key.
struct leading_words {
  explicit leading_words(std::string_view key) {
    constexpr size_t word = sizeof(uint64_t);
    if (key.size() < word) {
      for (size_t i = 0; i < key.size(); ++i)
        first |= uint64_t{static_cast<uint8_t>(key[i])} << 8 * (word - 1 - i);
      return;
    }
    first = word_at(key, 0);
    if (key.size() >= 2 * word)
      second = word_at(key, word);
    else if (key.size() > word)
      second = word_at(key, key.size() - word) << 8 * (2 * word - key.size());
  }

  uint64_t first = 0;
  uint64_t second = 0;
};

/// A key to look up.
struct row_probe {
  explicit row_probe(std::string_view x) : lead(x), key(x) {}

  std::string_view view() const {
    return key;
  }

  leading_words lead;
  std::string_view key;
};

/// A key in a map. Only `become` may change it.
struct row_name : std::string {
  explicit row_name(const row_probe& x) : std::string(x.key), lead(x.lead) {}

  /// Reuses the memory.
  void become(const row_probe& x) {
    clear();
    byte_writer{*this}.raw(x.key);
    lead = x.lead;
  }
  std::string_view view() const {
    return *this;
  }

  leading_words lead;
};

/// For `row_name` and `row_probe`.
struct row_order {
  using is_transparent = void;

  template <class X, class Y>
  [[gnu::always_inline]] bool operator()(const X& x, const Y& y) const {
    if (x.lead.first != y.lead.first)
      return x.lead.first < y.lead.first;
    if (x.lead.second != y.lead.second)
      return x.lead.second < y.lead.second;
    return is_less_key(x.view(), y.view(), sizeof(leading_words));
  }
};

} // namespace covey::core
