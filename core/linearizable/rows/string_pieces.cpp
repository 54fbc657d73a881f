#include "covey/core/linearizable/rows/string_pieces.hpp"

#include "covey/core/values/string_access.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// DO NOT CHANGE: it is stored.
constexpr uint8_t piece_tag = 0x80;
/// Lookups use the row cache, which a larger value would only flush.
constexpr uint64_t max_looked_up_pieces = 256;
/// DynamoDB reads its items and stream records from the heads of an ordered
/// keyspace, and none of them is larger.
constexpr size_t max_whole_ordered_bytes = 2 << 20;

std::string_view without_last_zeros(std::string_view bytes) {
  return bytes.substr(0, bytes.find_last_not_of('\0') + 1);
}

} // namespace

string_pieces::string_pieces(database& db, const key_head& head)
  : string_pieces(db, db.rows_of(head, piece_tag)) {}

std::string string_pieces::read(uint64_t offset, uint64_t size) {
  std::string result;
  append_to(result, offset, size);
  if (db_.status() != operation_status::ok)
    result.clear();
  return result;
}

void string_pieces::append_to(std::string& out, uint64_t offset,
                              uint64_t size) {
  const auto& context = db_.context();
  if (size > context.limits.bytes_read)
    db_.count_read(size);
  else if (context.meter != nullptr)
    obey(context.meter->hold(size), db_);
  if (size == 0 || db_.status() != operation_status::ok)
    return;
  auto begin = out.size();
  out.reserve(begin + size);
  // A sparse string costs its length, not its rows.
  auto add_zeros = [&](uint64_t end) {
    if (begin + end > out.size() && db_.count_read(begin + end - out.size()))
      out.resize(begin + end);
  };
  auto add = [&](uint64_t piece, std::string_view bytes) {
    auto start = piece * piece_bytes;
    if (start < offset)
      bytes.remove_prefix(std::min<uint64_t>(offset - start, bytes.size()));
    else
      add_zeros(start - offset);
    out.append(bytes.substr(0, begin + size - out.size()));
  };
  auto first = offset / piece_bytes;
  auto end = (offset + size - 1) / piece_bytes + 1;
  if (end - first <= max_looked_up_pieces)
    for (auto piece = first; piece < end; ++piece)
      add(piece, db_.get_row(key_of(piece)).value_or(""));
  else
    db_.scan_rows(key_of(first), key_of(end),
                  [&](std::string_view key, std::string_view bytes) {
                    add(byte_reader{key.substr(prefix_.size())}.u64(), bytes);
                    return true;
                  });
  add_zeros(size);
}

void string_pieces::write(uint64_t offset, std::string_view bytes) {
  while (!bytes.empty() && db_.status() == operation_status::ok) {
    auto key = key_of(offset / piece_bytes);
    auto part = bytes.substr(0, piece_bytes - offset % piece_bytes);
    auto old = db_.get_row(key).value_or("");
    std::string piece{old};
    overwrite_part(piece, offset % piece_bytes, part);
    piece.resize(without_last_zeros(piece).size());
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

void string_pieces::assign(std::string_view value, uint64_t old_size) {
  auto end = std::max<uint64_t>(value.size(), old_size);
  for (uint64_t start = 0; start < end && db_.status() == operation_status::ok;
       start += piece_bytes) {
    auto piece = without_last_zeros(
      value.substr(std::min<uint64_t>(start, value.size()), piece_bytes));
    if (!piece.empty())
      db_.put_row(key_of(start / piece_bytes), std::string{piece});
    else if (start < old_size)
      db_.put_row(key_of(start / piece_bytes), std::nullopt);
  }
}

std::string_view place_string(database& db, key_head& head,
                              std::string_view value,
                              const std::optional<key_head>& old) {
  head.collection = head.size = 0;
  if (value.size() <= string_pieces::piece_bytes
      || (db.context().split.is_ordered
          && value.size() <= max_whole_ordered_bytes))
    return value;
  // A backup's pin would log a copy of each piece that is overwritten.
  constexpr uint64_t max_overwritten_bytes = 1 << 20;
  auto overwrites
    = old && old->has_pieces() && old->size <= max_overwritten_bytes
      && old->size <= value.size() + string_pieces::max_erased_bytes;
  head.collection = overwrites
                      ? old->collection
                      : db.new_collection(value_kind::string).collection;
  head.size = value.size();
  string_pieces{db, head}.assign(value, overwrites ? old->size : 0);
  return {};
}

std::optional<key_head> find_with_value(database& db, std::string_view key) {
  auto head = db.find(key);
  if (head && head->has_pieces())
    head->value = string_pieces{db, *head}.read(0, head->size);
  return head;
}

} // namespace covey::core
