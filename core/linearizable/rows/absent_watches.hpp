// Detects that a watched key was created and deleted again.

#pragma once

#include "covey/core/base/hash.hpp"

#include <unordered_map>
#include <vector>

namespace covey::core {

/// An absent key has no version, so the leader remembers in memory when each
/// key that was watched while absent was last deleted. It forgets these keys
/// when there are too many. A forgotten key counts as changed only if a key in
/// the same hash bucket was deleted, so no amount of watching aborts another
/// client's transaction by itself.
class absent_watches {
public:
  /// `counter` is that of the partition's newest version.
  void watch(std::string_view key, uint64_t counter) {
    if (last_change_.size() >= max_keys)
      last_change_.clear();
    last_change_.try_emplace(hash64(key), counter);
    if (last_delete_.empty())
      last_delete_.assign(buckets, counter);
  }
  void deleted(std::string_view key, uint64_t counter) {
    if (last_delete_.empty())
      return;
    auto hash = hash64(key);
    last_delete_[hash % buckets] = counter;
    if (auto i = last_change_.find(hash); i != last_change_.end())
      i->second = counter;
  }
  /// All keys have been deleted.
  void flushed() {
    last_change_.clear();
    last_delete_.clear();
  }
  bool is_unchanged_since(std::string_view key, uint64_t counter) const {
    auto hash = hash64(key);
    auto i = last_change_.find(hash);
    return (i != last_change_.end() && i->second <= counter)
           || (!last_delete_.empty()
               && last_delete_[hash % buckets] <= counter);
  }

private:
  static constexpr size_t max_keys = 100'000;
  static constexpr size_t buckets = 4096;

  std::unordered_map<uint64_t, uint64_t> last_change_;
  /// Empty until a key is watched.
  std::vector<uint64_t> last_delete_;
};

} // namespace covey::core
