#define CAF_SUITE dynamodb.cors

#include "covey/core/dynamodb/api/cors.hpp"

#include <caf/test/unit_test.hpp>

namespace cors_test {

using namespace covey::core::dynamodb;

CAF_TEST(an origin is written as a browser sends it) {
  for (std::string x :
       {"https://shop.example", "http://localhost:3000", "http://[::1]",
        "http://[::1]:81", "capacitor://localhost", "*", "https://*.example",
        "http://localhost:*"})
    CAF_CHECK_EQUAL(is_origin_pattern(x) ? "" : x, "");
  for (std::string x :
       {"", "https://*", "null", "a.example", "https://", "https://*a.example",
        "https://a.*", "*://a", "https://*.", "https://a/", "https://A",
        "https://a:443", "http://a:", "http://a:081", "http://a:65536",
        "http://u@a", "http://a\r\nb"})
    CAF_CHECK_EQUAL(is_origin_pattern(x) ? x : "refused", "refused");
}

CAF_TEST(only the exact origin is allowed) {
  std::vector<std::string> allowed{"https://a.example"};
  CAF_CHECK(!cors_headers(allowed, allowed.front()).empty());
  for (const auto* x : {"", "http://a.example", "https://a.example.test",
                        "https://a.example:1"})
    CAF_CHECK_EQUAL(cors_headers(allowed, x), "");
}

CAF_TEST(a wildcard stands for subdomains or ports) {
  std::vector<std::string> allowed{"https://*.a.example", "http://localhost:*"};
  for (std::string x : {"https://b.a.example", "https://c.b.a.example",
                        "http://localhost", "http://localhost:3000"})
    CAF_CHECK(cors_headers(allowed, x).find("Origin: " + x + "\r\n")
              != std::string::npos);
  for (const auto* x : {"https://a.example", "https://ba.example",
                        "http://b.a.example", "https://b.a.example:1",
                        "https://b.a.example.test", "https://test/.a.example",
                        "http://localhost.test", "http://localhost:*"})
    CAF_CHECK_EQUAL(cors_headers(allowed, x), "");
}

CAF_TEST(a lone wildcard allows every well - formed origin) {
  CAF_CHECK(!cors_headers({"*"}, "https://a.example").empty());
  for (const auto* x : {"", "null", "*", "http://a\r\nb: c"})
    CAF_CHECK_EQUAL(cors_headers({"*"}, x), "");
}

CAF_TEST(a preflight repeats only a list of header names) {
  CAF_CHECK(preflight_headers("X-A, b").find("Headers: X-A, b\r\n")
            != std::string::npos);
  CAF_CHECK_EQUAL(preflight_headers("a\r\nb: c"), preflight_headers(""));
}

} // namespace cors_test
