#include "covey/storage/large_row_cache.hpp"

namespace covey::storage {

const core::shared_bytes* large_row_cache::find(std::string_view key) {
  auto found = rows_.empty() ? by_key_.end() : by_key_.find(key);
  if (found == by_key_.end())
    return nullptr;
  rows_.splice(rows_.begin(), rows_, found->second);
  return &rows_.front().value;
}

const core::shared_bytes& large_row_cache::keep(std::string_view key,
                                                std::string_view value) {
  forget(key);
  rows_.push_front({std::string{key}, core::shared_bytes::copy_of(value)});
  by_key_.emplace(rows_.front().key, rows_.begin());
  bytes_ += key.size() + value.size();
  while (bytes_ > capacity_ && rows_.size() > 1)
    forget(rows_.back().key);
  return rows_.front().value;
}

void large_row_cache::forget(std::string_view key) {
  auto found = rows_.empty() ? by_key_.end() : by_key_.find(key);
  if (found == by_key_.end())
    return;
  auto position = found->second;
  by_key_.erase(found);
  bytes_ -= position->key.size() + position->value.size();
  rows_.erase(position);
}

void large_row_cache::clear() {
  by_key_.clear();
  rows_.clear();
  bytes_ = 0;
}

} // namespace covey::storage
