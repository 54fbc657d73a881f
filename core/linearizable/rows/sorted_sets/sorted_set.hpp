// A sorted set in rows (docs/internals/format/partitions.md).

#pragma once

#include "covey/core/linearizable/rows/ranked_index.hpp"
#include "covey/core/linearizable/rows/row_collection.hpp"
#include "covey/core/values/reply.hpp"

namespace covey::core::sorted_sets {

struct element {
  std::string member;
  double score = 0;
};

/// The ranks from `first` up to, but not including, `end`.
struct rank_range {
  uint64_t first = 0;
  uint64_t end = 0;

  uint64_t size() const {
    return end > first ? end - first : 0;
  }
};

/// Stores each element twice: by member in a `row_collection`, and by score and
/// member in a `ranked_index`. A score of -0 is stored as 0.
class sorted_set {
public:
  /// Returns false to stop. It must not use the set that calls it.
  using visitor = std::function<bool(std::string_view member, double score)>;

  /// `head` is that of a sorted set, or nothing for a new one.
  sorted_set(database& db, const std::optional<key_head>& head);

  uint64_t size() const {
    return members_->size();
  }
  /// For reading only. The values are encoded scores.
  collection_access& members() {
    return *members_;
  }
  std::optional<double> score_of(std::string_view member);

  /// The number of elements that sort before this one, which need not exist.
  uint64_t rank(double score, std::string_view member = {});
  /// The number of elements with this score or a lower one.
  uint64_t rank_after(double score);
  /// Visits elements in ascending order. Fails the operation once this object
  /// has visited more elements than an operation may read rows.
  void visit(rank_range ranks, const visitor& f);
  std::vector<element> read(rank_range ranks);

  /// `old` is the result of `score_of(member)`, and `score` is not NaN.
  void put(std::string_view member, double score, std::optional<double> old);
  /// Returns false if the member was absent.
  bool erase(std::string_view member);
  /// `ranks` ends at or before `size()`.
  void erase(rank_range ranks);

  /// Writes the index, and returns the head that the caller must store.
  const key_head& flush();
  /// Stores any changes under `key`, and deletes the key if the set is empty.
  void save(std::string_view key);

private:
  ranked_index& index();
  /// Moves the elements outside `ranks` to a new collection, so that the old
  /// one becomes garbage. Returns false if they are too large for that.
  bool rebuild_without(rank_range ranks);

  database& db_;
  std::optional<key_head> old_head_;
  /// Never empty; optional only so that it can be replaced.
  std::optional<row_collection> members_;
  /// Opened on first use, because a new set has no collection ID yet.
  std::optional<ranked_index> index_;
  uint64_t visited_ = 0;
};

/// Replaces a key of any type, or deletes it if there are no elements. Returns
/// their number. The members must differ.
reply store_elements(database& db, std::string_view key,
                     const std::vector<element>& elements);

/// The members, or pairs of member and score.
reply to_reply(const std::vector<element>& elements, bool with_scores,
               reply_sink* sink = nullptr);

inline reply count_reply(uint64_t count) {
  return reply::integer(static_cast<int64_t>(count));
}

} // namespace covey::core::sorted_sets
