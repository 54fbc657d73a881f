// Cross-origin resource sharing (CORS), which lets web pages call the port.

#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace covey::core::dynamodb {

/// Whether `text` is an origin as a browser writes it in the Origin header. "*"
/// may stand for the whole origin, the subdomains of the host, or the port.
bool is_origin_pattern(std::string_view text);

// These return header lines, each with its CRLF.

/// For every response to a request from `origin`. Empty unless it matches
/// one of the `allowed` patterns.
std::string cors_headers(const std::vector<std::string>& allowed,
                         std::string_view origin);
/// What the response to a preflight request has in addition. `requested` is its
/// header Access-Control-Request-Headers.
std::string preflight_headers(std::string_view requested);

} // namespace covey::core::dynamodb
