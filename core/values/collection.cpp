#include "covey/core/values/collection.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/values/hash_value.hpp"

#include <algorithm>
#include <array>

namespace covey::core {

namespace {

/// The header of a string that needs one.
constexpr std::string_view escape{"\x00\xc0\x7e\x59\xfe\x1d\x01\x00\x00", 9};
/// Precedes the kind of a hash or set. No text or common file begins like this.
constexpr auto magic = escape.substr(0, 6);
/// Precedes the other kinds. It is an empty hash, which nothing may follow, so
/// no value that release 056316c can read begins with it.
constexpr auto extension = escape.substr(0, 8);

/// Removes the header, if `value` has that of a collection.
value_kind take_header(std::string_view& value) {
  auto is_extended = value.size() > extension.size()
                     && value.substr(0, extension.size()) == extension;
  auto size = is_extended ? extension.size() : magic.size();
  if (value.size() <= size || value.substr(0, magic.size()) != magic)
    return value_kind::string;
  auto kind = static_cast<value_kind>(value[size]);
  if (kind > value_kind::stream || is_extended != (kind > value_kind::set))
    return value_kind::string;
  value.remove_prefix(size + 1);
  return kind;
}

/// Returns false if the items are malformed.
template <class Visitor>
bool visit_items(std::string_view bytes, value_kind kind, Visitor visit) {
  byte_reader in{bytes};
  auto count = in.varint();
  std::string_view previous;
  for (uint64_t i = 0; i < count && in.ok(); ++i) {
    auto field = in.bytes();
    if (i > 0 && field <= previous)
      return false;
    visit(field, kind != value_kind::set ? in.bytes() : std::string_view{});
    previous = field;
  }
  return in.done();
}

bool before(const collection_items::value_type& x, std::string_view field) {
  return x.first < field;
}

} // namespace

const char* to_string(value_kind x) {
  constexpr std::array names{"string", "hash", "set", "list", "zset", "stream"};
  return names.at(static_cast<size_t>(x));
}

value_kind kind_of(std::string_view value) {
  auto kind = take_header(value);
  return kind != value_kind::string
             && visit_items(value, kind, [](auto, auto) {})
           ? kind
           : value_kind::string;
}

bool is_escaped_string(std::string_view value) {
  auto size = value.size();
  while (value.substr(0, escape.size()) == escape)
    value.remove_prefix(escape.size());
  return value.size() < size && kind_of(value) != value_kind::string;
}

std::string pack_string(std::string text) {
  if (kind_of(text) != value_kind::string || is_escaped_string(text))
    text.insert(0, escape);
  return text;
}

std::string unpack_string(std::string value) {
  if (is_escaped_string(value))
    value.erase(0, escape.size());
  return value;
}

bool has_expiring_fields(value_kind kind, const collection_items& items) {
  return kind == value_kind::hash
         && std::any_of(items.begin(), items.end(), [](const auto& x) {
              return decode_hash_value(x.second).expires_at_ms != 0;
            });
}

std::string leaderless_refusal(value_kind kind, const collection_items& items) {
  auto expires = has_expiring_fields(kind, items);
  if (kind <= value_kind::set && !expires)
    return {};
  return std::string{"a "} + to_string(kind)
         + (expires ? " with expiring fields" : "")
         + " needs a keyspace with the policy 'linearizable'";
}

std::string leaderless_refusal(std::string_view packed_value) {
  auto kind = kind_of(packed_value);
  auto fields = decode_items(packed_value, value_kind::hash);
  return leaderless_refusal(kind,
                            std::move(fields).value_or(collection_items{}));
}

std::optional<collection_items>
decode_items(std::optional<std::string_view> value, value_kind kind) {
  collection_items result;
  if (!value)
    return result;
  if (kind == value_kind::string || take_header(*value) != kind)
    return std::nullopt;
  result.reserve(std::min(byte_reader{*value}.varint(), value->size()));
  auto is_valid = visit_items(*value, kind, [&](auto field, auto held) {
    result.emplace_back(field, held);
  });
  return is_valid ? std::optional{std::move(result)} : std::nullopt;
}

std::string encode_items(const collection_items& items, value_kind kind) {
  std::string result{kind <= value_kind::set ? magic : extension};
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
