#include "covey/storage/partitions/shared_row_cache.hpp"

namespace covey::storage {

shared_row_cache::shared_row_cache(std::shared_ptr<row_memory> node)
  : node_(std::move(node)) {
  node_->forget_stopped_hosts();
}

bool shared_row_cache::find(const hashed_key& key, std::string& value) const {
  auto& [mutex, rows] = node_->stripe_of(key.hash);
  std::lock_guard<std::mutex> lock{mutex};
  auto found = rows.find(key);
  if (found)
    value = *found;
  return found.has_value();
}

void shared_row_cache::keep(const hashed_key& key, std::string_view value,
                            uint64_t era) {
  auto& [mutex, rows] = node_->stripe_of(key.hash);
  // If a write-out begins after this check, it refreshes the row later.
  std::lock_guard<std::mutex> lock{mutex};
  if (era == era_)
    rows.keep(key, value);
}

void shared_row_cache::refresh(const packed_row& row) {
  auto key = with_hash(row.key);
  auto& [mutex, rows] = node_->stripe_of(key.hash);
  std::lock_guard<std::mutex> lock{mutex};
  if (!rows.find(key))
    return;
  if (row.deleted)
    rows.keep(key, "");
  else if (row.value.empty())
    rows.forget(row.key);
  else
    rows.keep(key, row.value);
}

void shared_row_cache::close() {
  begin_era();
  node_->note_stopped_host();
}

} // namespace covey::storage
