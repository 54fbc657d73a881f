// Combines the patches of one collection, and applies them to its parts.

#pragma once

#include "covey/core/values/collection_patch.hpp"

#include <functional>

namespace covey::core {

/// Holds about one piece of each input in memory, whatever the collection's
/// size.
class patch_merger {
public:
  /// Returns the next encoded part or piece, or nothing at the end.
  using input = std::function<std::optional<std::string>()>;

  /// `patches` is not empty, and has the oldest first. `base` has the parts of
  /// the collection before them, or is null.
  patch_merger(input base, std::vector<input> patches);

  /// With a base, the results are the parts of the collection. If there are
  /// several, the last one has no items. Without a base, they are the pieces of
  /// one patch. Nothing at the end, and after a failure.
  std::optional<std::string> next();
  /// The last result of `next` is the final one.
  bool is_finished() const {
    return is_finished_;
  }
  /// An input is malformed or incomplete, or does not continue the one before.
  bool has_failed() const {
    return has_failed_;
  }

private:
  struct layer {
    input read;
    bool is_base = false;
    /// What is not merged yet.
    collection_patch piece{};
    /// Later pieces have no lower element key.
    std::string bound{};
  };

  std::optional<collection_patch> read_part(const layer& x) const;
  void load(layer& x);
  void check_headers();
  /// Each moves some of the inputs to `pending_`.
  void merge_elements();
  void merge_groups();
  void append(span_set& spans, std::deque<patch_item>& items);
  /// Nothing if `pending_` could still grow.
  std::optional<collection_patch> take_piece();
  std::string encode_part(const collection_patch& x);

  std::vector<layer> layers_;
  /// Has the header of the result.
  collection_patch pending_;
  /// Above all element keys but that of a stream's groups.
  std::string limit_;
  /// The layer that has the current groups, once all elements are merged.
  layer* groups_ = nullptr;
  bool has_merged_all_ = false;
  uint64_t elements_ = 0;
  uint64_t results_ = 0;
  bool is_finished_ = false;
  bool has_failed_ = false;
};

} // namespace covey::core
