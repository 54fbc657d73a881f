// Holds back the expiry of hash fields inside stored values, as `held_expiry`
// does for keys.

#pragma once

#include "covey/core/redis/migration/translation.hpp"
#include "covey/core/values/collection.hpp"

#include <deque>

namespace covey::core::migration {

/// `items` are those of a hash. The changed ones then point into the result.
std::deque<std::string> hold_fields(collection_items& items);
/// The same for a payload of DUMP. Any other value stays as it is.
std::string hold_fields_of_payload(std::string payload);
/// Whether a translated command may give a field an expiry time.
bool sets_field_expiry(const command& x);

} // namespace covey::core::migration
