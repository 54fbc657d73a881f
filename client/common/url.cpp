#include "covey/client/common/url.hpp"

#include "covey/core/base/check.hpp"

#include <curl/curl.h>
#include <memory>

namespace covey::client {

namespace {

using curl_text = std::unique_ptr<char, void (*)(void*)>;

/// Empty if the URL lacks the part.
std::string part_of_url(CURLU* url, CURLUPart part) {
  char* text = nullptr;
  curl_url_get(url, part, &text, 0);
  curl_text owner{text, curl_free};
  return text != nullptr ? text : "";
}

} // namespace

std::string url_escaped(std::string_view text) {
  // libcurl takes a length of 0 for that of a terminated string.
  std::string terminated{text};
  curl_text result{curl_easy_escape(nullptr, terminated.c_str(),
                                    static_cast<int>(text.size())),
                   curl_free};
  COVEY_CHECK(result != nullptr);
  return result.get();
}

std::string url_unescaped(std::string_view text) {
  std::string terminated{text};
  int size = 0;
  curl_text result{curl_easy_unescape(nullptr, terminated.c_str(),
                                      static_cast<int>(text.size()), &size),
                   curl_free};
  COVEY_CHECK(result != nullptr);
  return {result.get(), static_cast<size_t>(size)};
}

std::optional<http_url> parse_http_url(const std::string& text) {
  std::unique_ptr<CURLU, void (*)(CURLU*)> url{curl_url(), curl_url_cleanup};
  if (curl_url_set(url.get(), CURLUPART_URL, text.c_str(), CURLU_PATH_AS_IS)
      != CURLUE_OK)
    return std::nullopt;
  auto scheme = part_of_url(url.get(), CURLUPART_SCHEME);
  // libcurl would take "orders" for the host of http:///orders.
  auto has_two_slashes
    = text.find_first_not_of('/', scheme.size() + 1) == scheme.size() + 3;
  if ((scheme != "http" && scheme != "https") || !has_two_slashes
      || part_of_url(url.get(), CURLUPART_PORT) == "0")
    return std::nullopt;
  return http_url{part_of_url(url.get(), CURLUPART_PATH) == "/"
                  && text.find_first_of("?#@") == std::string::npos};
}

} // namespace covey::client
