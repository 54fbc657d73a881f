// Tells an SDK's retry from a new call that repeats the ID of an earlier one.

#pragma once

#include "covey/core/dynamodb/gateway/table_access.hpp"

namespace covey::core::dynamodb {

// A write is stored with the *stamp* of its attempt, which comes back with the
// stored result. `tables` is a number that differs if a table of the write has
// been created again.

std::string stamp_of(const api_exchange& x, uint64_t tables);
/// False for the stamp of an earlier table of the same name.
bool is_stamp_for(std::string_view stamp, uint64_t tables);

/// The write at `position` has got a result with `stamp`. `done` gets 0 if that
/// is the result of this call. Otherwise it gets a number for all attempts of
/// this call, with which the write must run again under another ID.
void identify_call(api_exchange& x, uint64_t position, std::string_view stamp,
                   uint64_t tables, std::function<void(uint64_t)> done,
                   const error_handler& on_error = {});

} // namespace covey::core::dynamodb
