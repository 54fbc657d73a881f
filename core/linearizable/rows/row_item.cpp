#include "covey/core/linearizable/rows/row_item.hpp"

#include "covey/core/base/hash.hpp"
#include "covey/core/linearizable/rows/string_pieces.hpp"

namespace covey::core {

namespace {

/// The counters of two eras start far apart. The result stays below 2^53, so
/// that clients can hold it in a floating-point number.
uint64_t item_version(const write_version& x) {
  return (hash64({}, x.era) >> 12) + x.counter + 1;
}

} // namespace

row_item::row_item(database& db, std::string_view key) : db_(db), key_(key) {
  const auto& from = db.context();
  context_ = {from.now_ms, from.latest_ms(), from.default_ttl_ms,
              from.limits.value_bytes, from.read_only || from.refuses_values()};
  db.reads() = {};
}

std::optional<item> row_item::find_start() {
  constexpr uint64_t start_bytes = 64;
  return find_bytes(start_bytes);
}

std::optional<item> row_item::find_bytes(uint64_t max_bytes) {
  std::string_view value;
  auto head = db_.find(key_, value);
  if (!head)
    return std::nullopt;
  if (head->has_pieces())
    value = assembled_
      = string_pieces{db_, *head}.read(0, std::min(head->size, max_bytes));
  else if (head->kind != value_kind::string)
    value = assembled_ = encode_items({}, head->kind);
  return item{value, head->expires_at_ms, item_version(head->version)};
}

uint64_t row_item::written_version() const {
  return item_version({db_.context().era, db_.totals().counter});
}

uint64_t row_item::store(std::string_view value, uint64_t expires_at_ms,
                         uint64_t /*same_version*/) {
  if (value.size() > context_.max_value_bytes)
    return 0;
  db_.store_string(key_, value, expires_at_ms);
  return written_version();
}

uint64_t row_item::set_expiry(uint64_t expires_at_ms) {
  std::string_view value;
  auto old = db_.find(key_, value);
  if (!old)
    return 0;
  auto next = *old;
  next.value = value;
  next.expires_at_ms = expires_at_ms;
  db_.store(key_, std::move(next), old);
  return written_version();
}

void row_item::remove() {
  std::string_view value;
  if (auto old = db_.find(key_, value))
    db_.remove(key_, *old);
}

} // namespace covey::core
