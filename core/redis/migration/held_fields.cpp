#include "covey/core/redis/migration/held_fields.hpp"

#include "covey/core/redis/rdb/encoding.hpp"
#include "covey/core/redis/rdb/payload.hpp"
#include "covey/core/values/hash_value.hpp"

namespace covey::core::migration {

namespace {

bool is_expiring_hash_payload(std::string_view payload) {
  using rdb::value_type;
  auto type = static_cast<value_type>(payload.empty() ? 0 : payload.front());
  return type == value_type::valkey_expiring_hash
         || type == value_type::expiring_hash
         || type == value_type::expiring_hash_listpack;
}

} // namespace

std::deque<std::string> hold_fields(collection_items& items) {
  std::deque<std::string> result;
  for (auto& [field, stored] : items)
    if (auto x = decode_hash_value(stored); x.expires_at_ms != 0)
      stored = result.emplace_back(
        encode(hash_value{x.bytes, held_expiry(x.expires_at_ms)}));
  return result;
}

std::string hold_fields_of_payload(std::string payload) {
  if (!is_expiring_hash_payload(payload))
    return payload;
  auto value = rdb::decode_payload(payload, SIZE_MAX);
  auto items = decode_items(value.packed_value, value_kind::hash);
  if (value.status != rdb::payload_status::ok || !items)
    return payload;
  auto held = hold_fields(*items);
  return rdb::encode_payload(encode_items(*items, value_kind::hash));
}

bool sets_field_expiry(const command& x) {
  return x.front() == "HPEXPIREAT" || x.front() == "HSETEX"
         || (x.front() == "RESTORE" && x.size() > 3
             && is_expiring_hash_payload(x[3]));
}

} // namespace covey::core::migration
