// The elements of a collection in the records of a backup.

#pragma once

#include "covey/core/base/request_id.hpp"
#include "covey/core/values/collection.hpp"

namespace covey::client {

struct record_elements {
  core::value_kind kind = core::value_kind::hash;
  core::collection_items items;
};

/// Nothing unless the record has one value, which is a packed collection. The
/// views point into `record`.
std::optional<record_elements> elements_of(std::string_view record);

/// A copy of a record for which `elements_of` succeeds, with these elements.
std::string with_elements(std::string_view record,
                          const core::collection_items& items);

/// The value of a linearizable keyspace's record. Empty if it has none.
std::string value_of_record(std::string_view record);
/// A copy of such a record with another value. Empty if it has no value.
std::string with_value(std::string_view record, std::string_view value);

/// A record for `client::restore_part`. All parts of a key have the same
/// `origin`, a random number.
std::string part_record(std::string_view value, uint64_t expires_at_ms,
                        core::request_id origin);

/// The value that a record of a mergeable keyspace has at `now_ms`, as a record
/// of the other policies; it has no siblings if the key has expired. Returns
/// any other record unchanged.
std::string without_entries(std::string record, uint64_t now_ms);

/// Whether a part is the one that completes its key.
bool is_last_part(std::string_view record);

} // namespace covey::client
