#include "covey/core/linearizable/rows/string_pieces.hpp"

#include "covey/core/base/check.hpp"

#include <algorithm>

namespace covey::core {

namespace {

// DO NOT CHANGE: both are part of the stored format.
constexpr size_t piece_bytes = 4 << 10;
constexpr uint8_t piece_tag = 0x80;

} // namespace

std::string string_pieces::key_of(uint64_t piece) const {
  return row_key::numbered(db_.rows_of(head_, piece_tag), piece);
}

std::string string_pieces::read(uint64_t offset, uint64_t size) {
  // A sparse string costs its length, not its rows.
  if (size == 0 || !db_.count_read(size))
    return {};
  std::string result(size, '\0');
  auto copy = [&](uint64_t piece, std::string_view bytes) {
    auto start = piece * piece_bytes;
    auto first = std::max(start, offset);
    if (first - start < bytes.size())
      bytes.copy(&result[first - offset], offset + size - first, first - start);
  };
  auto first = offset / piece_bytes;
  auto last = (offset + size - 1) / piece_bytes;
  if (first == last)
    copy(first, db_.get_row(key_of(first)).value_or(""));
  else
    db_.scan_rows(key_of(first), key_of(last + 1),
                  [&](std::string_view key, std::string_view bytes) {
                    key.remove_prefix(key.size() - sizeof(uint64_t));
                    copy(byte_reader{key}.u64(), bytes);
                    return true;
                  });
  return result;
}

void string_pieces::write(uint64_t offset, std::string_view bytes) {
  head_.size = std::max<uint64_t>(head_.size, offset + bytes.size());
  while (!bytes.empty() && db_.status() == operation_status::ok) {
    auto key = key_of(offset / piece_bytes);
    auto start = offset % piece_bytes;
    auto part = bytes.substr(0, piece_bytes - start);
    auto old = db_.get_row(key).value_or("");
    std::string piece{old};
    piece.resize(std::max(piece.size(), start + part.size()));
    piece.replace(start, part.size(), part);
    piece.resize(piece.find_last_not_of('\0') + 1);
    // A piece that grows takes space, although the string may not grow.
    if (piece.size() > old.size())
      db_.admit_value(piece.size());
    if (piece != old)
      db_.put_row(key, piece.empty() ? std::nullopt
                                     : std::optional{std::move(piece)});
    offset += part.size();
    bytes.remove_prefix(part.size());
  }
}

void string_pieces::assign(std::string_view value) {
  COVEY_CHECK(value.size() >= head_.size);
  write(0, value);
}

bool should_split(const database& db, uint64_t size) {
  const auto& context = db.context();
  // Splitting takes space, which a full disk or quota does not have.
  return !context.refuses_values() && size > string_pieces::max_whole_bytes;
}

void split_string(database& db, key_head& head, std::string_view value) {
  head.collection = db.new_collection(value_kind::string).collection;
  head.size = 0;
  string_pieces{db, head}.assign(value);
}

} // namespace covey::core
