// The encoding of rows in commit log batches and in the blocks of sorted runs
// (docs/internals/format/runs.md).

#pragma once

#include "covey/core/base/bytes.hpp"

#include <string>
#include <string_view>

namespace covey::core::runs {

struct packed_row {
  std::string_view key;
  std::string_view value;
  /// A deletion marker, which hides older rows of the key.
  bool deleted = false;

  /// The encoded size, exact for typical rows.
  size_t size() const {
    return key.size() + value.size() + 3;
  }
};

inline void append_row(std::string& out, const packed_row& row) {
  byte_writer writer{out};
  writer.bytes(row.key);
  writer.varint(row.deleted ? 0 : row.value.size() + 1);
  writer.raw(row.value);
}

/// Removes the first row from `rest`. False if `rest` is empty or malformed;
/// only a malformed `rest` is not empty afterwards.
inline bool take_row(std::string_view& rest, packed_row& out) {
  if (rest.empty())
    return false;
  byte_reader reader{rest};
  out.key = reader.bytes();
  auto length = reader.varint();
  out.deleted = length == 0;
  out.value = reader.raw(out.deleted ? 0 : length - 1);
  if (reader.ok())
    rest.remove_prefix(rest.size() - reader.remaining());
  return reader.ok();
}

} // namespace covey::core::runs
