// Signature Version 4. The signatures were made by botocore 1.29.

#define CAF_SUITE dynamodb.signature

#include "covey/core/dynamodb/api/signature.hpp"
#include "covey/core/dynamodb/api/signing_time.hpp"

#include <caf/test/unit_test.hpp>

#include <map>
#include <random>

namespace signature_test {

using namespace covey::core;
using namespace covey::core::dynamodb;

/// 20240229T235930Z.
constexpr uint64_t signed_ms = 1'709'251'170'000;
constexpr const char* mismatch = "does not match the signature you provided";

struct fixture {
  fixture() {
    user shop;
    shop.name = "shop";
    shop.access_keys = {{"COVYAAAAAAAAAAAAAAAA", std::string(40, 's')},
                        {"COVYBBBBBBBBBBBBBBBB", std::string(40, 't')}};
    shop.table_grants = {{"dynamodb/Orders", keyspace_right::write}};
    users = std::make_shared<access_policy>(access_policy{true, {shop}});
  }

  template <class F>
  void change_users(F change) {
    auto next = std::make_shared<access_policy>(*users);
    change(*next);
    users = next;
  }

  /// The body of the refusal, or nothing if the caller is in `who`.
  std::string check() {
    auto header = authorization.value_or(
      "AWS4-HMAC-SHA256 Credential=" + credential
      + ", SignedHeaders=" + signed_headers + ", Signature=" + signature);
    signed_request request{"POST", target, body, {}};
    request.headers.assign(headers.begin(), headers.end());
    if (!header.empty())
      request.headers.emplace_back("Authorization", header);
    auto result = checker.check(request, users, keyspace, now_ms);
    who = nullptr;
    if (const auto* refusal = std::get_if<api_response>(&result)) {
      CAF_CHECK_EQUAL(refusal->status, 400);
      return refusal->body;
    }
    who = std::get<0>(result);
    return {};
  }

  bool refuses(const char* type, const char* words) {
    auto text = check();
    auto matches = text.find(type) != std::string::npos
                   && text.find(words) != std::string::npos;
    if (!matches)
      CAF_MESSAGE("the response is: " << text);
    return matches;
  }

