#include "covey/core/dynamodb/api/cors.hpp"

#include "covey/core/base/parsing.hpp"
#include "covey/core/base/text.hpp"

#include <cstdint>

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

} // namespace

bool is_origin(std::string_view text) {
  auto scheme = take_until(text, ':');
  if (!is_lower_case_word(scheme, "+-.") || text.substr(0, 2) != "//")
    return false;
  auto host = text.substr(2);
  if (auto colon = host.rfind(':');
      colon != std::string_view::npos && host.back() != ']') {
    auto port = host.substr(colon + 1);
    if (!to_number<uint16_t>(port) || port.front() == '0'
        || (scheme == "http" && port == "80")
        || (scheme == "https" && port == "443"))
      return false;
    host = host.substr(0, colon);
  }
  if (host.size() > 2 && host.front() == '[' && host.back() == ']')
    return is_lower_case_word(host.substr(1, host.size() - 2), ":");
  return is_lower_case_word(host, "-._");
}

std::string cors_headers(const std::vector<std::string>& allowed,
                         std::string_view origin) {
  auto i = std::find(allowed.begin(), allowed.end(), origin);
  if (i == allowed.end())
    return {};
  // SDKs check the body's checksum, and correct their clocks by the date.
  return "Access-Control-Allow-Origin: " + *i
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
