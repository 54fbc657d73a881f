#include "covey/storage/runs/memtable.hpp"

#include <algorithm>
#include <endian.h>

namespace covey::storage {

namespace {

/// A node of the index, with padding.
constexpr size_t index_entry_bytes = 72;

void increase(std::atomic<uint64_t>& counter, uint64_t amount) {
  // There is one writer, so no atomic read-modify-write is needed.
  counter.store(counter.load(std::memory_order_relaxed) + amount,
                std::memory_order_relaxed);
}

} // namespace

memtable::ordered_key::ordered_key(std::string_view key) : bytes(key) {
  std::copy_n(key.begin(), std::min(key.size(), sizeof(head)),
              reinterpret_cast<char*>(&head));
  head = be64toh(head);
}

memtable::memtable()
  : index_(*new (arena_.allocate(sizeof(index), alignof(index)))
             index{&arena_}) {}

void memtable::write(const packed_row& row) {
  ordered_key key{row.key};
  // Only the writer changes the index, so it can search without the lock.
  auto entry = index_.lower_bound(key);
  auto size = sizeof(version) + row.value.size();
  auto* added = new (arena_.allocate(size, alignof(version)))
    version{nullptr, commits_ + 1, static_cast<uint32_t>(row.value.size()),
            row.deleted};
  std::copy(row.value.begin(), row.value.end(),
            reinterpret_cast<char*>(added + 1));
  std::lock_guard<std::mutex> lock{mutex_};
  if (entry == index_.end() || key < entry->first) {
    auto* copy = static_cast<char*>(arena_.allocate(row.key.size(), 1));
    std::copy(row.key.begin(), row.key.end(), copy);
    key.bytes = {copy, row.key.size()};
    entry = index_.emplace_hint(entry, key, nullptr);
    size += index_entry_bytes + row.key.size();
  } else if (auto replaced = row_at(*entry, uncommitted)) {
    increase(replaced_bytes_, replaced->size());
  }
  added->older = entry->second;
  entry->second = added;
  pending_.push_back(entry);
  increase(bytes_, size);
  increase(written_bytes_, row.size());
}

void memtable::commit() {
  pending_.clear();
  ++commits_;
}

void memtable::rollback() {
  std::lock_guard<std::mutex> lock{mutex_};
  // Entries stay, without a version, because a reader may point at them.
  for (auto entry : pending_) {
    written_bytes_ -= row_at(*entry, uncommitted).value_or(packed_row{}).size();
    entry->second = entry->second->older;
    if (auto restored = row_at(*entry, uncommitted))
      replaced_bytes_ -= restored->size();
  }
  pending_.clear();
}

std::optional<packed_row> memtable::row_at(const index::value_type& entry,
                                           uint64_t snapshot) {
  const auto* found = entry.second;
  while (found != nullptr && found->commit > snapshot)
    found = found->older;
  if (found == nullptr)
    return std::nullopt;
  std::string_view value{reinterpret_cast<const char*>(found + 1), found->size};
  return packed_row{entry.first.bytes, value, found->deleted};
}

std::optional<packed_row> memtable::find(std::string_view key,
                                         uint64_t snapshot) const {
  std::lock_guard<std::mutex> lock{mutex_};
  auto entry = index_.find(ordered_key{key});
  return entry == index_.end() ? std::nullopt : row_at(*entry, snapshot);
}

memtable::reader::reader(const memtable& rows, std::string_view from)
  : rows_(rows), snapshot_(rows.commits()) {
  std::lock_guard<std::mutex> lock{rows_.mutex_};
  position_ = rows_.index_.lower_bound(ordered_key{from});
}

bool memtable::reader::next(packed_row& out) {
  std::lock_guard<std::mutex> lock{rows_.mutex_};
  while (position_ != rows_.index_.end())
    if (auto row = row_at(*position_++, snapshot_)) {
      out = *row;
      return true;
    }
  return false;
}

} // namespace covey::storage
