// A large string as rows of 4 KB (docs/internals/format/partitions.md).

#pragma once

#include "covey/core/linearizable/rows/database.hpp"

namespace covey::core {

/// Bytes that no row has are zero. The caller stores the head after a change.
class string_pieces {
public:
  /// A partial write splits a string that is longer than this afterwards.
  static constexpr size_t max_whole_bytes = 16 << 10;

  /// `head` must have pieces. Both references outlive this object.
  string_pieces(database& db, key_head& head) : db_(db), head_(head) {}

  /// The range must lie within the string.
  std::string read(uint64_t offset, uint64_t size);
  /// Extends the string if necessary.
  void write(uint64_t offset, std::string_view bytes);
  /// `value` must not be shorter than the string.
  void assign(std::string_view value);

private:
  std::string key_of(uint64_t piece) const;

  database& db_;
  key_head& head_;
};

/// Whether a partial write that leaves `size` bytes should split a string.
bool should_split(const database& db, uint64_t size);

/// Gives the head of a whole string an id for pieces, and writes `value` there.
void split_string(database& db, key_head& head, std::string_view value);

} // namespace covey::core
