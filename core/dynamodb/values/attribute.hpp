// Items and the values of their attributes.

#pragma once

#include "covey/core/base/bytes.hpp"

#include <optional>
#include <vector>

namespace covey::core::dynamodb {

inline constexpr size_t max_item_bytes = 409'600;
inline constexpr size_t max_nesting = 32;

/// DO NOT REORDER: the numbers are stored.
enum class attribute_type : uint8_t {
  null = 0,
  boolean = 1,
  number = 2,
  string = 3,
  binary = 4,
  number_set = 5,
  string_set = 6,
  binary_set = 7,
  list = 8,
  map = 9,
};

/// "NULL", "BOOL", "N", "S", "B", "NS", "SS", "BS", "L" or "M".
std::string_view name_of(attribute_type x);
std::optional<attribute_type> parse_attribute_type(std::string_view name);
/// `x` is the type of a set.
attribute_type type_of_set_members(attribute_type x);

struct field;
/// Sorted by name as unsigned bytes, each name once.
using item = std::vector<field>;

struct attribute {
  attribute_type type = attribute_type::null;
  /// A string, a binary, or an encoded number. For a boolean, "1" or empty.
  std::string bytes{};
  /// Of a list. Of a set: its members, sorted by `bytes`, each once.
  std::vector<attribute> elements{};
  /// Of a map.
  item fields{};
};

struct field {
  std::string name;
  attribute value;
};

bool operator==(const attribute& x, const attribute& y);
bool operator==(const field& x, const field& y);

/// Null if there is no such attribute.
const attribute* find_attribute(const item& x, std::string_view name);
attribute* find_attribute(item& x, std::string_view name);
void set_attribute(item& x, std::string_view name, attribute value);

/// As DynamoDB counts for its limits and for capacity.
size_t size_of(const attribute& x);
size_t size_of(const item& x);
/// Whether maps and lists are nested more deeply than DynamoDB allows.
bool is_too_deep(const item& x);

// The stored form. Equal values have equal bytes, and an item takes at most
// about 1.25 times its `size_of`, unless it consists of tiny values.
void write_attribute(byte_writer& out, const attribute& x);
void write_item(byte_writer& out, const item& x);
/// These throw an InternalServerError for damaged bytes.
attribute read_attribute(byte_reader& in);
item read_item(byte_reader& in);
/// Only the attributes with these names, which are sorted. It may stop before
/// the end of the item.
item read_part_of_item(byte_reader& in, const std::vector<std::string>& names);

} // namespace covey::core::dynamodb
