#include "covey/storage/row_cache.hpp"

#include "covey/core/base/check.hpp"

#include <algorithm>
#include <cstring>
#include <sys/mman.h>

namespace covey::storage {

namespace {

constexpr size_t bytes_a_place = 128;

/// Before each row.
struct row_header {
  uint32_t key_size = 0;
  uint32_t value_size = 0;
};

constexpr uint64_t position_of(uint64_t place) {
  return place & row_cache::last_position;
}

constexpr uint64_t tag_of(uint64_t hash) {
  return hash & ~row_cache::last_position;
}

char* copy(std::string_view bytes, char* to) {
  std::memcpy(to, bytes.data(), bytes.size());
  return to + bytes.size();
}

/// The mapping begins with its size.
void unmap_groups(void* first) {
  ::munmap(first, *static_cast<size_t*>(first));
}

} // namespace

row_cache::row_cache(size_t capacity, uint64_t written)
  : capacity_(capacity), bytes_(new char[capacity]),
    group_memory_(nullptr, unmap_groups),
    group_count_(capacity / bytes_a_place / group_size + 1),
    next_(capacity + written),
    lap_start_(capacity == 0 ? next_ : next_ - next_ % capacity) {
  // `calloc` may write the zeros, which would make an idle node large.
  auto size = (1 + group_count_) * sizeof(group);
  auto* first = ::mmap(nullptr, size, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  COVEY_CHECK(first != MAP_FAILED);
  *static_cast<size_t*>(first) = size;
  group_memory_.reset(first);
  groups_ = static_cast<group*>(first) + 1;
}

inline size_t row_cache::group_of(uint64_t hash) const {
  // A multiplication is much faster than a division.
  return (hash & UINT32_MAX) * group_count_ >> 32;
}

inline bool row_cache::is_alive(place x) const {
  return x != 0 && position_of(x) + capacity_ >= next_;
}

inline size_t row_cache::offset_of(place x) const {
  auto position = position_of(x);
  return position + (position < lap_start_ ? capacity_ : 0) - lap_start_;
}

[[gnu::always_inline]] inline row_cache::found_row
row_cache::search(const group& in, const hashed_key& key) const {
  for (size_t i = 0; i < group_size; ++i) {
    auto x = in.places[i];
    if (tag_of(x) != tag_of(key.hash) || !is_alive(x))
      continue;
    auto* at = bytes_.get() + offset_of(x);
    row_header header;
    std::memcpy(&header, at, sizeof(header));
    at += sizeof(header);
    if (header.key_size == key.bytes.size()
        && std::memcmp(at, key.bytes.data(), header.key_size) == 0)
      return {i, at + header.key_size, header.value_size};
  }
  return {};
}

std::optional<std::string_view> row_cache::find(const hashed_key& key) const {
  auto row = search(groups_[group_of(key.hash)], key);
  if (row.value == nullptr)
    return std::nullopt;
  return std::string_view{row.value, row.value_size};
}

void row_cache::prefetch(const std::vector<uint64_t>& hashes) const {
  constexpr size_t line_bytes = 64;
  constexpr size_t usual_row_lines = 4;
  // Without a side effect, GCC removes all calls of this function.
  asm volatile("");
  for (auto hash : hashes)
    __builtin_prefetch(&groups_[group_of(hash)]);
  for (auto hash : hashes)
    for (auto x : groups_[group_of(hash)].places) {
      if (tag_of(x) != tag_of(hash) || !is_alive(x))
        continue;
      auto at = offset_of(x);
      if (at + usual_row_lines * line_bytes <= capacity_)
        for (size_t line = 0; line < usual_row_lines; ++line)
          __builtin_prefetch(&bytes_[at + line * line_bytes]);
      break;
    }
}

void row_cache::keep(const hashed_key& key, std::string_view value) {
  auto& in = groups_[group_of(key.hash)];
  auto old = search(in, key);
  if (old.value != nullptr && old.value_size == value.size()) {
    copy(value, old.value);
    return;
  }
  if (old.value != nullptr)
    in.places[old.index] = 0;
  if (sizeof(row_header) + key.bytes.size() + value.size()
      > std::min(max_row, capacity_))
    return;
  if (next_ > last_position - 2 * capacity_)
    clear();
  auto oldest = std::min_element(in.places.begin(), in.places.end(),
                                 [](place x, place y) {
                                   return position_of(x) < position_of(y);
                                 });
  *oldest = tag_of(key.hash) | append(key.bytes, value);
}

inline uint64_t row_cache::append(std::string_view key,
                                  std::string_view value) {
  auto size = sizeof(row_header) + key.size() + value.size();
  // No row lies over the end.
  if (next_ - lap_start_ + size > capacity_)
    next_ = lap_start_ += capacity_;
  auto at = next_;
  next_ += size;
  row_header header;
  header.key_size = static_cast<uint32_t>(key.size());
  header.value_size = static_cast<uint32_t>(value.size());
  auto* out = &bytes_[at - lap_start_];
  std::memcpy(out, &header, sizeof(header));
  copy(value, copy(key, out + sizeof(header)));
  return at;
}

void row_cache::forget(std::string_view key) {
  auto hashed = with_hash(key);
  auto& in = groups_[group_of(hashed.hash)];
  if (auto row = search(in, hashed); row.value != nullptr)
    in.places[row.index] = 0;
}

void row_cache::clear() {
  // Skipping a lap ends the life of every row, at no cost for a large cache.
  if (lap_start_ + 4 * capacity_ < last_position) {
    next_ = lap_start_ += 2 * capacity_;
    return;
  }
  std::fill_n(groups_, group_count_, group{});
  next_ = lap_start_ = capacity_;
}

} // namespace covey::storage
