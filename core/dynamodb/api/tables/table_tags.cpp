// The tags of a table, including those that configure covey.

#include "covey/core/dynamodb/api/tables/table_tags.hpp"

#include "covey/core/base/text.hpp"
#include "covey/core/dynamodb/api/tables/resource_names.hpp"
#include "covey/core/dynamodb/rows/item_requests.hpp"

namespace covey::core::dynamodb {

namespace {

constexpr size_t max_tags = 50;
constexpr size_t max_tag_key_length = 128;
constexpr size_t max_tag_value_length = 256;
constexpr size_t max_tag_set_bytes = 10'240;
constexpr std::string_view synchronous_tag = "covey:synchronous-indexes";

/// A setting whose value is a number from 1 to `max`.
struct number_tag {
  std::string_view name;
  int64_t max = 0;
  int64_t by_default = 0;

  uint64_t value_in(const tag_map& tags) const {
    auto i = tags.find(name);
    return static_cast<uint64_t>(
      i == tags.end() ? by_default
                      : to_integer(i->second).value_or(by_default));
  }
};

constexpr int64_t max_retention_s = stream_retention_ms / 1000;
constexpr number_tag shards_tag{"covey:stream-shards", max_stream_shards, 1};
/// By default, only the budget of the table's streams limits a shard.
constexpr number_tag size_tag{"covey:stream-mb", 1 << 20, 1 << 20};
constexpr number_tag retention_tag{"covey:stream-retention-s", max_retention_s,
                                   max_retention_s};

/// Unlike DynamoDB, it takes every character beyond ASCII for a letter.
bool is_tag_text(std::string_view x, size_t max_length) {
  constexpr std::string_view punctuation = " +-=._:/@";
  size_t length = 0;
  for (auto c : x) {
    auto byte = static_cast<uint8_t>(c);
    auto is_allowed = byte >= 0x80 || (c >= 'a' && c <= 'z')
                      || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9')
                      || punctuation.find(c) != std::string_view::npos;
    if ((byte & 0xc0) != 0x80)
      ++length;
    if (!is_allowed || length > max_length)
      return false;
  }
  return true;
}

void check_count(size_t tags) {
  if (tags > max_tags)
    refuse(
      "Number of Tags exceed the current limit for the provided ResourceArn");
}

std::string read_key(const std::optional<json_value>& x) {
  auto key = x ? x->as_string() : "null";
  if (!x || key.empty() || !is_tag_text(key, max_tag_key_length))
    refuse("The Tag Key provided is invalid, Key: " + excerpt_of(key));
  if (lower(key.substr(0, 4)) == "aws:")
    refuse("Tag Key cannot be prefixed with aws:, Key: " + std::string{key});
  return std::string{key};
}

std::string read_value(const std::optional<json_value>& x) {
  auto value = x ? x->as_string() : "null";
  if (!x || !is_tag_text(value, max_tag_value_length))
    refuse("The Tag Value provided is invalid, Value: " + excerpt_of(value));
  return std::string{value};
}

void check_meaning(const std::string& key, const std::string& value) {
  if (key == synchronous_tag) {
    if (value != "true" && value != "false")
      refuse("The tag " + key + " must be true or false, not '" + value + "'");
    return;
  }
  for (const auto& tag : {shards_tag, size_tag, retention_tag}) {
    if (key != tag.name)
      continue;
    if (auto number = to_integer(value).value_or(0);
        number < 1 || number > tag.max)
      refuse(("The tag " + key + " must be a number from 1 to "
              + std::to_string(tag.max) + ", not '")
               .append(value)
             + "'");
    return;
  }
  if (lower(key.substr(0, setting_tag_prefix.size())) == setting_tag_prefix)
    refuse("The tag " + key + " is unknown. The prefix covey: is reserved for "
           + std::string{synchronous_tag} + ", " + std::string{shards_tag.name}
           + ", " + std::string{size_tag.name} + " and "
           + std::string{retention_tag.name});
}

} // namespace

tag_map read_tags(json_value list) {
  check_count(list.size());
  tag_map result;
  list.for_each_element([&result](json_value tag) {
    auto key = read_key(tag.find("Key"));
    auto value = read_value(tag.find("Value"));
    check_meaning(key, value);
    if (!result.emplace(key, std::move(value)).second)
      refuse("Duplicate Tag Keys provided as input: Duplicate Tag Key found "
             + key);
  });
  return result;
}

std::vector<std::string> read_tag_keys(json_value list) {
  check_count(list.size());
  std::vector<std::string> result;
  list.for_each_element([&result](json_value key) {
    result.push_back(read_key(key));
  });
  return result;
}

void change_tags(table_record& table, const tag_map& added,
                 const std::vector<std::string>& removed) {
  auto settings = decode_table_settings(table.settings);
  auto& tags = settings.tags;
  for (const auto& [key, value] : added)
    tags[key] = value;
  for (const auto& key : removed)
    tags.erase(key);
  check_count(tags.size());
  size_t bytes = 0;
  for (const auto& [key, value] : tags)
    bytes += key.size() + value.size();
  if (bytes > max_tag_set_bytes)
    refuse("Tag set size " + std::to_string(bytes)
           + " bytes is above max size limit of "
           + std::to_string(max_tag_set_bytes) + " bytes");
  auto synchronous = tags.find(synchronous_tag);
  table.schema.has_synchronous_indexes
    = synchronous != tags.end() && synchronous->second == "true";
  table.settings = encode(settings);
}

uint32_t stream_shards(const tag_map& tags) {
  return static_cast<uint32_t>(shards_tag.value_in(tags));
}

stream_limits stream_limits_of(const table_record& table) {
  auto tags = decode_table_settings(table.settings).tags;
  return {size_tag.value_in(tags) << 20, retention_tag.value_in(tags) * 1000};
}

} // namespace covey::core::dynamodb
