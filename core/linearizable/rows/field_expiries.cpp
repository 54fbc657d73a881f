#include "covey/core/linearizable/rows/field_expiries.hpp"

#include "covey/core/linearizable/rows/packed_elements.hpp"
#include "covey/core/values/hash_value.hpp"

#include <utility>

namespace covey::core {

namespace {

// DO NOT CHANGE: stored.
constexpr uint8_t expiry_index_tag = 0x80;

std::string timed_field(uint64_t ms, std::string_view field) {
  return row_key::numbered({}, ms).append(field);
}

/// Calls `f(field, time)` for each field of a packed hash that expires.
template <class F>
void visit_packed_expiries(const key_head& head, F f) {
  collection_items items;
  packed_elements::decode(head.value, items);
  for (const auto& [field, stored] : items)
    if (auto ms = decode_hash_value(stored).expires_at_ms; ms != 0)
      f(field, ms);
}

} // namespace

ranked_index& field_expiries::index_of(const key_head& head) {
  return index_ ? *index_
                : index_.emplace(db_, db_.rows_of(head, expiry_index_tag));
}

void field_expiries::move(const key_head& head, std::string_view field,
                          uint64_t old_ms, uint64_t new_ms) {
  has_changed_ = true;
  if (head.collection != 0 && old_ms != 0)
    index_of(head).erase(timed_field(old_ms, field));
  if (head.collection != 0 && new_ms != 0)
    index_of(head).insert(timed_field(new_ms, field));
}

uint64_t field_expiries::count_until(const key_head& head, uint64_t ms) {
  return head.collection != 0 ? index_of(head).rank(timed_field(ms + 1, {}))
                              : fields_until(head, ms, SIZE_MAX).size();
}

std::vector<std::string>
field_expiries::fields_until(const key_head& head, uint64_t ms, size_t count) {
  constexpr size_t max_bytes = 1 << 20;
  std::vector<std::string> result;
  size_t bytes = 0;
  if (head.collection == 0)
    visit_packed_expiries(head, [&](std::string_view field, uint64_t at_ms) {
      if (at_ms <= ms && result.size() < count)
        result.emplace_back(field);
    });
  else
    index_of(head).visit(0, count, [&](std::string_view key) {
      byte_reader in{key};
      if (in.u64() > ms)
        return false;
      bytes += result.emplace_back(in.raw(in.remaining())).size();
      return bytes < max_bytes;
    });
  return result;
}

uint64_t field_expiries::first_ms(const key_head& head) {
  uint64_t result = 0;
  if (head.collection == 0)
    visit_packed_expiries(head, [&result](std::string_view, uint64_t ms) {
      result = result == 0 ? ms : std::min(result, ms);
    });
  else
    index_of(head).visit(0, 1, [&result](std::string_view key) {
      result = byte_reader{key}.u64();
      return false;
    });
  return result;
}

void field_expiries::save(key_head& head) {
  if (!std::exchange(has_changed_, false))
    return;
  auto ms = first_ms(head);
  head.has_expired_fields
    = head.has_expired_fields && ms != 0 && ms <= head.field_expiry_ms;
  if (!head.has_expired_fields)
    head.field_expiry_ms = ms;
  if (index_)
    index_->save();
}

} // namespace covey::core