  signature_checker checker;
  std::shared_ptr<const access_policy> users;
  std::shared_ptr<const caller> who;
  std::string keyspace = "dynamodb";
  uint64_t now_ms = signed_ms;
  std::string target = "/";
  std::string body = R"({"TableName":"Orders"})";
  std::map<std::string, std::string> headers{
    {"Host", "127.0.0.1:8000"},
    {"User-Agent", "not signed"},
    {"X-Amz-Date", "20240229T235930Z"},
    {"X-Amz-Target", "DynamoDB_20120810.DescribeTable"}};
  std::string credential
    = "COVYAAAAAAAAAAAAAAAA/20240229/eu-west-1/dynamodb/aws4_request";
  std::string signed_headers = "host;x-amz-date;x-amz-target";
  std::string signature
    = "dec69aed04afdd38998ef522a91f01f30936ffca1992562acaaf576d868f9e26";
  /// Replaces the three above.
  std::optional<std::string> authorization;
};

CAF_TEST_FIXTURE_SCOPE(signature_tests, fixture)

CAF_TEST(a valid signature yields the user and its rights) {
  CAF_REQUIRE_EQUAL(check(), "");
  auto first = who;
  CAF_CHECK_EQUAL(who->user, "shop");
  CAF_CHECK_EQUAL(who->access_key, "COVYAAAAAAAAAAAAAAAA");
  CAF_CHECK_EQUAL(who->region, "eu-west-1");
  CAF_CHECK(who->may("Orders", table_right::read));
  CAF_CHECK(who->may("Orders", table_right::write));
  CAF_CHECK(!who->may("Orders", table_right::admin));
  CAF_CHECK(!who->may("Prices", table_right::read));
  authorization = "AWS4-HMAC-SHA256 Signature=" + signature + ",SignedHeaders="
                  + signed_headers + ",Credential=" + credential;
  CAF_REQUIRE_EQUAL(check(), "");
  CAF_CHECK(who == first);
  keyspace = "other";
  CAF_REQUIRE_EQUAL(check(), "");
  CAF_CHECK(!who->may("Orders", table_right::read));
}

CAF_TEST(one connection may change its key or region or day) {
  CAF_CHECK_EQUAL(check(), "");
  credential = "COVYBBBBBBBBBBBBBBBB/20240229/eu-west-1/dynamodb/aws4_request";
  CAF_CHECK(refuses("InvalidSignature", mismatch));
  signature
    = "42ea882cb3dd1f7fe1c2f444b0c68d146bf7660cb744e3109ac4bbc5572ca23a";
  CAF_CHECK_EQUAL(check(), "");
  credential = "COVYAAAAAAAAAAAAAAAA/20240229/Local_1/dynamodb/aws4_request";
  signature
    = "522db2da43ebd620da68f35984f2e71e8ea53824098ac87e86bdd509c37a980f";
  CAF_REQUIRE_EQUAL(check(), "");
  CAF_CHECK_EQUAL(who->region, "us-east-1");
  headers["X-Amz-Date"] = "20240301T000030Z";
  CAF_CHECK(refuses("InvalidSignature", "'20240229' != '20240301'"));
  credential = "COVYAAAAAAAAAAAAAAAA/20240301/eu-west-1/dynamodb/aws4_request";
  signature
    = "7a630bb64359c0c3aee9036216b5f517b9e0a29284907908b6911a95b6be7269";
  CAF_CHECK_EQUAL(check(), "");
}

CAF_TEST(a change to any signed part is refused) {
  for (auto* part : {&body, &target, &signature, &headers["Host"],
                     &headers["X-Amz-Target"]}) {
    CAF_CHECK_EQUAL(check(), "");
    *part += 'x';
    CAF_CHECK(refuses("InvalidSignature", mismatch));
    part->pop_back();
  }
  headers["x-amz-target"] = "DynamoDB_20120810.DeleteTable";
  CAF_CHECK(refuses("InvalidSignature", mismatch));
}

CAF_TEST(a signature that leaves out the body is refused) {
  headers["X-Amz-Content-SHA256"] = "UNSIGNED-PAYLOAD";
  signed_headers = "host;x-amz-content-sha256;x-amz-date;x-amz-target";
  signature
    = "292eb01d5b01faa68ad58cb899b68791427b4979d32eb1ca96e8c16effe8a034";
  CAF_CHECK(refuses("InvalidSignature", mismatch));
}

CAF_TEST(the path and the query are made canonical) {
  signature
    = "89ac8ce07c9eb3b2cd96654de265fb9cf02ac4da1319f53d914daf6a6175405c";
  for (const auto* x : {"/a/./b/../c%20d//e/?b=2&a=x%20y&a-=%2F&a=&c",
                        "/../a/c%20d/e/?a&&%62=2&a=x+y&a-=%2f&c="}) {
    target = x;
    CAF_CHECK_EQUAL(check(), "");
  }
}

CAF_TEST(repeated headers are joined and their blanks collapsed) {
  headers["X-Many"] = "  a   b \t c ";
  headers["x-many"] = "d";
  signed_headers += ";x-many";
  signature
    = "785e1c348d05b6d55f51e12ae437b34fb017767a085d2ec752a4abd249d2884c";
  CAF_CHECK_EQUAL(check(), "");
}

CAF_TEST(the Date header counts if there is no other timestamp) {
  headers["Date"] = "Mon, 01 Jan 2001 00:00:00 GMT";
  CAF_CHECK_EQUAL(check(), "");
  headers.erase("X-Amz-Date");
  CAF_CHECK(refuses("InvalidSignature", "expired: 20010101T000000Z"));
  headers["Date"] = "Thu, 29 Feb 2024 23:59:30 -0000";
  signed_headers = "date;host;x-amz-target";
  signature
    = "7d6c49a83e7ec02075caf1d805c8a53b6419680426dd45c0ac6fa353e26822e6";
  CAF_CHECK_EQUAL(check(), "");
}

CAF_TEST(clocks may differ by 15 minutes) {
  for (auto date_ms : {signed_ms - 900'000, signed_ms + 900'000}) {
    now_ms = date_ms;
    CAF_CHECK_EQUAL(check(), "");
  }
  now_ms = signed_ms + 901'000;
  CAF_CHECK(refuses("InvalidSignature",
                    "Signature expired: 20240229T235930Z is now earlier than "
                    "20240229T235931Z (20240301T001431Z - 15 min.)"));
  now_ms = signed_ms - 901'000;
  CAF_CHECK(
    refuses("InvalidSignature",
            "Signature not yet current: 20240229T235930Z is still later "
            "than 20240229T235929Z (20240229T234429Z + 15 min.)"));
}

CAF_TEST(timestamps agree with the C library and invalid ones are refused) {
  for (int64_t time = 0; time < 5'000'000'000; time += 999'983)
    if (parse_signing_time(format_signing_time(time)) != time)
      CAF_FAIL(time);
  for (const auto* x :
       {"", "201", "20230229T000000Z", "20241301T000000Z", "20240100T000000Z",
        "20240101T240000Z", "2024-01-01T00:00:00Z",
        "Thu, 29 anF 2024 23:59:30 GMT"}) {
    CAF_CHECK(!parse_signing_time(signing_time_of_http_date(x)));
    headers["X-Amz-Date"] = x;
    CAF_CHECK(refuses("IncompleteSignature", "ISO-8601 'basic format'"));
  }
}

CAF_TEST(a change of the users applies to the next request) {
  CAF_REQUIRE_EQUAL(check(), "");
  auto earlier = who;
  change_users([](access_policy& x) {
    x.users[0].table_grants.clear();
  });
  CAF_REQUIRE_EQUAL(check(), "");
  CAF_CHECK(!who->may("Orders", table_right::read));
  CAF_CHECK(earlier->may("Orders", table_right::read));
  change_users([](access_policy& x) {
    x.users[0].access_keys[0].secret[0] = 'x';
  });
  CAF_CHECK(refuses("InvalidSignature", mismatch));
  change_users([](access_policy& x) {
    x.users[0].access_keys.clear();
  });
  CAF_CHECK(refuses("UnrecognizedClient", "security token"));
}

CAF_TEST(an incomplete header is refused with the reason) {
  for (const auto* x : {"", "Basic c2hvcDp4"}) {
    authorization = x;
    CAF_CHECK(refuses("MissingAuthenticationToken", "Request is missing"));
  }
  authorization = "AWS4-HMAC-SHA256 Credential=a, SignedHeaders=b";
  CAF_CHECK(refuses("IncompleteSignature", "requires 'Signature' parameter"));
  authorization = "AWS4-ECDSA Credential=a, SignedHeaders=b, Signature=c";
  CAF_CHECK(refuses("IncompleteSignature", "Unsupported AWS 'algorithm'"));
  authorization.reset();
  headers.erase("X-Amz-Date");
  CAF_CHECK(refuses("IncompleteSignature", "'X-Amz-Date' or a 'Date' header"));
}

CAF_TEST(a wrong scope or list of headers is refused with the reason) {
  signed_headers = "x-amz-date;x-amz-target";
  CAF_CHECK(refuses("InvalidSignature", "'Host' must be"));
  signed_headers = "host;x-amz-date";
  CAF_CHECK(refuses("InvalidSignature", "'X-Amz-Target' must be"));
  signed_headers = "host;host;x-amz-target";
  CAF_CHECK(refuses("IncompleteSignature", "sorted list"));
  signed_headers = "expect;host;x-amz-target";
  CAF_CHECK(refuses("InvalidSignature", "'expect' is named as"));
  credential = "a/b/c/d";
  CAF_CHECK(refuses("IncompleteSignature", "exactly 5 slash-delimited"));
  credential = "a/20240229/eu-west-1/s3/aws4_request";
  CAF_CHECK(refuses("InvalidSignature", "correct service: 'dynamodb'"));
  credential = "a/20240229/eu-west-1/dynamodb/\xff" + std::string(9000, 'x');
  CAF_CHECK(refuses("InvalidSignature", "'aws4_request', not '?xx"));
  CAF_CHECK_LESS(check().size(), 2000U);
}

CAF_TEST(without access control only anonymous TLS clients are verified) {
  change_users([](access_policy& x) {
    x.enforced = false;
  });
  body = "{}";
  CAF_REQUIRE_EQUAL(check(), "");
  CAF_CHECK_EQUAL(who->user, "");
  CAF_CHECK_EQUAL(who->region, "eu-west-1");
  checker.identify({transport_identity::kind::anonymous, {}});
  CAF_CHECK(refuses("InvalidSignature", mismatch));
  checker.identify({transport_identity::kind::client_certificate, "any"});
  for (const auto* x : {"", "AWS4-HMAC-SHA256 Credential=a/b/c:d/e/f"}) {
    authorization = x;
    CAF_REQUIRE_EQUAL(check(), "");
    CAF_CHECK_EQUAL(who->region, "us-east-1");
    CAF_CHECK(who->may("Prices", table_right::admin));
  }
  change_users([](access_policy& x) {
    x.enforced = true;
  });
  CAF_CHECK_NOT_EQUAL(check(), "");
}

CAF_TEST(no damaged credential or signature is accepted) {
  std::mt19937 random{49};
  constexpr std::string_view bytes = "/;,=%0aZ\xff";
  for (int i = 0; i < 1000; ++i)
    for (auto* part : {&credential, &signed_headers, &signature}) {
      auto original = *part;
      auto at = random() % part->size();
      auto size = random() % 4;
      part->replace(at, size, 1, bytes[random() % bytes.size()]);
      if (*part != original && check().empty())
        CAF_FAIL(*part);
      *part = original;
    }
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace signature_test
