// What commands on hashes and sets have in common.

#pragma once

#include "covey/core/redis/value_command.hpp"
#include "covey/core/values/collection_access.hpp"

namespace covey::core {

using collection_function = reply(const command_call&, collection_access&);

/// Runs a command on the key's hash or set, which may not exist yet.
reply on_collection(const command_call& x, value_kind kind,
                    collection_function* run);

/// All names, or all values.
reply list_items(const command_call& x, collection_access& items,
                 reply::kind what, bool wants_names);

/// HDEL and SREM: how many of those named there were.
reply remove_items(const command_call& x, collection_access& items);

/// HRANDFIELD and SRANDMEMBER: one, or as many as the next argument says; the
/// same ones may come again if that is less than zero.
reply random_items(const command_call& x, collection_access& items,
                   bool with_values);

/// HSCAN and SSCAN.
reply scan_items(const command_call& x, collection_access& items,
                 bool with_values);

} // namespace covey::core
