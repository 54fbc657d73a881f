#include "covey/core/redis/collection.hpp"

#include "covey/core/base/bytes.hpp"

#include <algorithm>
#include <array>

namespace covey::core {

namespace {

/// No text, and no beginning of a file that people keep.
constexpr std::string_view magic{"\x00\xc0\x7e\x59\xfe\x1d", 6};

bool before(const collection_items::value_type& x, std::string_view field) {
  return x.first < field;
}

} // namespace

const char* to_string(value_kind x) {
  constexpr std::array names{"string", "hash", "set", "list", "zset", "stream"};
  return names.at(static_cast<size_t>(x));
}

value_kind kind_of(std::string_view value) {
  if (value.size() <= magic.size() || value.substr(0, magic.size()) != magic)
    return value_kind::string;
  auto kind = static_cast<value_kind>(value[magic.size()]);
  return kind <= value_kind::stream ? kind : value_kind::string;
}

std::optional<collection_items>
decode_items(std::optional<std::string_view> value, value_kind kind) {
  collection_items result;
  if (!value)
    return result;
  if (kind_of(*value) != kind)
    return std::nullopt;
  byte_reader in{value->substr(magic.size() + 1)};
  auto n = in.varint();
  if (n > in.remaining())
    return std::nullopt;
  result.reserve(n);
  for (; n > 0 && in.ok(); --n) {
    auto field = in.bytes();
    auto held = kind != value_kind::set ? in.bytes() : std::string_view{};
    if (!result.empty() && !(result.back().first < field))
      return std::nullopt;
    result.emplace_back(field, held);
  }
  return in.done() ? std::optional{std::move(result)} : std::nullopt;
}

std::string encode_items(const collection_items& items, value_kind kind) {
  std::string result{magic};
  byte_writer out{result};
  out.u8(static_cast<uint8_t>(kind));
  out.varint(items.size());
  for (const auto& [field, held] : items) {
    out.bytes(field);
    if (kind != value_kind::set)
      out.bytes(held);
  }
  return result;
}

collection_items changed(const collection_items& items,
                         const item_changes& changes) {
  collection_items result;
  result.reserve(items.size() + changes.size());
  auto change = changes.begin();
  auto take = [&] {
    if (change->second)
      result.emplace_back(change->first, *change->second);
    ++change;
  };
  for (const auto& x : items) {
    while (change != changes.end() && change->first < x.first)
      take();
    if (change != changes.end() && change->first == x.first)
      take();
    else
      result.push_back(x);
  }
  while (change != changes.end())
    take();
  return result;
}

const std::string_view* find_item(const collection_items& items,
                                  std::string_view field) {
  auto i = std::lower_bound(items.begin(), items.end(), field, before);
  return i != items.end() && i->first == field ? &i->second : nullptr;
}

} // namespace covey::core
