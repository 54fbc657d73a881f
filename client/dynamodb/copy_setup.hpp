// Checks the two tables of a copy, and prepares the target.

#pragma once

#include "covey/client/dynamodb/copy_context.hpp"
#include "covey/client/dynamodb/export_files.hpp"

namespace covey::client {

// These functions throw a `tool_error` if the copy must not go on.

/// The files of --export, which must be a whole export of the source.
export_listing list_source_export(const copy_context& x);

/// Fixes the first change to apply, creates the target, and saves the state.
void begin_copy(copy_context& x);
/// Checks that the saved state belongs to the tables as they are now.
void check_resumed_copy(copy_context& x);
/// Checks that the stream which the copy began with still records all writes.
void check_source_stream(copy_context& x);
/// Whether the target could lack changes although the stream has been applied
/// to its end: nothing shows that it was current where the replay began, or the
/// source may have trimmed records without telling the reader.
bool may_lack_earlier_changes(copy_context& x);
/// Gives the target the source's TTL and stream.
void activate_target(copy_context& x);

} // namespace covey::client
