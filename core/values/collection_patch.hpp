// The changed elements of a collection (docs/internals/format/collections.md).

#pragma once

#include "covey/core/base/bytes.hpp"
#include "covey/core/values/collection.hpp"

#include <deque>
#include <vector>

namespace covey::core {

/// A part or a piece of a patch ends at these limits.
inline constexpr size_t max_piece_items = 4096;
inline constexpr size_t max_piece_bytes = 512 << 10;

/// The number of the row that holds a field of a hash, set or sorted set.
uint64_t bucket_of_field(std::string_view field);

/// An *element key* orders the items of a collection as its parts do. It is the
/// bucket of a field, the position in a list, or the field of a stream's entry.
std::string element_key(value_kind kind, std::string_view field);
/// The element key of a stream's state, and that of all items of its groups.
inline constexpr std::string_view stream_state_key = "a";
inline constexpr std::string_view stream_groups_key = "g";

/// The element keys from `first` up to, but not including, `end`.
struct element_span {
  std::string first;
  std::string end;
};

element_span span_of_element(std::string_view key);

/// Joins spans that overlap or touch.
class span_set {
public:
  void add(element_span x);
  size_t size() const {
    return ends_.size();
  }
  /// In ascending order.
  std::vector<element_span> spans() const;

private:
  std::map<std::string, std::string> ends_;
};

/// Where the writes to one collection have changed it. A span may also have
/// elements that did not change.
struct element_changes {
  /// Of a list: the position of its first element before the writes. The spans
  /// omit the elements that were removed from its ends.
  uint64_t old_first = 0;
  std::vector<element_span> spans;
};

std::string encode(const element_changes& x);
/// Nothing unless the spans ascend and do not overlap.
std::optional<element_changes> decode_element_changes(std::string_view bytes);

struct patch_item {
  /// Derived from the field, and not stored.
  std::string key;
  /// In a list, it is the position and not the index.
  std::string field;
  std::string value;
};

/// One piece of a *patch*, which replaces the elements in its spans with its
/// items. The pieces ascend by element key. Only the groups of a stream can
/// continue in later pieces, which do not repeat their span.
struct collection_patch : element_changes {
  value_kind kind = value_kind::hash;
  /// The number of elements after the last piece.
  uint64_t size = 0;
  /// Of a list: the position of its first element after the patch.
  uint64_t first = 0;
  bool is_last = false;
  std::deque<patch_item> items;

  void add(std::string field, std::string value);
};

std::string encode(const collection_patch& x);
std::optional<collection_patch> decode_patch(std::string_view bytes);

} // namespace covey::core
