// Tells whether a set of keys includes all keys of a segment.

#pragma once

#include "covey/core/base/bytes.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core::runs {

/// The exclusive or of the `hash64` of a set's keys, in 64 groups. Part of the
/// stored format (docs/internals/format/runs.md).
class key_digest {
public:
  /// Adds a key that the set lacks, or removes one that it has.
  void toggle(uint64_t key_hash) {
    groups_[key_hash % group_count] ^= key_hash;
  }

  /// True only if these distinct keys include the whole set. Also false if a
  /// group has more than two keys that are not in the set.
  bool is_covered_by(const std::vector<uint64_t>& key_hashes) const {
    auto surplus = *this;
    std::array<std::vector<uint64_t>, group_count> given;
    for (auto hash : key_hashes) {
      surplus.toggle(hash);
      given[hash % group_count].push_back(hash);
    }
    for (size_t i = 0; i < group_count; ++i)
      if (!is_from_two_at_most(surplus.groups_[i], std::move(given[i])))
        return false;
    return true;
  }

  std::string encode() const {
    std::string result;
    byte_writer out{result};
    for (auto group : groups_)
      out.u64(group);
    return result;
  }

  static std::optional<key_digest> decode(std::string_view bytes) {
    byte_reader in{bytes};
    key_digest result;
    for (auto& group : result.groups_)
      group = in.u64();
    return in.done() ? std::optional{result} : std::nullopt;
  }

private:
  static constexpr size_t group_count = 64;

  /// Whether `wanted` is the exclusive or of none, one or two of the hashes.
  static bool is_from_two_at_most(uint64_t wanted,
                                  std::vector<uint64_t> hashes) {
    hashes.push_back(0);
    std::sort(hashes.begin(), hashes.end());
    return std::any_of(hashes.begin(), hashes.end(), [&](uint64_t x) {
      return std::binary_search(hashes.begin(), hashes.end(), wanted ^ x);
    });
  }

  std::array<uint64_t, group_count> groups_{};
};

} // namespace covey::core::runs
