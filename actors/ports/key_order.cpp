#include "covey/actors/ports/key_order.hpp"

#include <utility>

namespace covey {

namespace {

template <class F>
void for_each_hash(const key_order::claim& x, F f) {
  if (x.first)
    f(*x.first);
  for (auto hash : x.others)
    f(hash);
}

} // namespace

void key_order::claim::add_hash(uint64_t hash) {
  if (first)
    others.push_back(hash);
  else
    first = hash;
}

bool key_order::are_keys_free(const claim& x) const {
  auto result = true;
  for_each_hash(x, [&](uint64_t hash) {
    const auto* held = only_key_ == hash ? &only_hold_ : holds_.find(hash);
    if (held != nullptr && (x.writes || held->writers > 0))
      result = result && held->is_batched && x.how == rule::batched;
  });
  return result;
}

void key_order::hold_keys(const claim& x) {
  if (running_ == 1 && x.others.empty()) {
    only_key_ = x.first;
    only_hold_ = {1, x.writes ? 1U : 0U, x.how == rule::batched};
    return;
  }
  if (only_key_)
    holds_[*std::exchange(only_key_, std::nullopt)] = only_hold_;
  for_each_hash(x, [&](uint64_t hash) {
    auto& held = holds_[hash];
    ++held.commands;
    held.is_batched = x.how == rule::batched;
    held.writers += x.writes ? 1 : 0;
  });
}

void key_order::release_keys(const claim& x) {
  if (only_key_)
    return only_key_.reset();
  for_each_hash(x, [&](uint64_t hash) {
    auto& held = holds_.at(hash);
    held.writers -= x.writes ? 1 : 0;
    if (--held.commands == 0)
      holds_.erase(hash);
  });
}

} // namespace covey
