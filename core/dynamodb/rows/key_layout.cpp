#include "covey/core/dynamodb/rows/key_layout.hpp"

#include "covey/core/base/sha256.hpp"
#include "covey/core/dynamodb/values/api_error.hpp"

#include <algorithm>

namespace covey::core::dynamodb {

namespace {

// A group is '{', the table, the part, the digest of a partition key, and '}'.
// Each byte between the braces has its high bit set and carries seven bits.
constexpr size_t table_digits = 5;
constexpr size_t part_digits = 3;
constexpr size_t digest_digits = 18;
constexpr size_t position_digits = 9;
constexpr size_t part_end = 1 + table_digits + part_digits;
constexpr size_t group_bytes = part_end + digest_digits + 1;
/// Of the digest, for segments and shards.
constexpr size_t hash_digits = 4;
constexpr uint64_t hash_count = uint64_t{1} << 7 * hash_digits;
constexpr size_t short_digest_bytes = 16;
/// Entries with equal index keys are in the order of this much of the table's
/// sort key.
constexpr size_t tie_bytes = 64;

// DO NOT CHANGE: the byte after a group is stored.
constexpr char item_tag = 1;
constexpr char local_entry_tag = 2;
constexpr char delivery_tag = 3;

constexpr std::string_view token_group = "{\xfe";

void append_digits(std::string& out, uint64_t x, size_t digits) {
  while (digits-- > 0)
    out += static_cast<char>(0x80 | (x >> 7 * digits & 0x7f));
}

uint64_t read_digits(std::string_view key, size_t offset, size_t digits) {
  uint64_t result = 0;
  for (auto x : key.substr(std::min(offset, key.size()), digits))
    result = result << 7 | (static_cast<uint8_t>(x) & 0x7fU);
  return result;
}

std::string table_prefix(uint32_t table) {
  std::string result{"{"};
  append_digits(result, table, table_digits);
  return result;
}

std::string part_prefix(uint32_t table, part_number part) {
  auto result = table_prefix(table);
  append_digits(result, part, part_digits);
  return result;
}

void end_group(std::string& out, const sha256_digest& digest) {
  for (size_t i = 0; i < digest_digits; ++i)
    out += static_cast<char>(digest[i] | 0x80);
  out += '}';
}

const std::string& value_of(const item& x, const key_attribute& key) {
  const auto* found = find_attribute(x, key.name);
  if (found == nullptr)
    refuse("The provided key element does not match the schema");
  return found->bytes;
}

/// The start of the keys of one partition key. `value(i)` is its attribute.
template <class Value>
std::string collection_prefix(const table_schema& schema,
                              const index_schema* index, Value value) {
  auto is_local = index != nullptr && index->is_local;
  auto count = (index != nullptr ? index->keys : schema.keys).partition.size();
  std::string leading;
  for (size_t i = 0; i + 1 < count; ++i)
    byte_writer{leading}.bytes(value(i));
  auto result
    = part_prefix(schema.id, index == nullptr || is_local ? 0 : index->part);
  result.reserve(2 * group_bytes);
  end_group(result, sha256({leading, value(count - 1)}));
  result += is_local ? local_entry_tag : item_tag;
  if (is_local)
    append_digits(result, index->part, part_digits);
  return result;
}

/// Groups of eight bytes, each followed by its length, or by 9 if more follow.
void append_terminated(std::string& out, std::string_view bytes) {
  for (; bytes.size() > 8; bytes.remove_prefix(8))
    out.append(bytes.substr(0, 8)) += '\x09';
  out.append(bytes).append(8 - bytes.size(), '\0')
    += static_cast<char>(bytes.size());
}

/// The keys that have `value` after `prefix`. An item's key ends with its
/// value.
key_span keys_with_value(std::string prefix, std::string_view value,
                         bool is_entry) {
  if (!is_entry)
    return {prefix.append(value), prefix + '\0'};
  append_terminated(prefix, value);
  return keys_with_prefix(prefix);
}

key_span keys_with_condition(const std::string& prefix, const sort_condition& x,
                             bool is_entry) {
  auto all = keys_with_prefix(prefix);
  auto equal = keys_with_value(prefix, x.value.bytes, is_entry);
  switch (x.what) {
    case expression::kind::less:
      return {all.first, equal.first};
    case expression::kind::less_or_equal:
      return {all.first, equal.end};
    case expression::kind::greater:
      return {equal.end, all.end};
    case expression::kind::greater_or_equal:
      return {equal.first, all.end};
    case expression::kind::between:
      return {equal.first, keys_with_value(prefix, x.high.bytes, is_entry).end};
    case expression::kind::begins_with: {
      auto end = keys_with_prefix(x.value.bytes).end;
      return {equal.first, end.empty()
                             ? all.end
                             : keys_with_value(prefix, end, is_entry).first};
    }
    default:
      return equal;
  }
}

key_span keys_of_segment(uint32_t table, part_number part,
                         const range_read& x) {
  auto all = keys_of_part(table, part);
  auto start = [&](uint64_t segment) {
    auto result = all.first;
    append_digits(result, segment * hash_count / x.segments, hash_digits);
    return result;
  };
  return {start(x.segment),
          x.segment + 1 < x.segments ? start(x.segment + 1) : all.end};
}

std::string catalog_key(char kind, std::string_view rest = {}) {
  return (std::string{catalog_group} += kind).append(rest);
}

} // namespace

key_span keys_of_table(uint32_t table) {
  return keys_with_prefix(table_prefix(table));
}

key_span keys_of_part(uint32_t table, part_number part) {
  return keys_with_prefix(part_prefix(table, part));
}

uint32_t table_of_key(std::string_view key) {
  auto offset = key.rfind(catalog_group, 0) == 0 ? catalog_group.size() + 1 : 1;
  return static_cast<uint32_t>(read_digits(key, offset, table_digits));
}

part_number part_of_key(std::string_view key) {
  auto is_local = holds_item(key) && key[group_bytes] == local_entry_tag;
  return static_cast<part_number>(read_digits(
    key, is_local ? group_bytes + 1 : 1 + table_digits, part_digits));
}

bool holds_item(std::string_view key) {
  return key.size() > group_bytes && key[group_bytes] != delivery_tag;
}

std::string item_key(const table_schema& schema, const item& x) {
  auto result = collection_prefix(
    schema, nullptr, [&](size_t i) -> auto& {
      return value_of(x, schema.keys.partition[i]);
    });
  for (const auto& key : schema.keys.sort)
    result += value_of(x, key);
  return result;
}

std::string entry_key(const table_schema& schema, const index_schema& index,
                      const item& x) {
  auto result = collection_prefix(
    schema, &index, [&](size_t i) -> auto& {
      return value_of(x, index.keys.partition[i]);
    });
  for (const auto& key : index.keys.sort)
    append_terminated(result, value_of(x, key));
  auto own = item_key(schema, x);
  append_terminated(result,
                    std::string_view{own}.substr(group_bytes + 1, tie_bytes));
  return result.append(sha256({own}).data(), short_digest_bytes);
}

key_span keys_of_read(const table_schema& schema, const range_read& x) {
  const auto* index = schema.find_index(x.index);
  key_span result;
  if (x.partition.empty()) {
    auto is_global = index != nullptr && !index->is_local;
    result = keys_of_segment(schema.id, is_global ? x.index : 0, x);
  } else {
    auto prefix = collection_prefix(
      schema,
      index, [&x](size_t i) -> auto& { return x.partition.at(i).bytes; });
    result = keys_with_prefix(prefix);
    for (const auto& condition : x.sort)
      result = keys_with_condition(std::string{result.first}, condition,
                                   index != nullptr);
  }
  if (!x.after)
    return result;
  auto after = index != nullptr ? entry_key(schema, *index, *x.after)
                                : item_key(schema, *x.after);
  if (!result.has(after))
    refuse(
      x.partition.empty()
        ? "The provided starting key is invalid: Invalid ExclusiveStartKey. "
          "Please use ExclusiveStartKey with correct Segment. TotalSegments: "
            + std::to_string(x.segments)
            + " Segment: " + std::to_string(x.segment)
      : after.compare(0, group_bytes, result.first, 0, group_bytes) == 0
        ? "The provided starting key does not match the range key predicate"
        : "The provided starting key is outside query boundaries based on "
          "provided conditions");
  return x.is_reverse ? key_span{result.first, after}
                      : key_span{after + '\0', result.end};
}

std::string deliveries_prefix(std::string_view of_item) {
  return (std::string{of_item.substr(0, group_bytes)} += delivery_tag)
    .append(sha256({of_item}).data(), short_digest_bytes);
}

std::string_view prefix_of_delivery(std::string_view key) {
  return key.substr(0, group_bytes + 1 + short_digest_bytes);
}

uint32_t shard_of_item(std::string_view key, uint32_t shards) {
  return static_cast<uint32_t>(read_digits(key, part_end, hash_digits)
                               % shards);
}

std::string counter_key(const shard_address& shard) {
  auto result = part_prefix(shard.table, shard.stream);
  append_digits(result, shard.shard, 1);
  return result.append(position_digits + 1, '\xff');
}

std::string stream_record_key(std::string_view counter, uint64_t position) {
  std::string result{counter.substr(0, part_end + 1)};
  append_digits(result, position, position_digits);
  return result;
}

std::string with_end_offset(std::string record_key, uint64_t offset) {
  append_digits(record_key, offset, position_digits);
  return record_key;
}

uint64_t end_offset_of(std::string_view record_key) {
  return read_digits(record_key, part_end + 1 + position_digits,
                     position_digits);
}

std::string token_key(std::string_view user, std::string_view token) {
  std::string result{token_group};
  end_group(result, sha256({user, {"\0", 1}, token}));
  return result;
}

std::string catalog_counter_key() {
  return catalog_key('c');
}

std::string record_key(uint32_t table) {
  auto result = catalog_key('i');
  append_digits(result, table, table_digits);
  return result;
}

std::string name_key(std::string_view name) {
  return catalog_key('n', name);
}

std::string stream_tables_prefix(std::string_view name) {
  return name.empty() ? catalog_key('s') : catalog_key('s', name) + '\0';
}

std::string backup_key(std::string_view table, std::string_view id) {
  return table.empty() ? catalog_key('b')
                       : (catalog_key('b', table) + '\0').append(id);
}

std::string archive_job_key(std::string_view subject) {
  return catalog_key('w', subject);
}

uint64_t work_mark::pack() const {
  return first | uint64_t{static_cast<uint8_t>(what)} << 60
         | uint64_t{table & 0x3ffffU} << 42 | std::min(due_ms, max_ms);
}

work_mark work_mark::unpack(uint64_t expires_at_ms) {
  return {static_cast<kind>(expires_at_ms >> 60 & 3),
          static_cast<uint32_t>(expires_at_ms >> 42 & 0x3ffff),
          expires_at_ms & max_ms};
}

} // namespace covey::core::dynamodb
