#include "covey/core/linearizable/rows/use_table.hpp"

#include "covey/core/base/check.hpp"
#include "covey/core/base/hash.hpp"

#include <algorithm>

namespace covey::core {

namespace {

constexpr uint64_t max_counted_uses = UINT8_MAX;
/// The uses of a key are halved after at least this many writes for each key.
constexpr uint64_t writes_per_halving = 4;

} // namespace

use_table::use_table(size_t keys, bool is_by_frequency)
  : sets_(keys / ways + 1), is_by_frequency_(is_by_frequency),
    cells_(static_cast<cell*>(std::calloc(capacity(), sizeof(cell))),
           std::free) {
  COVEY_CHECK(cells_ != nullptr);
}

uint64_t use_table::age_of(uint64_t time, const partition_totals& now) {
  return (now.counter - time) & ((uint64_t{1} << time_bits) - 1);
}

uint64_t use_table::recent_uses(const cell& x, const partition_totals& now) {
  auto period_bits = 64 - __builtin_clzll((now.keys + 1) * writes_per_halving);
  auto used_at = now.counter - age_of(x.used_at, now);
  auto halvings = (now.counter >> period_bits) - (used_at >> period_bits);
  return uint64_t{x.uses} >> std::min<uint64_t>(halvings, 8);
}

uint64_t use_table::rank(uint64_t uses, uint64_t age) const {
  return is_by_frequency_ ? (max_counted_uses - uses) << age_bits | age : age;
}

use_table::cell* use_table::set_of(uint64_t hash) const {
  return cells_.get() + ((hash >> 32) * sets_ >> 32) * ways;
}

use_table::cell* use_table::find(uint64_t hash) const {
  auto* first = set_of(hash);
  for (auto* x = first; x != first + ways; ++x)
    if (x->uses != 0 && x->fingerprint == (hash & UINT16_MAX))
      return x;
  return nullptr;
}

void use_table::note(std::string_view key, const partition_totals& now) {
  note_hash(hash64(key), now);
}

void use_table::note_hash(uint64_t hash, const partition_totals& now) {
  auto* x = find(hash);
  auto uses = x != nullptr ? recent_uses(*x, now) : 0;
  auto rank_of = [&](const cell& y) {
    return y.uses == 0 ? UINT64_MAX
                       : rank(recent_uses(y, now), age_of(y.used_at, now));
  };
  if (x == nullptr)
    x = std::max_element(set_of(hash), set_of(hash) + ways,
                         [&](const cell& a, const cell& b) {
                           return rank_of(a) < rank_of(b);
                         });
  x->used_at = now.counter;
  x->period = period;
  x->uses = std::min(uses + 1, max_counted_uses);
  x->fingerprint = hash;
}

uint64_t use_table::idleness(std::string_view key, const key_head& head,
                             const partition_totals& now) const {
  auto age
    = (now.counter - head.version.counter) & ((uint64_t{1} << age_bits) - 1);
  const auto* x = find(hash64(key));
  return x == nullptr
           ? rank(0, age)
           : rank(recent_uses(*x, now), std::min(age, age_of(x->used_at, now)));
}

bool use_table::is_in_use(std::string_view key) const {
  const auto* x = find(hash64(key));
  return x != nullptr && static_cast<uint8_t>(period - x->period) <= 1;
}

} // namespace covey::core
