#include "covey/core/redis/migration/comparison.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/redis/hyperloglog.hpp"
#include "covey/core/redis/migration/held_fields.hpp"
#include "covey/core/redis/migration/translation.hpp"
#include "covey/core/redis/rdb/payload.hpp"
#include "covey/core/values/collection.hpp"
#include "covey/core/values/hash_value.hpp"

#include <algorithm>

namespace covey::core::migration {

namespace {

/// The items are those of docs/internals/format/collections.md.
std::string comparable_stream(const std::string& packed) {
  constexpr size_t id_bytes = 16;
  collection_items kept;
  for (auto [field, value] :
       decode_items(packed, value_kind::stream).value_or(collection_items{})) {
    if (field.front() == 'a' || field.front() == 'g')
      value = value.substr(0, id_bytes);
    if (field.front() == 'p') {
      byte_reader in{value};
      // The time and the number of deliveries.
      in.varint();
      in.varint();
      value = in.raw(in.remaining());
    }
    if (field.front() != 'h')
      kept.emplace_back(field, value);
  }
  return encode_items(kept, value_kind::stream);
}

/// Leaves out the fields that are due, which the source may hide before it
/// deletes them.
std::string comparable_hash(const std::string& packed, bool is_held,
                            uint64_t now_ms) {
  auto items
    = decode_items(packed, value_kind::hash).value_or(collection_items{});
  auto held = is_held ? std::deque<std::string>{} : hold_fields(items);
  auto is_due = [now_ms](const auto& x) {
    return decode_hash_value(x.second).has_expired(held_expiry(now_ms));
  };
  items.erase(std::remove_if(items.begin(), items.end(), is_due), items.end());
  return items.empty() ? std::string{} : encode_items(items, value_kind::hash);
}

std::optional<std::string> comparable_value(const std::string& payload,
                                            bool is_held, uint64_t now_ms) {
  auto value = rdb::decode_payload(payload, SIZE_MAX);
  if (value.status != rdb::payload_status::ok)
    return std::nullopt;
  auto& packed = value.packed_value;
  if (kind_of(packed) == value_kind::stream)
    return comparable_stream(packed);
  if (kind_of(packed) == value_kind::hash)
    return comparable_hash(packed, is_held, now_ms);
  if (hyperloglog::has_header(packed, packed.size())) {
    // A dense sketch stays dense, so merging one gives a single encoding.
    constexpr size_t dense_bytes = 16 + hyperloglog::register_count * 6 / 8;
    std::string dense = "HYLL";
    dense.resize(dense_bytes);
    if (hyperloglog sketch; sketch.merge(dense) && sketch.merge(packed))
      return sketch.encode();
  }
  return std::move(packed);
}

} // namespace

bool same_expiry(uint64_t source_ms, uint64_t copy_ms) {
  auto wanted = released_expiry(held_expiry(source_ms));
  auto found = released_expiry(copy_ms);
  return std::max(wanted, found) - std::min(wanted, found)
         <= expiry_tolerance_ms;
}

std::string difference(const dumped_key& source, const dumped_key& copy,
                       uint64_t now_ms) {
  auto expiry = released_expiry(copy.expires_at_ms);
  if (!source.payload) {
    // The source hides an expired key before it sends the deletion.
    auto is_due = expiry != 0 && expiry <= now_ms + expiry_tolerance_ms;
    return copy.payload && !is_due ? "it exists only in covey" : "";
  }
  if (!copy.payload)
    return "it is missing in covey";
  auto value = comparable_value(*source.payload, false, now_ms);
  if (!value || value != comparable_value(*copy.payload, true, now_ms))
    return "the values differ";
  if (!same_expiry(source.expires_at_ms, copy.expires_at_ms))
    return "the expiry times differ";
  return {};
}

} // namespace covey::core::migration
