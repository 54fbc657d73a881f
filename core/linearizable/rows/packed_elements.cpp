#include "covey/core/linearizable/rows/packed_elements.hpp"

#include "covey/core/base/bytes.hpp"

namespace covey::core::packed_elements {

namespace {

[[gnu::always_inline]] inline bool
read_packed_element(byte_reader& in, collection_items::value_type& out) {
  out.first = in.bytes();
  out.second = in.bytes();
  return in.ok();
}

} // namespace

size_t size_of(std::string_view field, std::string_view value) {
  return field.size() + value.size() + (field.size() < 128 ? 1 : 2)
         + (value.size() < 128 ? 1 : 2);
}

void append(std::string_view field, std::string_view value, std::string& out) {
  byte_writer writer{out};
  writer.bytes(field);
  writer.bytes(value);
}

std::optional<position> find(std::string_view bytes, std::string_view field) {
  byte_reader in{bytes};
  collection_items::value_type next;
  while (in.remaining() > 0) {
    auto left = in.remaining();
    if (!read_packed_element(in, next))
      return std::nullopt;
    // Most fields differ in their first byte, which needs no call.
    auto order
      = next.first.empty() || field.empty() || next.first[0] == field[0]
          ? next.first.compare(field)
          : static_cast<uint8_t>(next.first[0])
              - static_cast<uint8_t>(field[0]);
    if (order == 0)
      return position{bytes.size() - left, left - in.remaining(), next.second};
    if (order > 0)
      return position{bytes.size() - left};
  }
  return position{bytes.size()};
}

bool decode(std::string_view bytes, collection_items& out) {
  byte_reader in{bytes};
  while (in.remaining() > 0)
    if (!read_packed_element(in, out.emplace_back()))
      return false;
  return true;
}

} // namespace covey::core::packed_elements
