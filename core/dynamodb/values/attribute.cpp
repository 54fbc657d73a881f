// Items: their attributes by name, their size and their stored form.

#include "covey/core/dynamodb/values/attribute.hpp"

#include "covey/core/dynamodb/values/api_error.hpp"
#include "covey/core/dynamodb/values/number.hpp"

#include <algorithm>
#include <array>

namespace covey::core::dynamodb {

namespace {

constexpr std::array<std::string_view, 10> type_names{
  "NULL", "BOOL", "N", "S", "B", "NS", "SS", "BS", "L", "M"};

// It only protects the stack; writers enforce `max_nesting`.
constexpr size_t max_stored_nesting = 4 * max_nesting;
// A damaged count must not allocate much.
constexpr size_t max_reserved_members = 1024;

template <class Item>
auto position_of(Item& x, std::string_view name) {
  return std::lower_bound(x.begin(), x.end(), name,
                          [](const field& y, std::string_view wanted) {
                            return y.name < wanted;
                          });
}

/// Whether `x` takes at most that many levels. A scalar or a set takes one.
bool fits_levels(const attribute& x, size_t levels) {
  if (levels == 0)
    return false;
  if (x.type == attribute_type::list)
    return std::all_of(x.elements.begin(), x.elements.end(),
                       [levels](const attribute& y) {
                         return fits_levels(y, levels - 1);
                       });
  return std::all_of(x.fields.begin(), x.fields.end(),
                     [levels](const field& y) {
                       return fits_levels(y.value, levels - 1);
                     });
}

void require_intact(bool is_intact) {
  if (!is_intact)
    throw api_error{"InternalServerError", "A stored item is damaged"};
}

template <class Member>
size_t read_count(byte_reader& in, std::vector<Member>& members) {
  auto count = in.varint();
  require_intact(in.ok() && count <= in.remaining());
  members.reserve(std::min<size_t>(count, max_reserved_members));
  return count;
}

/// `x` has its type already.
void read_scalar(byte_reader& in, attribute& x) {
  x.bytes = in.bytes();
  require_intact(
    in.ok()
    && (x.type != attribute_type::number || is_encoded_number(x.bytes)));
}

void read_set(byte_reader& in, attribute& x) {
  auto count = read_count(in, x.elements);
  require_intact(count > 0);
  for (size_t i = 0; i < count; ++i) {
    auto& member = x.elements.emplace_back();
    member.type = type_of_set_members(x.type);
    read_scalar(in, member);
    require_intact(i == 0 || x.elements[i - 1].bytes < member.bytes);
  }
}

void read_value(byte_reader& in, attribute& x, size_t level);

void read_fields(byte_reader& in, item& x, size_t level) {
  auto count = read_count(in, x);
  for (size_t i = 0; i < count; ++i) {
    auto& next = x.emplace_back();
    next.name = in.bytes();
    require_intact(i == 0 || x[i - 1].name < next.name);
    read_value(in, next.value, level);
  }
}

void read_value(byte_reader& in, attribute& x, size_t level) {
  auto type = in.u8();
  require_intact(in.ok() && type < type_names.size()
                 && level <= max_stored_nesting);
  x.type = static_cast<attribute_type>(type);
  switch (x.type) {
    case attribute_type::null:
      return;
    case attribute_type::boolean: {
      auto value = in.u8();
      require_intact(in.ok() && value <= 1);
      x.bytes = value == 1 ? "1" : "";
      return;
    }
    case attribute_type::number:
    case attribute_type::string:
    case attribute_type::binary:
      return read_scalar(in, x);
    case attribute_type::number_set:
    case attribute_type::string_set:
    case attribute_type::binary_set:
      return read_set(in, x);
    case attribute_type::list:
      for (auto n = read_count(in, x.elements); n > 0; --n)
        read_value(in, x.elements.emplace_back(), level + 1);
      return;
    case attribute_type::map:
      return read_fields(in, x.fields, level + 1);
  }
}

void skip_value(byte_reader& in, size_t level) {
  auto type = static_cast<attribute_type>(in.u8());
  require_intact(in.ok() && level <= max_stored_nesting);
  switch (type) {
    case attribute_type::null:
      return;
    case attribute_type::boolean:
      in.u8();
      return;
    case attribute_type::number:
    case attribute_type::string:
    case attribute_type::binary:
      in.bytes();
      return;
    default:
      break;
  }
  // The member of a set has no type, and that of a list has no name.
  for (auto n = in.varint(); n > 0 && in.ok(); --n) {
    if (type != attribute_type::list)
      in.bytes();
    if (type == attribute_type::list || type == attribute_type::map)
      skip_value(in, level + 1);
  }
}

} // namespace

std::string_view name_of(attribute_type x) {
  return type_names[static_cast<size_t>(x)];
}

std::optional<attribute_type> parse_attribute_type(std::string_view name) {
  for (size_t i = 0; i < type_names.size(); ++i)
    if (type_names[i] == name)
      return static_cast<attribute_type>(i);
  return std::nullopt;
}

attribute_type type_of_set_members(attribute_type x) {
  if (x == attribute_type::number_set)
    return attribute_type::number;
  return x == attribute_type::string_set ? attribute_type::string
                                         : attribute_type::binary;
}

bool operator==(const attribute& x, const attribute& y) {
  return x.type == y.type && x.bytes == y.bytes && x.elements == y.elements
         && x.fields == y.fields;
}

bool operator==(const field& x, const field& y) {
  return x.name == y.name && x.value == y.value;
}

const attribute* find_attribute(const item& x, std::string_view name) {
  auto i = position_of(x, name);
  return i != x.end() && i->name == name ? &i->value : nullptr;
}

attribute* find_attribute(item& x, std::string_view name) {
  auto i = position_of(x, name);
  return i != x.end() && i->name == name ? &i->value : nullptr;
}

void set_attribute(item& x, std::string_view name, attribute value) {
  if (auto i = position_of(x, name); i != x.end() && i->name == name)
    i->value = std::move(value);
  else
    x.insert(i, field{std::string{name}, std::move(value)});
}

size_t size_of(const attribute& x) {
  // A list or map counts three bytes, and one more for each member.
  constexpr size_t overhead = 3;
  size_t members = 0;
  for (const auto& element : x.elements)
    members += size_of(element);
  switch (x.type) {
    case attribute_type::null:
    case attribute_type::boolean:
      return 1;
    case attribute_type::number:
      return number_size(x.bytes);
    case attribute_type::string:
    case attribute_type::binary:
      return x.bytes.size();
    case attribute_type::list:
      return overhead + x.elements.size() + members;
    case attribute_type::map:
      return overhead + x.fields.size() + size_of(x.fields);
    default:
      return members;
  }
}

size_t size_of(const item& x) {
  size_t result = 0;
  for (const auto& [name, value] : x)
    result += name.size() + size_of(value);
  return result;
}

bool is_too_deep(const item& x) {
  return !std::all_of(x.begin(), x.end(), [](const field& y) {
    return fits_levels(y.value, max_nesting);
  });
}

void write_attribute(byte_writer& out, const attribute& x) {
  out.u8(static_cast<uint8_t>(x.type));
  switch (x.type) {
    case attribute_type::null:
      return;
    case attribute_type::boolean:
      return out.u8(x.bytes.empty() ? 0 : 1);
    case attribute_type::number:
    case attribute_type::string:
    case attribute_type::binary:
      return out.bytes(x.bytes);
    case attribute_type::number_set:
    case attribute_type::string_set:
    case attribute_type::binary_set:
      out.varint(x.elements.size());
      for (const auto& member : x.elements)
        out.bytes(member.bytes);
      return;
    case attribute_type::list:
      out.varint(x.elements.size());
      for (const auto& element : x.elements)
        write_attribute(out, element);
      return;
    case attribute_type::map:
      return write_item(out, x.fields);
  }
}

void write_item(byte_writer& out, const item& x) {
  out.varint(x.size());
  for (const auto& [name, value] : x) {
    out.bytes(name);
    write_attribute(out, value);
  }
}

attribute read_attribute(byte_reader& in) {
  attribute result;
  read_value(in, result, 1);
  return result;
}

item read_item(byte_reader& in) {
  item result;
  read_fields(in, result, 1);
  return result;
}

item read_part_of_item(byte_reader& in, const std::vector<std::string>& names) {
  item result;
  auto wanted = names.begin();
  for (auto n = in.varint(); n > 0 && wanted != names.end(); --n) {
    auto name = in.bytes();
    while (wanted != names.end() && *wanted < name)
      ++wanted;
    if (wanted == names.end() || *wanted != name) {
      skip_value(in, 1);
      continue;
    }
    auto& next = result.emplace_back();
    next.name = *wanted++;
    read_value(in, next.value, 1);
  }
  require_intact(in.ok());
  return result;
}

} // namespace covey::core::dynamodb
