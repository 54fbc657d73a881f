// The order of a memtable's keys, established when it is needed.

#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string_view>
#include <vector>

namespace covey::storage {

/// One thread appends keys to an array. A full array, or a cursor on any
/// thread, turns the new keys into a sorted list that never changes. A cursor
/// reads all lists as one sequence. It first merges a few of them, so frequent
/// scans find few lists, and no call sorts more than a fixed number of keys.
class key_sorter {
  /// The first 32 bytes decide most comparisons without a cache miss. The
  /// elements of a collection have their first 18 in common.
  struct ordered_key {
    ordered_key() = default;
    explicit ordered_key(std::string_view key);
    bool operator<(const ordered_key& other) const;

    std::array<uint64_t, 4> head{};
    std::string_view bytes;
  };

  using sorted_list = std::vector<ordered_key>;
  using sorted_lists = std::vector<std::shared_ptr<const sorted_list>>;

public:
  /// The most keys that one call sorts.
  static constexpr size_t max_unsorted = 1024;
  /// The longest list. A cursor stops merging after this many keys.
  static constexpr size_t max_merged = 32 * max_unsorted;

  /// Has the keys that were added before its creation, and moves in one
  /// direction only. It takes a lock only when it is created.
  class cursor {
  public:
    cursor(const key_sorter& keys, std::string_view from);
    /// The keys from `from` on, in ascending order.
    std::optional<std::string_view> next();
    /// The keys before `from`, in descending order.
    std::optional<std::string_view> previous();

  private:
    /// Between two keys: `at` is the greater one.
    struct position {
      const ordered_key* at;
      const sorted_list* list;
    };

    template <int Direction>
    std::optional<std::string_view> step();

    sorted_lists lists_;
    /// From the first step on, a heap of the lists that have more keys.
    std::vector<position> positions_;
    int direction_ = 0;
  };

  /// `key` is new, and its bytes outlive the sorter and its cursors.
  void add(std::string_view key);
  /// The number of lists that a cursor has to search.
  size_t lists() const;

private:
  // These require `mutex_`.
  void sort_recent() const;
  void merge_lists() const;
  void insert(sorted_list keys) const;

  mutable std::mutex mutex_;
  /// The longest first.
  mutable sorted_lists lists_;
  /// How many keys of `recent_` are in the lists.
  mutable size_t sorted_ = 0;
  /// How many keys `recent_` has. Rises without the lock.
  std::atomic<size_t> added_{0};
  std::array<ordered_key, max_unsorted> recent_;
};

} // namespace covey::storage
