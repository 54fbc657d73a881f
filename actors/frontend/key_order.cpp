#include "covey/actors/frontend/key_order.hpp"

#include "covey/core/base/hash.hpp"

namespace covey {

key_order::conflict key_order::conflict_of(std::string_view key,
                                           bool writes) const {
  const auto* held = holds_.find(core::hash64(key));
  if (held == nullptr || (!writes && held->writers == 0))
    return conflict::none;
  return held->is_batched ? conflict::batched : conflict::must_wait;
}

void key_order::add(claim& x, std::string_view key, bool is_batched) {
  auto hash = core::hash64(key);
  if (x.first)
    x.others.push_back(hash);
  else
    x.first = hash;
  auto& held = holds_[hash];
  ++held.commands;
  held.is_batched = is_batched;
  held.writers += x.writes ? 1 : 0;
}

void key_order::release(const claim& x) {
  auto release_one = [&](uint64_t hash) {
    auto& held = holds_.at(hash);
    held.writers -= x.writes ? 1 : 0;
    if (--held.commands == 0)
      holds_.erase(hash);
  };
  if (x.first)
    release_one(*x.first);
  for (auto hash : x.others)
    release_one(hash);
}

} // namespace covey
