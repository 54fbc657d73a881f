#include "covey/storage/partitions/shared_row_cache.hpp"

namespace covey::storage {

bool shared_row_cache::find(std::string_view key, std::string& value) const {
  std::lock_guard<std::mutex> lock{mutex_};
  auto found = rows_.find(key);
  if (found)
    value = *found;
  return found.has_value();
}

void shared_row_cache::keep(std::string_view key, std::string_view value,
                            uint64_t era) {
  std::lock_guard<std::mutex> lock{mutex_};
  if (era == era_)
    rows_.keep(key, value);
}

uint64_t shared_row_cache::begin_era() {
  std::lock_guard<std::mutex> lock{mutex_};
  return ++era_;
}

void shared_row_cache::refresh(const packed_row& row) {
  std::lock_guard<std::mutex> lock{mutex_};
  if (!rows_.find(row.key))
    return;
  if (row.deleted)
    rows_.keep(row.key, "");
  else if (row.value.empty())
    rows_.forget(row.key);
  else
    rows_.keep(row.key, row.value);
}

} // namespace covey::storage
