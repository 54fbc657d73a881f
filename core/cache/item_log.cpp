#include "covey/core/cache/item_log.hpp"

#include "covey/core/base/check.hpp"
#include "covey/core/base/hash.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

namespace covey::core {

namespace {

using log_entry = item_log::entry;
static_assert(sizeof(log_entry) == 32);

constexpr uint64_t entry_alignment = 8;
constexpr uint64_t log_bytes_per_bucket = 128;
constexpr uint64_t max_log_bytes = uint64_t{16} << 30;
constexpr uint64_t max_entry_expiry_ms = (uint64_t{1} << 48) - 1;
constexpr uint64_t max_entry_key_bytes = UINT16_MAX;
/// Half of what `value_size` holds, which must also describe any padding.
constexpr uint32_t max_entry_value_bytes = (1U << 25) - 1;
/// With one chance for each use, items that are never read would take as long
/// to leave as most others, and a Zipf load would hit less often.
constexpr uint32_t chances_per_use = 4;
constexpr uint32_t max_chances = 15;
/// A store moves at most this many times its own size. One part in as many of
/// the log stays free, so that the tail can pass any run of items to keep.
constexpr uint64_t max_move_ratio = 32;
/// Items are evicted only while they take more than this share of the log.
/// Below it, the tail moves them to reclaim the space of replaced ones.
constexpr uint64_t crowded_percent = 85;

uint64_t entry_size(uint64_t key_bytes, uint64_t value_bytes) {
  auto size = sizeof(log_entry) + key_bytes + value_bytes;
  return (size + entry_alignment - 1) / entry_alignment * entry_alignment;
}

uint64_t entry_size(const log_entry& x) {
  return entry_size(x.key_size, x.value_size);
}

} // namespace

std::string_view item_log::entry::key() const {
  return {reinterpret_cast<const char*>(this + 1), key_size};
}

std::string_view item_log::entry::value() const {
  return {reinterpret_cast<const char*>(this + 1) + key_size, value_size};
}

uint32_t item_log::entry::idle_s(uint64_t now_ms) const {
  auto result = static_cast<uint32_t>(now_ms / 1000) - used_s;
  // The clock may have been set back.
  return result < UINT32_MAX / 2 ? result : 0;
}

uint64_t item_log::buckets_for(uint64_t bytes) {
  return bytes / log_bytes_per_bucket;
}

item_log::item_log(uint64_t bytes, uint64_t first_version)
  : bucket_count_(buckets_for(bytes)),
    capacity_((bytes - bucket_count_ * sizeof(uint32_t)) / entry_alignment
              * entry_alignment),
    next_version_(first_version) {
  COVEY_CHECK(bucket_count_ > 0 && bytes <= max_log_bytes && first_version > 0);
}

item_log::entry* item_log::at(uint64_t position) const {
  return reinterpret_cast<entry*>(log_.get() + position % capacity_);
}

item_log::entry* item_log::entry_of(uint32_t reference) const {
  return reinterpret_cast<entry*>(log_.get()
                                  + (reference - 1) * entry_alignment);
}

uint32_t item_log::reference_of(const entry* x) const {
  auto offset
    = static_cast<uint64_t>(reinterpret_cast<const char*>(x) - log_.get());
  return static_cast<uint32_t>(offset / entry_alignment + 1);
}

uint32_t* item_log::link_of(const item_key& key) const {
  auto* link = buckets_.get() + ((key.hash >> 32) * bucket_count_ >> 32);
  while (*link != 0 && entry_of(*link)->key() != key.text)
    link = &entry_of(*link)->next;
  return link;
}

void item_log::count(const entry& x, int sign) {
  if (x.version < min_version_)
    return;
  auto step = static_cast<uint64_t>(sign);
  totals_.items += step;
  totals_.bytes += step * entry_size(x);
  sources_.count(x.source, x.version, sign);
  expiring_items_ += x.expires_at_ms != 0 ? step : 0;
}

void item_log::unlink(uint32_t* link) {
  auto& x = *entry_of(*link);
  count(x, -1);
  x.is_linked = 0;
  *link = x.next;
}

bool item_log::is_valid(const entry& x, uint64_t now_ms) const {
  return x.version >= min_version_ && !sources_.is_dropped(x.source, x.version)
         && (x.expires_at_ms == 0 || x.expires_at_ms > now_ms);
}

void item_log::flush_if_due(uint64_t now_ms) {
  if (flush_at_ms_ == 0 || flush_at_ms_ > now_ms)
    return;
  flush_at_ms_ = 0;
  min_version_ = next_version_;
  totals_ = {};
  sources_.reset_counts();
  expiring_items_ = 0;
}

void item_log::flush(uint64_t at_ms, uint64_t now_ms) {
  flush_if_due(now_ms);
  flush_at_ms_ = std::max<uint64_t>(at_ms, 1);
  flush_if_due(now_ms);
}

void item_log::update_port(item_source port, const port_status& status) {
  if (sources_.update(port, status, next_version_) && totals_.items > 0)
    sweep_.unexamined = bucket_count_;
}

uint64_t item_log::scan(uint64_t first, uint64_t now_ms,
                        const std::function<bool(const entry&)>& visit) {
  constexpr uint64_t max_buckets = 1 << 17;
  constexpr uint64_t max_entries = 2048;
  flush_if_due(now_ms);
  if (totals_.items == 0)
    return bucket_count_;
  auto end = std::min(bucket_count_, first + max_buckets);
  uint64_t entries = 0;
  for (auto i = first; i < end; ++i)
    for (auto link = buckets_.get()[i]; link != 0; link = entry_of(link)->next)
      if (const auto& x = *entry_of(link);
          (is_valid(x, now_ms) && !visit(x)) || ++entries >= max_entries)
        end = i + 1;
  return end;
}

item_log::entry* item_log::find(const item_key& key, uint64_t now_ms) {
  if (!log_)
    return nullptr;
  flush_if_due(now_ms);
  auto* link = link_of(key);
  if (*link == 0)
    return nullptr;
  if (auto* x = entry_of(*link); is_valid(*x, now_ms))
    return x;
  unlink(link);
  return nullptr;
}

size_t item_log::max_value_bytes(size_t key_bytes) const {
  auto overhead = sizeof(entry) + entry_alignment + key_bytes;
  return std::max(capacity_ / 4, overhead) - overhead;
}

void item_log::remove(const item_key& key) {
  if (auto* link = log_ ? link_of(key) : nullptr; link != nullptr && *link != 0)
    unlink(link);
}

void item_log::set_expiry(entry& x, uint64_t expires_at_ms) {
  count(x, -1);
  x.expires_at_ms = std::min(expires_at_ms, max_entry_expiry_ms);
  count(x, 1);
}

void item_log::note_use(entry& x, uint64_t now_ms) {
  x.chances = std::min<uint32_t>(x.chances + chances_per_use, max_chances);
  x.used_s = static_cast<uint32_t>(now_ms / 1000);
}

bool item_log::allocate() {
  if (!buckets_)
    buckets_.reset(
      static_cast<uint32_t*>(std::calloc(bucket_count_, sizeof(uint32_t))));
  if (buckets_ && !log_)
    log_.reset(static_cast<char*>(std::malloc(capacity_)));
  return log_ != nullptr;
}

item_log::entry* item_log::store(const item_key& key, const item& x,
                                 uint32_t era, uint64_t now_ms,
                                 item_source source) {
  if (!allocate())
    return nullptr;
  flush_if_due(now_ms);
  auto size = entry_size(key.text.size(), x.value.size());
  entry* target = nullptr;
  uint32_t chances = 0;
  if (auto* link = link_of(key); *link != 0) {
    auto* old = entry_of(*link);
    chances = is_valid(*old, now_ms) ? std::max<uint32_t>(old->chances, 1) : 0;
    target = entry_size(*old) == size ? old : nullptr;
    unlink(link);
  }
  if (size > capacity_ / 4 || key.text.size() > max_entry_key_bytes
      || x.value.size() > max_entry_value_bytes)
    return nullptr;
  if (target == nullptr) {
    make_room(size, now_ms);
    target = advance_head(size);
  }
  *target = {};
  target->era = era;
  target->source = source;
  target->version = x.version != 0 ? x.version : next_version_++;
  target->expires_at_ms = std::min(x.expires_at_ms, max_entry_expiry_ms);
  target->key_size = key.text.size();
  target->value_size = static_cast<uint32_t>(x.value.size());
  target->chances = chances;
  target->is_linked = 1;
  target->used_s = static_cast<uint32_t>(now_ms / 1000);
  auto* bytes = reinterpret_cast<char*>(target + 1);
  key.text.copy(bytes, key.text.size());
  x.value.copy(bytes + key.text.size(), x.value.size());
  *link_of(key) = reference_of(target);
  count(*target, 1);
  return target;
}

uint64_t item_log::padding_for(uint64_t size) const {
  auto rest = capacity_ - head_ % capacity_;
  return rest < size ? rest : 0;
}

item_log::entry* item_log::advance_head(uint64_t size) {
  auto padding = padding_for(size);
  // The tail skips a rest that is too short for a header by itself.
  if (padding >= sizeof(entry)) {
    auto& gap = *at(head_) = {};
    gap.value_size = static_cast<uint32_t>(padding - sizeof(entry));
  }
  auto* result = at(head_ + padding);
  head_ += padding + size;
  COVEY_CHECK(head_ - tail_ <= capacity_);
  return result;
}

void item_log::make_room(uint64_t size, uint64_t now_ms) {
  auto reserve = capacity_ / max_move_ratio;
  auto max_work = max_move_ratio * size;
  for (uint64_t work = 0; tail_ != head_;) {
    auto needed = head_ - tail_ + padding_for(size) + size;
    auto may_move = work < max_work;
    if (needed + (may_move ? reserve : 0) <= capacity_)
      return;
    auto is_crowded
      = (totals_.bytes + 2 * size) * 100 > capacity_ * crowded_percent;
    work += advance_tail(is_crowded, may_move, now_ms) + sizeof(entry);
  }
}

uint64_t item_log::advance_tail(bool is_crowded, bool may_move,
                                uint64_t now_ms) {
  if (auto rest = capacity_ - tail_ % capacity_; rest < sizeof(entry)) {
    tail_ += rest;
    return 0;
  }
  auto* x = at(tail_);
  auto size = entry_size(*x);
  tail_ += size;
  if (x->is_linked == 0)
    return 0;
  auto* link = link_of({x->key(), hash64(x->key())});
  COVEY_CHECK(*link == reference_of(x));
  auto is_wanted = is_valid(*x, now_ms);
  if (!is_wanted || !may_move || (is_crowded && x->chances == 0)) {
    evictions_ += is_wanted ? 1 : 0;
    unlink(link);
    return 0;
  }
  x->chances -= is_crowded ? 1 : 0;
  auto* moved = advance_head(size);
  std::memmove(moved, x, size);
  *link = reference_of(moved);
  return size;
}

void item_log::sweep(size_t buckets, uint64_t now_ms, uint32_t era,
                     const drop_rule& is_dropped) {
  flush_if_due(now_ms);
  if (std::exchange(sweep_.era, era) != era && totals_.items > 0)
    sweep_.unexamined = bucket_count_;
  buckets = std::min<size_t>(buckets, bucket_count_);
  for (; buckets > 0 && expiring_items_ + sweep_.unexamined > 0; --buckets) {
    sweep_.bucket = (sweep_.bucket + 1) % bucket_count_;
    for (auto* link = buckets_.get() + sweep_.bucket; *link != 0;) {
      auto& x = *entry_of(*link);
      if (!is_valid(x, now_ms)
          || (sweep_.unexamined > 0 && is_dropped(x.key(), x.era)))
        unlink(link);
      else
        link = &x.next;
    }
    sweep_.unexamined -= sweep_.unexamined > 0 ? 1 : 0;
  }
}

uint64_t item_log::take_evictions() {
  return std::exchange(evictions_, 0);
}

} // namespace covey::core
