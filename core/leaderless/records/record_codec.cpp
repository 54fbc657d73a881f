// Bytes of records, format 1: docs/internals/format/record.md.

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/check.hpp"
#include "covey/core/leaderless/records/record.hpp"

#include <tuple>
#include <utility>

namespace covey::core {

namespace {

constexpr uint8_t record_format = 1;

// DO NOT REORDER: bits of stored siblings.
constexpr uint8_t tombstone_bit = 1;
constexpr uint8_t request_bit = 2;
constexpr uint8_t expiry_bit = 4;
/// The remaining bits hold the `entry_kind`.
constexpr int entry_shift = 3;

// DO NOT REORDER: bits of stored executed requests.
constexpr uint8_t superseded_bit = 1;
constexpr uint8_t of_sibling_bit = 2;

// DO NOT REORDER: starts an extension that holds a lineage.
constexpr uint8_t lineage_tag = 1;

// Fewest bytes that a sibling takes: dot, stamp, flags, length of the value.
constexpr size_t min_sibling_size = 5;

void encode_request(const request_id& id, byte_writer& out) {
  out.u64(id.high);
  out.u64(id.low);
}

request_id decode_request(byte_reader& in) {
  auto high = in.u64();
  return {high, in.u64()};
}

void encode_sibling(const sibling& s, const context& seen, byte_writer& out) {
  encode(s.id, seen.vector(), out);
  out.varint(s.stamp);
  out.u8(static_cast<uint8_t>((s.tombstone ? tombstone_bit : 0)
                              | (s.request ? request_bit : 0)
                              | (s.expires_at_ms != 0 ? expiry_bit : 0)
                              | static_cast<int>(s.entry) << entry_shift));
  if (s.request)
    encode_request(s.request, out);
  if (s.expires_at_ms != 0)
    out.varint(s.expires_at_ms);
  out.bytes(s.value);
}

/// Reads what follows the dot of a sibling into `out`, which has its defaults.
bool decode_after_dot(byte_reader& in, sibling& out) {
  out.stamp = in.varint();
  auto flags = in.u8();
  out.entry = static_cast<entry_kind>(flags >> entry_shift);
  out.tombstone = (flags & tombstone_bit) != 0;
  if ((flags & request_bit) != 0) {
    out.request = decode_request(in);
    if (!out.request)
      return false;
  }
  if ((flags & expiry_bit) != 0) {
    out.expires_at_ms = in.varint();
    if (out.expires_at_ms == 0)
      return false;
  }
  out.value = in.bytes();
  return in.ok() && out.entry <= entry_kind::expiry;
}

std::optional<sibling> decode_sibling(byte_reader& in, const context& seen) {
  sibling result;
  auto id = decode_dot(in, seen.vector());
  if (!id || !seen.covers(*id) || !decode_after_dot(in, result))
    return std::nullopt;
  result.id = *id;
  return result;
}

void skip_vector_entries(byte_reader& in, uint64_t count) {
  for (; count > 0 && in.ok(); --count) {
    in.u64();
    in.varint();
  }
}

/// Index of the sibling that `e` executed; the number of siblings if none.
size_t sibling_of(const executed_request& e, const record& r) {
  size_t i = 0;
  while (i < r.siblings.size()
         && (r.siblings[i].id != e.id || r.siblings[i].stamp != e.stamp
             || r.siblings[i].request != e.request))
    ++i;
  return i;
}

void encode_executed(const executed_request& e, const record& r,
                     byte_writer& out) {
  auto index = sibling_of(e, r);
  auto of_sibling = index < r.siblings.size();
  out.u8(static_cast<uint8_t>((e.superseded ? superseded_bit : 0)
                              | (of_sibling ? of_sibling_bit : 0)));
  if (of_sibling) {
    out.varint(index);
    return;
  }
  encode(e.id, r.seen.vector(), out);
  out.varint(e.stamp);
  encode_request(e.request, out);
}

std::optional<executed_request> decode_executed(byte_reader& in,
                                                const record& r) {
  executed_request result;
  auto flags = in.u8();
  if ((flags & ~(superseded_bit | of_sibling_bit)) != 0)
    return std::nullopt;
  result.superseded = (flags & superseded_bit) != 0;
  if ((flags & of_sibling_bit) != 0) {
    auto index = in.varint();
    if (!in.ok() || index >= r.siblings.size())
      return std::nullopt;
    const auto& s = r.siblings[index];
    result.id = s.id;
    result.stamp = s.stamp;
    result.request = s.request;
  } else {
    auto id = decode_dot(in, r.seen.vector());
    if (!id)
      return std::nullopt;
    result.id = *id;
    result.stamp = in.varint();
    result.request = decode_request(in);
  }
  if (!in.ok() || !result.request)
    return std::nullopt;
  return result;
}

bool decode_siblings(byte_reader& in, record& r) {
  auto n = in.varint();
  if (!in.ok() || n > in.remaining() / min_sibling_size)
    return false;
  r.siblings.reserve(n);
  for (; n > 0; --n) {
    auto s = decode_sibling(in, r.seen);
    if (!s || (!r.siblings.empty() && !(r.siblings.back().id < s->id)))
      return false;
    r.siblings.push_back(*s);
  }
  return true;
}

bool decode_all_executed(byte_reader& in, record& r) {
  auto n = in.varint();
  if (!in.ok() || n > record::max_executed)
    return false;
  r.executed.reserve(n);
  for (; n > 0; --n) {
    auto e = decode_executed(in, r);
    if (!e)
      return false;
    if (!r.executed.empty()) {
      const auto& newer = r.executed.back();
      if (!(std::tie(e->stamp, e->id) < std::tie(newer.stamp, newer.id)))
        return false;
    }
    r.executed.push_back(*e);
  }
  return true;
}

} // namespace

void encode(const record& r, std::string& out) {
  size_t size = 16 + 20 * (r.seen.vector().size() + r.seen.singles().size())
                + 48 * (r.siblings.size() + r.executed.size());
  for (const auto& s : r.siblings)
    size += s.value.size() + s.lineage.size();
  out.reserve(out.size() + size);
  byte_writer writer{out};
  writer.u8(record_format);
  encode(r.seen, writer);
  writer.varint(r.siblings.size());
  for (const auto& s : r.siblings) {
    // Bytes that cannot be decoded again would be a loss.
    COVEY_CHECK(r.seen.covers(s.id));
    encode_sibling(s, r.seen, writer);
  }
  writer.varint(r.executed.size());
  for (const auto& e : r.executed)
    encode_executed(e, r, writer);
  std::string extension;
  for (const auto& s : r.siblings)
    if (s.id.inc == update_incarnation && !s.lineage.empty()) {
      byte_writer{extension}.u8(lineage_tag);
      byte_writer{extension}.bytes(s.lineage);
      break;
    }
  writer.bytes(extension);
}

bool decode_into(record& out, std::string_view bytes) {
  out.clear();
  byte_reader in{bytes};
  if (in.u8() != record_format || !out.seen.decode(in)
      || !decode_siblings(in, out) || !decode_all_executed(in, out))
    return false;
  // The rest of the extension is for later releases.
  byte_reader extension{in.bytes()};
  if (extension.u8() == lineage_tag)
    for (auto& s : out.siblings)
      if (s.id.inc == update_incarnation) {
        s.lineage = extension.bytes();
        break;
      }
  return in.done();
}

[[gnu::flatten]] std::optional<single_value>
read_single_value(std::string_view bytes) {
  byte_reader in{bytes};
  if (in.u8() != record_format)
    return std::nullopt;
  auto entries = in.varint();
  auto vector = in;
  skip_vector_entries(in, entries);
  for (auto singles = in.varint(); singles > 0 && in.ok(); --singles) {
    if (in.varint() == 0)
      in.u64();
    in.varint();
  }
  std::optional<single_value> result{std::in_place};
  result->context = bytes.substr(1, bytes.size() - 1 - in.remaining());
  auto siblings = in.varint();
  auto index = in.varint();
  auto& value = result->value;
  if (index != 0)
    skip_vector_entries(vector, index - 1);
  value.id.inc = index != 0 ? vector.u64() : in.u64();
  value.id.counter = in.varint();
  if (siblings != 1 || index > entries || !decode_after_dot(in, value))
    result.reset();
  return result;
}

std::optional<record> decode_record(std::string_view bytes) {
  record result;
  if (!decode_into(result, bytes))
    return std::nullopt;
  return result;
}

} // namespace covey::core
