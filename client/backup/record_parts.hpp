// The elements of a hash or set in the records of a backup.

#pragma once

#include "covey/core/redis/collection.hpp"

namespace covey::client {

struct record_elements {
  core::value_kind kind = core::value_kind::hash;
  core::collection_items items;
};

/// Nothing unless the record has one value, which is a hash or set. The views
/// point into `record`.
std::optional<record_elements> elements_of(std::string_view record);

/// A copy of a record for which `elements_of` succeeds, with these elements.
std::string with_elements(std::string_view record,
                          const core::collection_items& items);

/// Whether a part is the one that completes its key.
bool is_last_part(std::string_view record);

} // namespace covey::client
