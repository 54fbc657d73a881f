#include "covey/storage/runs/memtable.hpp"

#include <new>

namespace covey::storage {

namespace {

/// An entry, its bucket and its place in the order.
constexpr size_t index_entry_bytes = 80;
/// About the memory of one small record.
constexpr size_t bytes_per_bucket = 256;

void increase(std::atomic<uint64_t>& counter, uint64_t amount) {
  // There is one writer, so no atomic read-modify-write is needed.
  counter.store(counter.load(std::memory_order_relaxed) + amount,
                std::memory_order_relaxed);
}

/// Returns the start of room for a `Header`, which a copy of `bytes` follows.
template <class Header>
char* allocate_with(block_arena& arena, std::string_view bytes) {
  auto* memory = arena.allocate(sizeof(Header) + bytes.size());
  std::char_traits<char>::copy(memory + sizeof(Header), bytes.data(),
                               bytes.size());
  return memory;
}

} // namespace

memtable::memtable(uint64_t expected_bytes)
  : buckets_(expected_bytes / bytes_per_bucket + 1) {}

inline memtable::entry* memtable::find_entry(const hashed_key& key) const {
  auto* x = buckets_[bucket_of(key.hash)].load(std::memory_order_acquire);
  while (x != nullptr
         && (x->low_hash != static_cast<uint32_t>(key.hash)
             || x->key() != key.bytes))
    x = x->next_in_bucket;
  return x;
}

inline memtable::entry* memtable::add_entry(const hashed_key& key) {
  auto& bucket = buckets_[bucket_of(key.hash)];
  auto* added = new (allocate_with<entry>(arena_, key.bytes)) entry{
    bucket.load(std::memory_order_relaxed), nullptr,
    static_cast<uint32_t>(key.hash), static_cast<uint32_t>(key.bytes.size())};
  bucket.store(added, std::memory_order_release);
  order_.add(added->key());
  increase(bytes_, index_entry_bytes + key.bytes.size());
  return added;
}

inline std::optional<packed_row> memtable::row_at(const entry& x,
                                                  uint64_t snapshot) {
  const auto* found = x.newest.load(std::memory_order_acquire);
  while (found != nullptr && found->commit > snapshot)
    found = found->older;
  if (found == nullptr)
    return std::nullopt;
  std::string_view value{reinterpret_cast<const char*>(found + 1), found->size};
  return packed_row{x.key(), value, found->deleted};
}

void memtable::write(const packed_row& row, uint64_t key_hash) {
  auto* x = find_entry({row.key, key_hash});
  if (x == nullptr)
    x = add_entry({row.key, key_hash});
  else if (auto replaced = row_at(*x, uncommitted))
    increase(replaced_bytes_, replaced->size());
  const auto* added = new (allocate_with<version>(arena_, row.value))
    version{x->newest.load(std::memory_order_relaxed), commits_ + 1,
            static_cast<uint32_t>(row.value.size()), row.deleted};
  x->newest.store(added, std::memory_order_release);
  pending_.push_back(x);
  increase(bytes_, sizeof(version) + row.value.size());
  increase(written_bytes_, row.size());
  if (row.deleted)
    increase(written_markers_, 1);
}

void memtable::commit() {
  pending_.clear();
  ++commits_;
}

void memtable::rollback() {
  // Entries and versions stay in memory, because a reader may point at them.
  // Such a reader took its snapshot earlier, so it skips these versions.
  for (auto* x : pending_) {
    written_bytes_ -= row_at(*x, uncommitted).value_or(packed_row{}).size();
    x->newest = x->newest.load()->older;
    if (auto restored = row_at(*x, uncommitted))
      replaced_bytes_ -= restored->size();
  }
  pending_.clear();
}

std::optional<packed_row> memtable::find(const hashed_key& key,
                                         uint64_t snapshot) const {
  const auto* x = find_entry(key);
  return x == nullptr ? std::nullopt : row_at(*x, snapshot);
}

memtable::reader::reader(const memtable& rows, std::string_view from,
                         uint64_t snapshot)
  : snapshot_(snapshot), keys_(rows.order_, from) {}

bool memtable::reader::next(packed_row& out) {
  return step(false, out);
}

bool memtable::reader::previous(packed_row& out) {
  return step(true, out);
}

bool memtable::reader::step(bool backwards, packed_row& out) {
  while (auto key = backwards ? keys_.previous() : keys_.next()) {
    const auto* x = reinterpret_cast<const entry*>(key->data()) - 1;
    if (auto row = row_at(*x, snapshot_)) {
      out = *row;
      return true;
    }
  }
  return false;
}

} // namespace covey::storage
