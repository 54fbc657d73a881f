// Detects that a watched key was created and deleted again.

#pragma once

#include "covey/core/base/hash.hpp"

#include <unordered_map>

namespace covey::core {

/// An absent key has no version, so the leader remembers in memory when each
/// key that was watched while absent was last deleted. When it forgets a key,
/// the key counts as changed.
class absent_watches {
public:
  /// `counter` is that of the partition's newest version.
  void watch(std::string_view key, uint64_t counter) {
    if (last_change_.size() >= max_keys)
      forget_all();
    last_change_.try_emplace(hash64(key), counter);
  }
  void deleted(std::string_view key, uint64_t counter) {
    if (last_change_.empty())
      return;
    if (auto i = last_change_.find(hash64(key)); i != last_change_.end())
      i->second = counter;
  }
  bool is_unchanged_since(std::string_view key, uint64_t counter) const {
    auto i = last_change_.find(hash64(key));
    return i != last_change_.end() && i->second <= counter;
  }
  void forget_all() {
    last_change_.clear();
  }

private:
  static constexpr size_t max_keys = 100'000;

  std::unordered_map<uint64_t, uint64_t> last_change_;
};

} // namespace covey::core
