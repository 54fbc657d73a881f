#include "covey/core/linearizable/rows/expired_field_filter.hpp"

#include "covey/core/values/hash_value.hpp"

#include <algorithm>

namespace covey::core {

bool expired_field_filter::hides(std::string_view stored) const {
  return decode_hash_value(stored).has_expired(until_ms_);
}

void expired_field_filter::remove_from(collection_items& items,
                                       size_t first) const {
  if (until_ms_ == 0)
    return;
  items.erase(std::remove_if(items.begin() + static_cast<ptrdiff_t>(first),
                             items.end(),
                             [this](const auto& x) {
                               return hides(x.second);
                             }),
              items.end());
}

bool expired_field_filter::skips_row(database& db, std::string_view key,
                                     std::string_view value) const {
  if (until_ms_ == 0 || value.empty())
    return false;
  for (byte_reader in{value}; in.remaining() > 0;) {
    in.bytes();
    if (auto stored = in.bytes(); !in.ok() || !hides(stored))
      return false;
  }
  // The row takes no memory, and the work meter has counted its time.
  --db.reads().rows;
  db.reads().bytes -= key.size() + value.size();
  return true;
}

} // namespace covey::core
