// A large value as rows of 4 KB (docs/internals/format/partitions.md).

#pragma once

#include "covey/core/linearizable/rows/database.hpp"

namespace covey::core {

/// Bytes that no row has are zero. The caller stores the value's length.
class string_pieces {
public:
  /// DO NOT CHANGE: it is part of the stored format.
  static constexpr size_t piece_bytes = 4 << 10;
  /// Deleting up to this much at once is cheaper than leaving it to the
  /// sweeper.
  static constexpr size_t max_erased_bytes = 16 * piece_bytes;

  /// For the rows that begin with `prefix`. `db` outlives this object.
  string_pieces(database& db, std::string prefix)
    : db_(db), prefix_(std::move(prefix)) {}
  /// For a string whose `head` has pieces.
  string_pieces(database& db, const key_head& head);

  /// The range must lie within the value. Returns nothing after a failure.
  std::string read(uint64_t offset, uint64_t size);
  /// As `read`, but appends to `out`, and leaves a part there after a failure.
  void append_to(std::string& out, uint64_t offset, uint64_t size);
  void write(uint64_t offset, std::string_view bytes);
  /// Replaces a value of `old_size` bytes without reading it. The caller has
  /// admitted the new one.
  void assign(std::string_view value, uint64_t old_size);

private:
  std::string key_of(uint64_t piece) const {
    return row_key::numbered(prefix_, piece);
  }

  database& db_;
  std::string prefix_;
};

/// Makes `head` that of a string with this value, in place of `old`. Writes a
/// large value into pieces. Returns the bytes that belong into the head's row.
std::string_view place_string(database& db, key_head& head,
                              std::string_view value,
                              const std::optional<key_head>& old);

/// As `database::find`, but the head of any string has its whole value.
std::optional<key_head> find_with_value(database& db, std::string_view key);

} // namespace covey::core
