// Turns records and read failures into what a client receives.

#pragma once

#include "covey/actors/coordinator/path_context.hpp"
#include "covey/core/leaderless/records/context_token.hpp"

#include <string>

namespace covey {

/// Encodes `token` for the key of `r`. Keeps only the request ids that the
/// token covers and for which a retry may still arrive.
std::string encode_context(const path_context& cx, const pending_request& r,
                           core::token token);
/// The context of a client that has read `record`.
std::string read_context(const path_context& cx, const pending_request& r,
                         const core::record& record);

/// The live values of `record`, and the record itself if `r` asks for it.
scan_entry visible_entry(const path_context& cx, const pending_request& r,
                         const core::record& record);
/// Adds the values and the context or version of `record` to `response`.
void add_read_result(const path_context& cx, const pending_request& r,
                     const core::record& record, client_answer& response);

/// For a client that `accepts_plain`: adds the agreed value of a get, unless it
/// is deleted or has expired. The response shares the record's bytes.
void add_plain_result(const path_context& cx, const pending_request& r,
                      client_answer& response);

/// Whether a read failed because this node has no memory for responses. The
/// response of another replica would not fit either.
bool exceeds_response_memory(const path_context& cx, const replica_answer& a);
/// `overloaded` if a replica of `r` reported that, otherwise `fallback`.
errc read_error_code(const pending_request& r, errc fallback);
/// For a read whose level the replicas of a new epoch cannot meet.
client_answer replication_changed_error();

} // namespace covey
