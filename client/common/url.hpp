// Percent-encoding, and the URLs of HTTP services.

#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace covey::client {

/// Percent-encodes all but the unreserved characters of RFC 3986.
std::string url_escaped(std::string_view text);

/// A percent sign without two hexadecimal digits stands for itself.
std::string url_unescaped(std::string_view text);

struct http_url {
  /// It has nothing but a scheme, a host, and perhaps a port and a slash.
  bool is_origin = false;
};

/// Nothing unless `text` is a valid http:// or https:// URL.
std::optional<http_url> parse_http_url(const std::string& text);

} // namespace covey::client
