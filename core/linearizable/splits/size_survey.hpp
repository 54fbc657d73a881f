// Finds out whether a partition is too large, and where its size is halved.

#pragma once

#include "covey/core/linearizable/splits/halving_slot.hpp"
#include "covey/core/linearizable/splits/owned_range.hpp"

namespace covey::core {

/// Measures the keys, values and elements by reading them in the background. A
/// row keeps the result and the bytes written since, so a partition is read
/// again only once it may have reached its limit. The object lasts for one
/// term.
class size_survey {
public:
  /// The references outlive this object.
  size_survey(leader_rows& rows, const owned_range& range);

  /// Forgets the size unless splits are automatic.
  void follow(const split_limits& limits);
  /// Of each log entry.
  void note_written(size_t bytes);
  bool has_work(const split_limits& limits) const;
  /// Reads up to `budget` rows, and returns how many.
  size_t advance(const split_settings& settings, size_t budget);
  split_advice advice() const;
  /// The measured size, or 0 if there is none or it is outdated.
  uint64_t bytes() const;

private:
  struct measurement {
    /// It is valid for this range and generation.
    uint32_t end_slot = 0;
    uint32_t generation = 0;
    uint64_t bytes = 0;
    uint32_t halving_slot = 0;
    uint64_t written_since = 0;
    uint64_t keys = 0;
    std::string halving_key{};
  };
  struct pass {
    measurement result;
    /// The next head; empty after the last one.
    std::string cursor;
    std::string end;
    bool is_ordered = false;
    /// In an ordered keyspace, an item is a run of keys, and `last_keys` has
    /// the last key of each.
    slot_weights slots{};
    std::vector<std::string> last_keys{};
    /// The collections of the heads that were read: the next element of each,
    /// and the index of its slot.
    std::vector<std::pair<std::string, size_t>> collections{};
  };

  /// These take what they read from `room`.
  void read_heads(pass& x, row_count& room);
  void read_elements(pass& x, row_count& room);
  void finish(pass& x);
  bool is_current(const measurement& x) const;
  bool has_shrunk(const measurement& x) const;
  void store();

  leader_rows& rows_;
  const owned_range& range_;
  split_limits limits_;
  std::optional<measurement> last_;
  uint64_t unstored_bytes_ = 0;
  std::optional<pass> pass_;
};

} // namespace covey::core
