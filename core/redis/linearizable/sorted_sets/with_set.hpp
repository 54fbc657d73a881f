// Opens the sorted set that a command names.

#pragma once

#include "covey/core/linearizable/rows/sorted_sets/sorted_set.hpp"
#include "covey/core/redis/arguments.hpp"

namespace covey::core::sorted_sets {

/// Runs `f(sorted_set&)` on the key's set, which may be empty, and saves it.
template <class F>
reply with_set(database& db, std::string_view key, F f) {
  auto head = db.find(key);
  if (head && head->kind != value_kind::sorted_set)
    return reply::error(wrong_kind);
  sorted_set set{db, head};
  auto result = f(set);
  set.save(key);
  return result;
}

} // namespace covey::core::sorted_sets
