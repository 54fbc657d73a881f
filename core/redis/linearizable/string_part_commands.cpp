#include "covey/core/redis/linearizable/string_part_commands.hpp"

#include "covey/core/linearizable/rows/string_pieces.hpp"
#include "covey/core/redis/arguments.hpp"

#include <algorithm>

namespace covey::core::on_rows {

/// The string of one key, which is absent, whole or in pieces.
class string_key {
public:
  string_key(database& db, std::string_view key)
    : db_(db), key_(key), old_(db.find(key, whole_)),
      head_(old_.value_or(key_head{})) {}

  bool has_pieces() const {
    return head_.has_pieces();
  }
  uint64_t size() const {
    return has_pieces() ? head_.size : whole_.size();
  }
  /// Needs pieces.
  std::string read(uint64_t offset, uint64_t count) {
    return offset < size() ? string_pieces{db_, head_}.read(offset, count)
                           : std::string{};
  }
  /// Splits the string if a write up to `end` calls for it. Returns whether
  /// that write can go to pieces.
  bool prepare_write(uint64_t end) {
    if (head_.kind != value_kind::string
        || std::max(end, size()) > db_.context().limits.value_bytes)
      return false;
    if (!has_pieces() && should_split(db_, std::max(end, size())))
      split_string(db_, head_, std::string{whole_});
    return has_pieces();
  }
  reply write(uint64_t offset, std::string_view bytes) {
    if (offset + bytes.size() > size())
      db_.admit_value(offset + bytes.size());
    string_pieces{db_, head_}.write(offset, bytes);
    if (!old_)
      head_.expires_at_ms = db_.default_expiry_ms();
    db_.store(key_, head_, old_);
    return reply::integer(static_cast<int64_t>(size()));
  }

private:
  database& db_;
  std::string_view key_;
  /// Valid until the next read of the database.
  std::string_view whole_;
  std::optional<key_head> old_;
  key_head head_;
};

namespace {

std::optional<uint64_t> parse_offset(std::string_view text) {
  auto result = to_integer(text);
  if (!result || *result < 0 || *result >= int64_t{1} << 32)
    return std::nullopt;
  return *result;
}

uint8_t mask_of_bit(uint64_t bit) {
  return static_cast<uint8_t>(0x80U >> bit % 8);
}

uint8_t byte_of_bit(string_key& x, uint64_t bit) {
  auto bytes = x.read(bit / 8, 1);
  return bytes.empty() ? 0 : static_cast<uint8_t>(bytes.front());
}

std::optional<reply> write_part(string_key& x, std::optional<uint64_t> offset,
                                std::string_view bytes) {
  if (!offset || bytes.empty() || !x.prepare_write(*offset + bytes.size()))
    return std::nullopt;
  return x.write(*offset, bytes);
}

} // namespace

std::optional<reply> append_part(string_key& x, const command_line& line) {
  return write_part(x, x.size(), line[2]);
}

std::optional<reply> set_part(string_key& x, const command_line& line) {
  return write_part(x, parse_offset(line[2]), line[3]);
}

std::optional<reply> set_bit_of_part(string_key& x, const command_line& line) {
  auto bit = parse_offset(line[2]);
  if (!bit || (line[3] != "0" && line[3] != "1")
      || !x.prepare_write(*bit / 8 + 1))
    return std::nullopt;
  auto before = byte_of_bit(x, *bit);
  auto mask = mask_of_bit(*bit);
  auto after
    = static_cast<char>(line[3] == "1" ? before | mask : before & ~mask);
  x.write(*bit / 8, {&after, 1});
  return reply::integer((before & mask) != 0 ? 1 : 0);
}

std::optional<reply> get_bit_of_part(string_key& x, const command_line& line) {
  auto bit = parse_offset(line[2]);
  if (!bit || !x.has_pieces())
    return std::nullopt;
  return reply::integer((byte_of_bit(x, *bit) & mask_of_bit(*bit)) != 0 ? 1
                                                                        : 0);
}

std::optional<reply> get_part(string_key& x, const command_line& line) {
  auto first = to_integer(line[2]);
  auto last = to_integer(line[3]);
  if (!first || !last || !x.has_pieces())
    return std::nullopt;
  auto [offset, count] = string_range(*first, *last, x.size());
  return reply::bulk(x.read(offset, count));
}

std::optional<reply> length_of_parts(string_key& x, const command_line&) {
  if (!x.has_pieces())
    return std::nullopt;
  return reply::integer(static_cast<int64_t>(x.size()));
}

std::optional<reply> run_on_part(const command_spec& spec, database& db,
                                 const command_line& line) {
  string_key x{db, line[1]};
  return spec.on_part(x, line);
}

} // namespace covey::core::on_rows
