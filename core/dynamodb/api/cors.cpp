#include "covey/core/dynamodb/api/cors.hpp"

#include "covey/core/base/parsing.hpp"
#include "covey/core/base/text.hpp"

#include <cstdint>
#include <optional>

namespace covey::core::dynamodb {

namespace {

/// Not empty, and only of lower-case letters, digits and `others`.
bool is_lower_case_word(std::string_view text, std::string_view others) {
  return !text.empty()
         && std::all_of(text.begin(), text.end(), [others](char c) {
              return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9')
                     || others.find(c) != std::string_view::npos;
            });
}

/// The parts of an origin or a pattern, which need not be valid.
struct origin_parts {
  std::string_view scheme;
  std::string_view host;
  std::optional<std::string_view> port;

  explicit origin_parts(std::string_view text) {
    auto at = text.find("://");
    if (at == std::string_view::npos)
      return;
    scheme = text.substr(0, at);
    host = text.substr(at + 3);
    if (auto colon = host.rfind(':');
        colon != std::string_view::npos && host.back() != ']') {
      port = host.substr(colon + 1);
      host = host.substr(0, colon);
    }
  }

  bool is_valid() const {
    if (!is_lower_case_word(scheme, "+-."))
      return false;
    if (port
        && (!to_number<uint16_t>(*port) || port->front() == '0'
            || (scheme == "http" && *port == "80")
            || (scheme == "https" && *port == "443")))
      return false;
    if (host.size() > 2 && host.front() == '[' && host.back() == ']')
      return is_lower_case_word(host.substr(1, host.size() - 2), ":");
    return is_lower_case_word(host, "-._");
  }

  bool has_any_subdomain() const {
    return host.substr(0, 2) == "*.";
  }
};

bool origin_matches(const origin_parts& pattern, const origin_parts& x) {
  if (pattern.scheme != x.scheme
      || (pattern.port != "*" && pattern.port != x.port))
    return false;
  if (!pattern.has_any_subdomain())
    return pattern.host == x.host;
  // It begins with the dot.
  auto suffix = pattern.host.substr(1);
  return x.host.size() > suffix.size()
         && x.host.substr(x.host.size() - suffix.size()) == suffix;
}

} // namespace

bool is_origin_pattern(std::string_view text) {
  origin_parts x{text};
  if (x.has_any_subdomain())
    x.host.remove_prefix(2);
  if (x.port == "*")
    x.port.reset();
  return text == "*" || x.is_valid();
}

std::string cors_headers(const std::vector<std::string>& allowed,
                         std::string_view origin) {
  origin_parts parts{origin};
  auto matches = [&parts](const std::string& pattern) {
    return pattern == "*" || origin_matches(origin_parts{pattern}, parts);
  };
  // The response repeats the origin, so it must be well-formed.
  if (!parts.is_valid()
      || std::none_of(allowed.begin(), allowed.end(), matches))
    return {};
  // SDKs check the body's checksum, and correct their clocks by the date.
  return "Access-Control-Allow-Origin: " + std::string{origin}
         + "\r\nAccess-Control-Expose-Headers: "
           "x-amzn-RequestId, x-amz-crc32, Date\r\nVary: Origin\r\n";
}

std::string preflight_headers(std::string_view requested) {
  std::string result = "Access-Control-Allow-Methods: POST\r\n"
                       "Access-Control-Max-Age: 600\r\n";
  // Each SDK has its own headers, and a wildcard would not cover Authorization.
  if (is_lower_case_word(lower(requested), "-_., "))
    result.append("Access-Control-Allow-Headers: ")
      .append(requested)
      .append("\r\n");
  return result;
}

} // namespace covey::core::dynamodb
