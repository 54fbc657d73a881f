#include "covey/core/redis/linearizable/dump_commands.hpp"

#include "covey/core/linearizable/rows/collection_parts.hpp"
#include "covey/core/linearizable/rows/string_pieces.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/rdb/payload.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// A collection up to this size is always measured.
constexpr size_t max_exact_elements = 128;
constexpr size_t default_memory_samples = 32;
/// These keep MEMORY USAGE within the limits of one operation.
constexpr size_t max_memory_samples = 10'000;
constexpr size_t max_measured_rows = 100'000;
constexpr size_t max_measured_bytes = 8 << 20;

/// Nothing if the collection has too many rows to read them all.
std::optional<uint64_t> measured_bytes(database& db, const key_head& head) {
  auto generation = db.totals().generation;
  uint64_t bytes = 0;
  size_t rows = 0;
  auto fits = true;
  db.scan_rows(row_key::elements(generation, head.collection),
               row_key::elements(generation, head.collection + 1),
               [&](std::string_view key, std::string_view value) {
                 bytes += key.size() + value.size();
                 fits
                   = ++rows <= max_measured_rows && bytes <= max_measured_bytes;
                 return fits;
               });
  return fits ? std::optional{bytes} : std::nullopt;
}

/// Extrapolates from the first elements.
uint64_t estimated_bytes(database& db, const key_head& head, size_t samples) {
  // Lengths, and for other types a tag and an entry in an index.
  constexpr size_t element_overhead = 2;
  collection_part sample{samples + 1, max_measured_bytes};
  read_part(db, head, 0, sample);
  auto prefix = row_key::elements(0, 0).size();
  uint64_t bytes = 0;
  uint64_t elements = 0;
  for (const auto& [field, value] : sample.sorted_items()) {
    if (head.kind == value_kind::stream && field.front() != 'e')
      continue;
    ++elements;
    bytes += prefix + field.size() + value.size() + element_overhead;
    if (head.kind != value_kind::list && head.kind != value_kind::stream)
      bytes += sizeof(uint64_t);
    if (head.kind == value_kind::sorted_set)
      bytes += field.size() + value.size();
    if (head.kind == value_kind::stream)
      bytes += field.size();
  }
  return bytes * head.size / std::max<uint64_t>(elements, 1);
}

} // namespace

reply parse_restore_options(const command_line& line, restore_options& out) {
  constexpr int64_t max_frequency = 255;
  // IDLETIME or FREQ. Both serve eviction, so they are only checked.
  std::string hint;
  for (size_t i = 4; i < line.size(); ++i) {
    auto option = lower(line[i]);
    if (option == "replace" || option == "absttl") {
      (option == "replace" ? out.replaces : out.has_absolute_ttl) = true;
      continue;
    }
    if ((option != "idletime" && option != "freq") || ++i == line.size()
        || (!hint.empty() && hint != option))
      return reply::error(syntax_error);
    hint = std::move(option);
    auto number = to_integer(line[i]);
    if (!number)
      return reply::error(not_an_integer);
    if (hint == "freq" && (*number < 0 || *number > max_frequency))
      return reply::error("ERR Invalid FREQ value, must be >= 0 and <= 255");
    if (*number < 0)
      return reply::error("ERR Invalid IDLETIME value, must be >= 0");
  }
  return {};
}

reply parse_restored_value(const command_line& line,
                           const restore_options& options, uint64_t now_ms,
                           restored_value& out) {
  auto ttl = to_integer(line[2]);
  if (!ttl)
    return reply::error(not_an_integer);
  if (*ttl < 0)
    return reply::error("ERR Invalid TTL value, must be >= 0");
  if (*ttl > 0)
    out.expires_at_ms = std::min<uint64_t>(
      static_cast<uint64_t>(*ttl) + (options.has_absolute_ttl ? 0 : now_ms),
      INT64_MAX);
  auto value = rdb::decode_payload(line[3], operation_limits{}.rows_written);
  out.packed = std::move(value.packed_value);
  switch (value.status) {
    case rdb::payload_status::ok:
      return {};
    case rdb::payload_status::wrong_version_or_checksum:
      return reply::error("ERR DUMP payload version or checksum are wrong");
    case rdb::payload_status::too_large:
      return reply::error("ERR the value is too large for RESTORE; load it "
                          "from an RDB file with 'covey import'");
    default:
      return reply::error("ERR Bad data format");
  }
}

reply parse_memory_usage(const command_line& line, size_t& samples) {
  if (lower(line[1]) != "usage")
    return reply::error("ERR unknown subcommand '"
                        + std::string{line[1].substr(0, 128)}
                        + "'. Only MEMORY USAGE is supported.");
  if (line.size() < 3)
    return wrong_arity("memory|usage");
  for (size_t i = 3; i < line.size(); i += 2) {
    if (lower(line[i]) != "samples" || i + 1 == line.size())
      return reply::error(syntax_error);
    auto count = to_integer(line[i + 1]);
    if (!count || *count < 0)
      return reply::error(count ? syntax_error : not_an_integer);
    samples = *count == 0 ? SIZE_MAX : static_cast<size_t>(*count);
  }
  return {};
}

reply on_rows::dump(database& db, const command_line& line) {
  auto head = find_with_value(db, line[1]);
  if (!head)
    return {};
  // The payload of a stream omits repeated field names.
  if (head->kind == value_kind::stream)
    db.reads().max_reply_bytes = SIZE_MAX;
  return reply::bulk(rdb::encode_payload(head->kind == value_kind::string
                                           ? pack_string(std::move(head->value))
                                           : pack_collection(db, *head)));
}

reply on_rows::restore(database& db, const command_line& line) {
  restore_options options;
  if (auto error = parse_restore_options(line, options); error.is_error())
    return error;
  auto old = db.find(line[1]);
  if (old && !options.replaces)
    return reply::error(key_is_busy);
  restored_value value;
  auto now_ms = db.context().now_ms;
  if (auto error
      = parse_restored_value(line, options, db.context().latest_ms(), value);
      error.is_error())
    return error;
  if (value.expires_at_ms == 0)
    value.expires_at_ms = db.default_expiry_ms();
  if (value.expires_at_ms == 0 || value.expires_at_ms > now_ms)
    store_packed(db, line[1], std::move(value.packed), value.expires_at_ms);
  else if (old)
    db.remove(line[1], *old);
  return reply::ok();
}

reply on_rows::memory(database& db, const command_line& line) {
  auto samples = default_memory_samples;
  if (auto error = parse_memory_usage(line, samples); error.is_error())
    return error;
  samples = std::clamp(samples, default_memory_samples, max_memory_samples);
  const auto& key = line[2];
  auto head = db.find(key);
  if (!head)
    return {};
  uint64_t bytes = row_key::head(0, 0, key).size() + encode(*head).size();
  if (head->due_ms() != 0)
    bytes += row_key::expiry(0, 0, key).size();
  if (head->has_pieces())
    bytes += head->size;
  if (head->kind != value_kind::string && !head->is_packed()) {
    auto exact = head->size <= std::max(samples, max_exact_elements)
                   ? measured_bytes(db, *head)
                   : std::nullopt;
    bytes += exact ? *exact : estimated_bytes(db, *head, samples);
  }
  return reply::integer(static_cast<int64_t>(bytes));
}

} // namespace covey::core
