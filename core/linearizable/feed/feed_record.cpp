#include "covey/core/linearizable/feed/feed_record.hpp"

namespace covey::core {

namespace {

// DO NOT CHANGE: the bits of a record's first byte are stored.
constexpr unsigned feed_kind_mask = 7;
constexpr unsigned feed_flag_new = 8;
constexpr unsigned feed_flag_omits = 16;
constexpr unsigned feed_flag_old_value = 32;
constexpr unsigned feed_flag_value = 64;
constexpr unsigned feed_flag_elements = 128;

} // namespace

void write_feed_record(byte_writer& out, const feed_record& x) {
  out.u8(static_cast<uint8_t>(
    static_cast<unsigned>(x.what) | (x.is_new ? feed_flag_new : 0)
    | (x.omits_values ? feed_flag_omits : 0)
    | (x.old_value ? feed_flag_old_value : 0) | (x.value ? feed_flag_value : 0)
    | (x.elements ? feed_flag_elements : 0)));
  out.u8(static_cast<uint8_t>(x.type));
  out.varint(x.version.era);
  out.varint(x.version.counter);
  out.varint(x.time_ms);
  out.varint(x.expires_at_ms);
  out.bytes(x.key);
  out.bytes(x.command);
  if (x.old_value)
    out.bytes(*x.old_value);
  if (x.value)
    out.bytes(*x.value);
  if (x.elements)
    out.bytes(*x.elements);
}

feed_record read_feed_record(byte_reader& in) {
  feed_record x;
  unsigned flags = in.u8();
  x.what = static_cast<feed_record::kind>(flags & feed_kind_mask);
  x.is_new = (flags & feed_flag_new) != 0;
  x.omits_values = (flags & feed_flag_omits) != 0;
  x.type = static_cast<value_kind>(in.u8());
  x.version = {in.varint(), in.varint()};
  x.time_ms = in.varint();
  x.expires_at_ms = in.varint();
  x.key = in.bytes();
  x.command = in.bytes();
  if ((flags & feed_flag_old_value) != 0)
    x.old_value = in.bytes();
  if ((flags & feed_flag_value) != 0)
    x.value = in.bytes();
  if ((flags & feed_flag_elements) != 0)
    x.elements = in.bytes();
  // Fails the reader.
  if (x.what > feed_record::kind::flush || x.type > value_kind::stream)
    in.raw(in.remaining() + 1);
  return x;
}

void feed_page::add(const feed_position& at, const feed_record& x) {
  byte_writer out{records};
  out.varint(at.era);
  out.varint(at.counter);
  write_feed_record(out, x);
}

bool feed_page::for_each(
  const std::function<void(const feed_position&, const feed_record&)>& f)
  const {
  byte_reader in{records};
  while (in.remaining() > 0) {
    feed_position at{in.varint(), in.varint()};
    auto x = read_feed_record(in);
    if (!in.ok())
      return false;
    f(at, x);
  }
  return true;
}

} // namespace covey::core
