#include "covey/core/redis/rdb/payload.hpp"

#include "covey/core/redis/rdb/containers.hpp"
#include "covey/core/redis/rdb/value_reader.hpp"
#include "covey/core/values/hash_value.hpp"

#include <algorithm>

namespace covey::core::rdb {

namespace {

constexpr size_t version_bytes = 2;
constexpr size_t checksum_bytes = 8;
/// Of Redis 5 and 6.
constexpr uint64_t plain_version = 9;
/// The version that has introduced `value_type::stream_2`.
constexpr uint64_t stream_version = 10;
/// The same for `value_type::expiring_hash`.
constexpr uint64_t expiring_hash_version = 12;
constexpr size_t max_payload_bytes = 32 << 20;

void append_length(std::string& bytes, uint64_t x) {
  byte_writer out{bytes};
  if (x < 0x40) {
    out.u8(static_cast<uint8_t>(x));
  } else if (x < 0x4000) {
    out.u16(static_cast<uint16_t>(0x4000 | x));
  } else if (x <= UINT32_MAX) {
    out.u8(0x80);
    out.u32(static_cast<uint32_t>(x));
  } else {
    out.u8(0x81);
    out.u64(x);
  }
}

/// Writes each type in its simplest encoding, which Redis converts.
class payload_writer {
public:
  /// A field that expires after `latest_field_ms` is written with that time.
  explicit payload_writer(uint64_t latest_field_ms = UINT64_MAX)
    : latest_field_ms_(latest_field_ms) {}

  /// The type, followed by the value.
  std::string write(const std::string& packed_value);

private:
  using item = collection_items::value_type;
  using item_iterator = collection_items::const_iterator;

  /// Consecutive items of a stream, with the same prefix in their fields.
  struct item_range {
    item_iterator first;
    item_iterator last;

    auto begin() const {
      return first;
    }
    auto end() const {
      return last;
    }
    size_t size() const {
      return static_cast<size_t>(last - first);
    }
  };

  void length(uint64_t x) {
    append_length(out_, x);
  }
  void string(std::string_view x);
  /// Copies an ID from `in`.
  void id(byte_reader& in);
  void elements(value_kind kind);
  void expiring_hash();
  item_range with_prefix(std::string_view prefix) const;
  void stream();
  void stream_node(item_range entries);
  void stream_group(const item& group);

