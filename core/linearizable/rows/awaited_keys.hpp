// The keys for which blocked clients wait, as the leader knows them.

#pragma once

#include "covey/core/base/hash.hpp"

#include <set>
#include <unordered_map>

namespace covey::core {

/// Only an optimization: gateways also poll, so a key may be forgotten.
class awaited_keys {
public:
  void add(std::string_view key, uint32_t member) {
    if (members_.size() >= max_keys)
      members_.clear();
    members_[hash64(key)].insert(member);
  }
  bool contains(std::string_view key) const {
    return !members_.empty() && members_.count(hash64(key)) != 0;
  }
  /// Returns the members that wait for the key, and forgets them.
  std::set<uint32_t> take(std::string_view key) {
    auto entry = members_.extract(hash64(key));
    return entry ? std::move(entry.mapped()) : std::set<uint32_t>{};
  }

private:
  static constexpr size_t max_keys = 100'000;

  std::unordered_map<uint64_t, std::set<uint32_t>> members_;
};

} // namespace covey::core
