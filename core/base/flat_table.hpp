// A hash table for numbers as keys, with open addressing.

#pragma once

#include "covey/core/base/check.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

namespace covey::core {

/// Unlike std::unordered_map, it allocates nothing for an entry. It keeps up to
/// `KeptBytes` when it is empty. Adding or erasing a key invalidates references
/// to the other values.
template <class Value, size_t KeptBytes = 256 << 10>
class flat_table {
public:
  bool empty() const {
    return size_ == 0;
  }
  size_t size() const {
    return size_;
  }

  /// Null if the key is absent.
  const Value* find(uint64_t key) const {
    if (empty())
      return nullptr;
    const auto& found = entries_[probe(key)];
    return found.is_used ? &found.value : nullptr;
  }
  /// The key must be present.
  Value& at(uint64_t key) {
    return entries_[position_of(key)].value;
  }
  /// Adds a default value if the key is absent.
  Value& operator[](uint64_t key) {
    if (2 * size_ >= entries_.size())
      grow();
    auto& found = entries_[probe(key)];
    size_ += std::exchange(found.is_used, true) ? 0 : 1;
    found.key = key;
    return found.value;
  }
  /// The key must be present.
  void erase(uint64_t key) {
    auto gap = position_of(key);
    // Later entries move into the gap unless that puts them before their home.
    for (auto i = next(gap); entries_[i].is_used; i = next(i))
      if (((i - home_of(entries_[i].key)) & mask_) >= ((i - gap) & mask_))
        entries_[std::exchange(gap, i)] = std::move(entries_[i]);
    entries_[gap] = {};
    if (--size_ == 0 && entries_.size() * sizeof(entry) > KeptBytes)
      *this = {};
  }

private:
  struct entry {
    uint64_t key = 0;
    Value value{};
    bool is_used = false;
  };

  size_t next(size_t i) const {
    return (i + 1) & mask_;
  }
  size_t home_of(uint64_t key) const {
    return ((key ^ key >> 32) * 0x9e3779b97f4a7c15 >> 32) & mask_;
  }
  /// The entry of the key, or the unused one where it belongs.
  size_t probe(uint64_t key) const {
    auto i = home_of(key);
    while (entries_[i].is_used && entries_[i].key != key)
      i = next(i);
    return i;
  }
  size_t position_of(uint64_t key) const {
    COVEY_CHECK(!empty());
    auto result = probe(key);
    COVEY_CHECK(entries_[result].is_used);
    return result;
  }
  void grow() {
    std::vector<entry> old(std::max<size_t>(2 * entries_.size(), 4));
    entries_.swap(old);
    mask_ = entries_.size() - 1;
    for (auto& x : old)
      if (x.is_used)
        entries_[probe(x.key)] = std::move(x);
  }

  /// The size is zero or a power of two. At most half are used.
  std::vector<entry> entries_;
  /// One less than the size of `entries_`, which takes a division to compute.
  size_t mask_ = 0;
  size_t size_ = 0;
};

} // namespace covey::core
