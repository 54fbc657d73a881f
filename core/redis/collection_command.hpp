// What commands on collections have in common.

#pragma once

#include "covey/core/redis/collection.hpp"
#include "covey/core/redis/value_command.hpp"

#include <cstddef>
#include <set>

namespace covey::core {

using collection_function = reply(const command_call&, const collection_items&);

/// Runs a command on what the key has; an error if that is of another kind.
reply on_collection(const command_call& x, value_kind kind,
                    collection_function* run);

/// Gives the key these; without any there is no key.
void store(const command_call& x, value_kind kind,
           const collection_items& items);

/// HDEL and SREM: how many of those named there were.
reply remove_items(const command_call& x, value_kind kind,
                   const collection_items& items);

/// Places of `n` different ones among `size`, drawn for this call.
std::set<size_t> draw(const command_call& x, size_t n, size_t size);

/// HRANDFIELD and SRANDMEMBER: one, or as many as the next argument says; the
/// same ones may come again if that is less than zero.
reply random_items(const command_call& x, const collection_items& items,
                   bool with_values);

/// HSCAN and SSCAN: all at once, as Redis does with few.
reply scan_items(const command_call& x, const collection_items& items,
                 bool with_values);

} // namespace covey::core
