// Ranges of keys, and where an ordered keyspace may be divided.

#pragma once

#include <string>
#include <string_view>

namespace covey::core {

/// The keys from `first` up to, not including, `end`, compared as unsigned
/// bytes. An empty `end` means that there is no upper bound.
struct key_span {
  std::string first{};
  std::string end{};

  bool has(std::string_view key) const {
    return first <= key && (end.empty() || key < end);
  }
  bool empty() const {
    return !end.empty() && first >= end;
  }
};

key_span intersection(const key_span& x, const key_span& y);
key_span keys_with_prefix(std::string_view prefix);

/// The key's leading `{tag}`, or else the whole key. In an ordered keyspace,
/// keys with the same group are always in the same partition.
std::string_view group_of_key(std::string_view key);

/// The keys of this group describe the other keys of an ordered keyspace, so a
/// restore writes them only when it has written all keys before them.
inline constexpr std::string_view catalog_group = "{\xff}";

/// Keeps an epoch with 1,024 partitions small.
inline constexpr size_t max_boundary_bytes = 256;

/// The first key of a partition that begins after `key`, or a little earlier,
/// so that the boundary is short and divides no group. It ends with a zero
/// byte, so a scan can name it as "after" the bytes before that.
std::string boundary_after(std::string_view key);
/// The inverse of `boundary_after`. Empty for an empty `boundary`.
inline std::string_view key_before(std::string_view boundary) {
  return boundary.substr(0, boundary.empty() ? 0 : boundary.size() - 1);
}

} // namespace covey::core
