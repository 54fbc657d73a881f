#include "covey/storage/row_cache.hpp"

#include "covey/core/base/hash.hpp"

#include <algorithm>
#include <cstring>

namespace covey::storage {

namespace {

constexpr size_t places_together = 4;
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

} // namespace

row_cache::row_cache(size_t capacity, uint64_t written)
  : capacity_(capacity), bytes_(new char[capacity]),
    places_((capacity / bytes_a_place / places_together + 1) * places_together),
    next_(capacity + written) {}

size_t row_cache::first_place(uint64_t hash) const {
  auto groups = places_.size() / places_together;
  // A multiplication is much faster than a division.
  return ((hash & UINT32_MAX) * groups >> 32) * places_together;
}

bool row_cache::is_alive(place x) const {
  return x != 0 && position_of(x) + capacity_ >= next_;
}

row_cache::row row_cache::row_at(place x) const {
  const auto* at = &bytes_[position_of(x) % capacity_];
  row_header header;
  std::memcpy(&header, at, sizeof(header));
  at += sizeof(header);
  return {{at, header.key_size}, {at + header.key_size, header.value_size}};
}

std::optional<size_t> row_cache::find_place(std::string_view key,
                                            uint64_t hash) const {
  auto first = first_place(hash);
  for (auto i = first; i < first + places_together; ++i)
    if (tag_of(places_[i]) == tag_of(hash) && is_alive(places_[i])
        && row_at(places_[i]).key == key)
      return i;
  return std::nullopt;
}

std::optional<std::string_view> row_cache::find(std::string_view key) const {
  auto i = find_place(key, core::hash64(key));
  return i ? std::optional{row_at(places_[*i]).value} : std::nullopt;
}

void row_cache::prefetch(const std::vector<uint64_t>& hashes) const {
  constexpr size_t line_bytes = 64;
  constexpr size_t usual_row_bytes = 5 * line_bytes;
  for (auto hash : hashes) {
    const auto* group = &places_[first_place(hash)];
    __builtin_prefetch(group);
    __builtin_prefetch(group + places_together - 1);
  }
  for (auto hash : hashes) {
    const auto* group = &places_[first_place(hash)];
    for (size_t i = 0; i < places_together; ++i) {
      if (tag_of(group[i]) != tag_of(hash))
        continue;
      auto at = position_of(group[i]) % capacity_;
      auto end = std::min<size_t>(at + usual_row_bytes, capacity_);
      for (; at < end; at += line_bytes)
        __builtin_prefetch(&bytes_[at]);
    }
  }
}

void row_cache::keep(std::string_view key, std::string_view value) {
  auto hash = core::hash64(key);
  auto old = find_place(key, hash);
  if (old && row_at(places_[*old]).value.size() == value.size()) {
    auto offset = row_at(places_[*old]).value.data() - bytes_.get();
    copy(value, bytes_.get() + offset);
    return;
  }
  if (old)
    places_[*old] = 0;
  if (sizeof(row_header) + key.size() + value.size()
      > std::min(max_row, capacity_))
    return;
  if (next_ > last_position - 2 * capacity_)
    clear();
  auto first = places_.begin() + static_cast<ptrdiff_t>(first_place(hash));
  auto oldest
    = std::min_element(first, first + places_together, [](place x, place y) {
        return position_of(x) < position_of(y);
      });
  *oldest = tag_of(hash) | append(key, value);
}

uint64_t row_cache::append(std::string_view key, std::string_view value) {
  auto size = sizeof(row_header) + key.size() + value.size();
  // No row lies over the end.
  if (next_ % capacity_ + size > capacity_)
    next_ += capacity_ - next_ % capacity_;
  auto at = next_;
  next_ += size;
  row_header header;
  header.key_size = static_cast<uint32_t>(key.size());
  header.value_size = static_cast<uint32_t>(value.size());
  auto* out = &bytes_[at % capacity_];
  std::memcpy(out, &header, sizeof(header));
  copy(value, copy(key, out + sizeof(header)));
  return at;
}

void row_cache::forget(std::string_view key) {
  if (auto i = find_place(key, core::hash64(key)))
    places_[*i] = 0;
}

void row_cache::clear() {
  std::fill(places_.begin(), places_.end(), 0);
  next_ = capacity_;
}

} // namespace covey::storage
