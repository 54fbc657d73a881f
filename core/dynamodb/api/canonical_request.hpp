// The canonical form of a request, which Signature Version 4 signs.

#pragma once

#include "covey/core/dynamodb/api/signature.hpp"

#include <optional>

namespace covey::core::dynamodb {

/// Removes the text up to the first separator, and the separator, from `rest`.
/// Returns that text without the blanks around it.
std::string_view take_field(std::string_view& rest, char separator);

/// The first header of that name, trimmed. `name` is in lower case.
std::optional<std::string_view> request_header(const signed_request& request,
                                               std::string_view name);

/// Replaces the content of `out`. `signed_headers` is the list from the
/// Authorization header. Throws an `api_error` if the list is malformed or
/// names a header that the request lacks.
void write_canonical_request(const signed_request& request,
                             std::string_view signed_headers, std::string& out);

} // namespace covey::core::dynamodb
