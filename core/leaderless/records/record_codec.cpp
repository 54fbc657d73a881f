// Bytes of records, format 1: docs/internals/format/record.md.

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/check.hpp"
#include "covey/core/leaderless/records/context_decoder.hpp"
#include "covey/core/leaderless/records/record.hpp"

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

/// `out` must have its default values.
bool decode_sibling(byte_reader& in, const context& seen, sibling& out) {
  if (!context_decoder::read(in, seen.vector(), out.id) || !seen.covers(out.id))
    return false;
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

bool decode_executed(byte_reader& in, const record& r, executed_request& out) {
  auto flags = in.u8();
  if ((flags & ~(superseded_bit | of_sibling_bit)) != 0)
    return false;
  out.superseded = (flags & superseded_bit) != 0;
  if ((flags & of_sibling_bit) != 0) {
    auto index = in.varint();
    if (index >= r.siblings.size())
      return false;
    const auto& s = r.siblings[index];
    out.id = s.id;
    out.stamp = s.stamp;
    out.request = s.request;
  } else {
    if (!context_decoder::read(in, r.seen.vector(), out.id))
      return false;
    out.stamp = in.varint();
    out.request = decode_request(in);
  }
  return static_cast<bool>(out.request);
}

bool decode_siblings(byte_reader& in, size_t max_siblings, record& r) {
  auto n = in.varint();
  if (n > max_siblings)
    return false;
  if (n > r.siblings.capacity())
    r.siblings.reserve(n);
  for (dot previous; n > 0; --n) {
    auto& s = r.siblings.emplace_back();
    if (!decode_sibling(in, r.seen, s) || !(previous < s.id))
      return false;
    previous = s.id;
  }
  return true;
}

bool decode_all_executed(byte_reader& in, record& r) {
  auto n = in.varint();
  if (n > record::max_executed)
    return false;
  if (n > r.executed.capacity())
    r.executed.reserve(n);
  for (size_t i = 0; i < n; ++i) {
    auto& e = r.executed.emplace_back();
    if (!decode_executed(in, r, e) || (i > 0 && !newer(r.executed[i - 1], e)))
      return false;
  }
  return true;
}

/// Flattened, so that the reader stays in registers.
[[gnu::flatten, gnu::noinline]] bool
decode_whole(std::string_view bytes, size_t max_siblings, record& out) {
  out.siblings.clear();
  out.executed.clear();
  byte_reader in{bytes};
  if (in.u8() != record_format || !context_decoder::read(in, out.seen))
    return false;
  if (!decode_siblings(in, max_siblings, out) || !decode_all_executed(in, out))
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

} // namespace

void encode(const record& r, std::string& out) {
  size_t size = 16 + 20 * (r.seen.vector().size() + r.seen.singles().size())
                + 48 * (r.siblings.size() + r.executed.size());
  for (const auto& s : r.siblings)
    size += s.value.size() + s.lineage.size();
  if (out.size() + size > out.capacity())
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
  return decode_whole(bytes, bytes.size() / min_sibling_size, out);
}

std::optional<sibling> read_single_value(std::string_view bytes) {
  static thread_local record scratch;
  if (!decode_whole(bytes, 1, scratch) || scratch.siblings.empty())
    return std::nullopt;
  return scratch.siblings.front();
}

std::optional<record> decode_record(std::string_view bytes) {
  record result;
  if (!decode_into(result, bytes))
    return std::nullopt;
  return result;
}

} // namespace covey::core
