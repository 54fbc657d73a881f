#define CAF_SUITE client.url

#include "covey/client/common/url.hpp"

#include <caf/test/unit_test.hpp>

namespace url_test {

using namespace covey::client;

CAF_TEST(every byte survives percent encoding) {
  std::string all;
  for (int byte = 0; byte < 256; ++byte)
    all += static_cast<char>(byte);
  CAF_CHECK(url_unescaped(url_escaped(all)) == all);
  CAF_CHECK_EQUAL(url_escaped("a-._~ /+\xc3\xa9"), "a-._~%20%2F%2B%C3%A9");
  CAF_CHECK_EQUAL(url_escaped({}), "");
  CAF_CHECK_EQUAL(url_unescaped("100%+%zz%4"), "100%+%zz%4");
}

CAF_TEST(an origin has only a scheme and a host and a port) {
  for (const auto* text : {"http://a", "HTTPS://a:8000/", "http://[::1]:80"})
    CAF_CHECK(parse_http_url(text).value_or(http_url{}).is_origin);
  for (const auto* text : {"http://a/b", "http://a?b", "http://me@a"}) {
    auto url = parse_http_url(text);
    CAF_CHECK(url && !url->is_origin);
  }
}

CAF_TEST(a URL without a host or of another scheme is refused) {
  for (const auto* text :
       {"", "a:80", "ftp://a", "http://", "http:///orders", "http:/a",
        "http://a b", "http://a:0", "http://a:65536"})
    CAF_CHECK(!parse_http_url(text));
}

} // namespace url_test
