// An ordered set of byte strings in rows, with access by rank.

#pragma once

#include "covey/core/linearizable/rows/database.hpp"

#include <forward_list>
#include <map>

namespace covey::core {

/// A B+ tree whose inner nodes count the keys below each child, so every
/// operation reads one row per level. It only reads rows by name: unlike a
/// scan, it does not slow down after many deletes. Nodes are freed when they
/// are empty and never merged (Johnson and Shasha, "B-trees with inserts and
/// deletes: why free-at-empty is better than merge-at-half", 1993). Nodes stay
/// encoded and are edited in place, so an operation decodes only the entries
/// that it passes.
///
/// Only one object may exist for a prefix at a time. After a failure of the
/// database, results are meaningless.
class ranked_index {
public:
  /// Returns false to stop. It must not use the index that calls it.
  using visitor = std::function<bool(std::string_view key)>;

  /// The index owns all rows that begin with `prefix`. An empty one has none.
  ranked_index(database& db, std::string_view prefix)
    : db_(db), row_(row_key::numbered(prefix, 0)) {}

  uint64_t size();
  /// Returns false if the key was present already.
  bool insert(std::string_view key);
  /// Returns false if the key was absent.
  bool erase(std::string_view key);
  /// Erases and returns the key with this rank, which is less than `size()`.
  /// The view is valid as long as this object.
  std::string_view take(uint64_t rank);
  /// The number of keys that are less than `key`.
  uint64_t rank(std::string_view key);
  /// Visits up to `count` keys in ascending order, from rank `first` on.
  void visit(uint64_t first, uint64_t count, const visitor& f);
  /// The keys that `visit` would visit.
  std::vector<std::string> range(uint64_t first, uint64_t count);
  /// Writes the changes to the database.
  void save();

private:
  /// A key of a leaf, or the lower bound of a child. The first child of a node
  /// has no bound.
  struct entry {
    /// The whole key, or its beginning if there is an overflow row.
    std::string_view key;
    uint64_t overflow = 0;
    uint64_t child = 0;
    uint64_t count = 1;
  };
  struct node {
    /// 0: a leaf.
    uint8_t level = 0;
    bool changed = false;
    /// Encoded.
    std::string entries;
  };
  /// An entry in its node, until the node changes. Past the last entry, `begin`
  /// equals `end`.
  struct cursor {
    node* at = nullptr;
    size_t begin = 0;
    size_t end = 0;
    entry found{};
    /// The keys below the entries that the cursor has passed.
    uint64_t keys_before = 0;

    bool is_valid() const {
      return begin != end;
    }
  };
  /// From the root to a leaf: the entries that lead to a key. In the leaf: the
  /// first that is not less.
  using path = std::vector<cursor>;

  /// Valid until the next call.
  std::string_view row_of(uint64_t id);
  node& load(uint64_t id, std::optional<uint8_t> level = std::nullopt);
  node& child_of(const cursor& parent);
  cursor first_of(node& x);
  /// Returns `is_valid`.
  bool advance(cursor& x);
  std::string_view full_key(const entry& x);
  int compare(const entry& x, std::string_view key);
  entry make_entry(std::string_view key);
  void release_key(const entry& x);
  static void append_entry(const entry& x, uint8_t level, std::string& out);
  /// Replaces the entry at `x` with `x.found`, and updates `x.end`.
  static void rewrite(cursor& x);
  static void set_count(cursor& x, uint64_t count);
  path find(std::string_view key);
  bool is_at(const cursor& leaf, std::string_view key);
  size_t count_entries(node& x);
  /// Moves the entries from `first` on to a new node, and returns its entry.
  entry split(node& left, size_t first);
  void erase_at(path& steps);
  /// Decrements `count` for each key, and sets it to 0 if `f` stops.
  void visit_below(node& from, uint64_t first, uint64_t& count,
                   const visitor& f);

  database& db_;
  /// The prefix, and the ID of the last row that was used.
  std::string row_;
  /// The last ID of a node or overflow row. The root has ID 0 and stores it.
  uint64_t last_id_ = 0;
  std::map<uint64_t, node> nodes_;
  /// Whole keys by the ID of their overflow row, so that each is read once.
  std::map<uint64_t, std::string> long_keys_;
  /// Owns the keys and entries that must outlast a change of their node.
  std::forward_list<std::string> bytes_;
};

} // namespace covey::core