  uint64_t latest_field_ms_;
  collection_items items_;
  std::string out_;
};

void payload_writer::string(std::string_view x) {
  length(x.size());
  out_ += x;
}

void payload_writer::id(byte_reader& in) {
  length(in.u64());
  length(in.u64());
}

void payload_writer::elements(value_kind kind) {
  out_
    += static_cast<char>(kind == value_kind::list   ? value_type::list
                         : kind == value_kind::set  ? value_type::set
                         : kind == value_kind::hash ? value_type::hash
                                                    : value_type::sorted_set);
  length(items_.size());
  for (const auto& [field, value] : items_) {
    if (kind != value_kind::list)
      string(field);
    if (kind == value_kind::sorted_set)
      append_little_endian(out_, byte_reader{value}.u64(), sizeof(double));
    else if (kind != value_kind::set)
      string(kind == value_kind::hash ? decode_hash_value(value).bytes : value);
  }
}

void payload_writer::expiring_hash() {
  auto earliest_ms = latest_field_ms_;
  for (const auto& x : items_)
    if (auto ms = decode_hash_value(x.second).expires_at_ms; ms != 0)
      earliest_ms = std::min(earliest_ms, ms);
  out_ += static_cast<char>(value_type::expiring_hash);
  append_little_endian(out_, earliest_ms, 8);
  length(items_.size());
  for (const auto& [field, stored] : items_) {
    auto [bytes, ms] = decode_hash_value(stored);
    length(ms != 0 ? std::min(ms, latest_field_ms_) - earliest_ms + 1 : 0);
    string(field);
    string(bytes);
  }
}

payload_writer::item_range
payload_writer::with_prefix(std::string_view prefix) const {
  auto first = std::lower_bound(items_.begin(), items_.end(), item{prefix, {}});
  return {first, std::partition_point(first, items_.end(), [&](const item& x) {
            return x.first.substr(0, prefix.size()) == prefix;
          })};
}

/// Splits the value of an entry's item into its fields and their values.
auto fields_and_values(std::string_view entry) {
  std::pair<std::vector<std::string_view>, std::vector<std::string_view>> parts;
  byte_reader in{entry};
  for (auto n = in.varint() / 2; n > 0 && in.ok(); --n) {
    parts.first.push_back(in.bytes());
    parts.second.push_back(in.bytes());
  }
  return parts;
}

void payload_writer::stream_node(item_range entries) {
  auto base = entries.first->first.substr(1);
  auto base_fields = fields_and_values(entries.first->second).first;
  listpack_writer node;
  node.add_integer(entries.size());
  node.add_integer(0);
  node.add_integer(base_fields.size());
  for (auto field : base_fields)
    node.add(field);
  node.add_integer(0);
  for (const auto& [name, entry] : entries) {
    auto [fields, values] = fields_and_values(entry);
    auto has_same_fields = fields == base_fields;
    node.add_integer(has_same_fields ? entry_has_same_fields : 0);
    byte_reader own_id{name.substr(1)};
    byte_reader base_id{base};
    node.add_integer(own_id.u64() - base_id.u64());
    node.add_integer(own_id.u64() - base_id.u64());
    if (!has_same_fields)
      node.add_integer(fields.size());
    for (size_t i = 0; i < fields.size(); ++i) {
      if (!has_same_fields)
        node.add(fields[i]);
      node.add(values[i]);
    }
    node.add_integer(has_same_fields ? fields.size() + 3
                                     : fields.size() * 2 + 4);
  }
  string(base);
  string(node.finish());
}

void payload_writer::stream_group(const item& group) {
  std::string name{group.first.substr(1)};
  string(byte_reader{name}.bytes());
  byte_reader in{group.second};
  id(in);
  length(in.varint() - 1);
  auto pending = with_prefix("p" + name);
  std::map<std::string_view, std::vector<std::string_view>> owned;
  length(pending.size());
  for (const auto& [field, value] : pending) {
    auto entry = field.substr(1 + name.size());
    byte_reader delivery{value};
    out_ += entry;
    append_little_endian(out_, delivery.varint(), 8);
    length(delivery.varint());
    owned[delivery.raw(delivery.remaining())].push_back(entry);
  }
  auto consumers = with_prefix("h" + name);
  length(consumers.size());
  for (const auto& [field, value] : consumers) {
    auto consumer = field.substr(1 + name.size());
    string(consumer);
    append_little_endian(out_, byte_reader{value}.varint(), 8);
    length(owned[consumer].size());
    for (auto entry : owned[consumer])
      out_ += entry;
  }
}

void payload_writer::stream() {
  // Redis's default for `stream-node-max-entries`.
  constexpr size_t node_entries = 100;
  out_ += static_cast<char>(value_type::stream_2);
  auto entries = with_prefix("e");
  length((entries.size() + node_entries - 1) / node_entries);
  for (auto rest = entries; rest.size() > 0;) {
    auto end
      = rest.first + static_cast<long>(std::min(rest.size(), node_entries));
    stream_node({std::exchange(rest.first, end), end});
  }
  length(entries.size());
  const auto* counters = find_item(items_, "a");
  byte_reader head{counters != nullptr ? *counters : ""};
  byte_reader first{entries.size() > 0 ? entries.first->first.substr(1) : ""};
  id(head);
  id(first);
  id(head);
  length(head.varint());
  auto groups = with_prefix("g");
  length(groups.size());
  for (const auto& group : groups)
    stream_group(group);
}

std::string payload_writer::write(const std::string& packed_value) {
  auto kind = kind_of(packed_value);
  items_ = decode_items(packed_value, kind).value_or(collection_items{});
  if (kind == value_kind::string) {
    out_ += static_cast<char>(value_type::string);
    string(unpack_string(packed_value));
  } else if (kind == value_kind::stream) {
    stream();
  } else if (has_expiring_fields(kind, items_)) {
    expiring_hash();
  } else {
    elements(kind);
  }
  return std::move(out_);
}

std::string with_version_and_checksum(std::string body, uint64_t version) {
  append_little_endian(body, version, version_bytes);
  append_little_endian(body, crc64(0, body), checksum_bytes);
  return body;
}

/// Nothing if the version or the checksum of the payload is wrong.
std::optional<input> open_payload(std::string_view payload) {
  byte_reader sections{payload};
  auto body = sections.raw(payload.size() - version_bytes - checksum_bytes);
  auto version = sections.raw(version_bytes);
  auto checksum = little_endian(sections.raw(checksum_bytes));
  if (!sections.done() || !is_known_version(little_endian(version))
      || crc64(crc64(0, body), version) != checksum)
    return std::nullopt;
  std::optional<input> result{std::in_place,
                              [body]() mutable {
                                return std::exchange(body, {});
                              },
                              max_payload_bytes};
  result->version = little_endian(version);
  return result;
}

} // namespace

std::string encode_payload(const std::string& packed_value) {
  auto body = payload_writer{}.write(packed_value);
  auto type = static_cast<value_type>(body.front());
  return with_version_and_checksum(
    std::move(body), type == value_type::stream_2        ? stream_version
                     : type == value_type::expiring_hash ? expiring_hash_version
                                                         : plain_version);
}

std::string library_record(std::string_view source) {
  std::string result(1, static_cast<char>(opcode::function_library));
  append_length(result, source.size());
  return result.append(source);
}

std::string encode_libraries(const std::vector<std::string>& sources) {
  std::string body;
  for (const auto& x : sources)
    body += library_record(x);
  return with_version_and_checksum(std::move(body), stream_version);
}

payload_status decode_libraries(std::string_view payload,
                                std::vector<std::string>& sources) {
  auto in = open_payload(payload);
  if (!in)
    return payload_status::wrong_version_or_checksum;
  for (size_t bytes = 0; in->ok() && !in->at_end();) {
    if (opcode{in->u8()} != opcode::function_library)
      return payload_status::malformed;
    bytes += sizeof(std::string)
             + sources.emplace_back(in->string().value_or("")).size();
    if (bytes > max_payload_bytes || in->skipped_bytes != 0)
      return payload_status::too_large;
  }
  return in->ok() ? payload_status::ok : payload_status::malformed;
}

std::string file_header() {
  return std::string{signature} + "00" + std::to_string(stream_version);
}

std::string database_record(uint64_t database) {
  std::string result(1, static_cast<char>(opcode::database));
  append_length(result, database);
  return result;
}

std::string key_record(std::string_view key, const std::string& packed_value,
                       uint64_t expires_at_ms) {
  std::string result;
  if (expires_at_ms != 0) {
    result += static_cast<char>(opcode::expiry_ms);
    append_little_endian(result, std::min<uint64_t>(expires_at_ms, INT64_MAX),
                         8);
  }
  auto value = payload_writer{max_field_expiry_ms}.write(packed_value);
  result += value.front();
  append_length(result, key.size());
  return result.append(key).append(value, 1);
}

std::string file_footer(uint64_t checksum) {
  std::string result(1, static_cast<char>(opcode::end));
  append_little_endian(result, crc64(checksum, result), checksum_bytes);
  return result;
}

decoded_payload decode_payload(std::string_view payload, size_t max_items) {
  auto opened = open_payload(payload);
  if (!opened)
    return {payload_status::wrong_version_or_checksum, {}};
  auto& in = *opened;
  part_joiner value;
  auto is_too_large = false;
  read_value(in, value_type{in.u8()}, [&](value_part& part) {
    auto is_empty = part.kind != value_kind::string && part.items.empty();
    if (is_empty || !value.add(part))
      in.fail("the collection is empty or has an element twice");
    is_too_large
      = value.items() > max_items || value.bytes() > max_payload_bytes;
    if (is_too_large)
      in.fail("the value is too large");
  });
  if (is_too_large || (in.ok() && in.skipped_bytes != 0))
    return {payload_status::too_large, {}};
  if (!in.ok() || !in.at_end())
    return {payload_status::malformed, {}};
  return {payload_status::ok, value.take_packed_value()};
}

} // namespace covey::core::rdb
