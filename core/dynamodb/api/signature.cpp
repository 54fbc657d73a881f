#include "covey/core/dynamodb/api/signature.hpp"

#include "covey/core/dynamodb/api/canonical_request.hpp"
#include "covey/core/dynamodb/api/signing_time.hpp"
#include "covey/core/dynamodb/gateway/exchange.hpp"
#include "covey/core/dynamodb/values/api_error.hpp"

#include <algorithm>
#include <openssl/crypto.h>

namespace covey::core::dynamodb {

namespace {

constexpr std::string_view signing_algorithm = "AWS4-HMAC-SHA256";
constexpr std::string_view signing_service = "dynamodb";
constexpr std::string_view scope_terminator = "aws4_request";
constexpr int64_t max_clock_skew_s = int64_t{15} * 60;
constexpr size_t max_region_size = 32;
constexpr size_t max_signature_error_size = 1024;

/// The Authorization header. Missing parameters are empty.
struct authorization {
  explicit authorization(const signed_request& request)
    : text(request_header(request, "authorization").value_or("")) {
    auto rest = text;
    algorithm = take_field(rest, ' ');
    while (!rest.empty()) {
      auto value = take_field(rest, ',');
      auto name = take_field(value, '=');
      if (name == "Credential")
        credential = value;
      else if (name == "SignedHeaders")
        signed_headers = value;
      else if (name == "Signature")
        signature = value;
    }
  }

  bool signs(std::string_view header) const {
    for (auto rest = signed_headers; !rest.empty();)
      if (take_field(rest, ';') == header)
        return true;
    return false;
  }

  std::string_view text, algorithm, credential, signed_headers, signature;
};

/// The Credential parameter. Missing parts are empty.
struct signing_credential {
  explicit signing_credential(std::string_view rest) {
    key_id = take_field(rest, '/');
    scope = rest;
    day = take_field(rest, '/');
    region = take_field(rest, '/');
    service = take_field(rest, '/');
    terminator = rest;
  }

  /// `scope` is everything after the key.
  std::string_view key_id, scope, day, region, service, terminator;
};

[[noreturn]] void refuse_as_incomplete(const std::string& message) {
  throw api_error{"IncompleteSignatureException", message};
}

[[noreturn]] void refuse_signature(const std::string& message) {
  throw api_error{"InvalidSignatureException", message};
}

std::string in_apostrophes(std::string_view x) {
  return "'" + std::string{x} + "'";
}

/// Messages quote headers, which may hold any bytes.
api_response signature_refusal(const api_error& x) {
  auto text = x.text.substr(0, max_signature_error_size);
  for (auto& c : text)
    if (c < ' ' || c > '~')
      c = '?';
  return error_response({x.type, text});
}

void require_signature_parts(const authorization& x, bool has_date) {
  if (x.algorithm.substr(0, 5) != "AWS4-")
    throw api_error{"MissingAuthenticationTokenException",
                    "Request is missing Authentication Token"};
  std::string missing;
  auto require = [&missing](std::string_view value, const char* name) {
    if (value.empty())
      missing += "Authorization header requires " + in_apostrophes(name)
                 + " parameter. ";
  };
  require(x.credential, "Credential");
  require(x.signature, "Signature");
  require(x.signed_headers, "SignedHeaders");
  if (!has_date)
    missing += "Authorization header requires existence of either a "
               "'X-Amz-Date' or a 'Date' header. ";
  if (!missing.empty())
    refuse_as_incomplete(missing + "Authorization=" + std::string{x.text});
  if (x.algorithm != signing_algorithm)
    refuse_as_incomplete("Unsupported AWS 'algorithm': "
                         + in_apostrophes(x.algorithm)
                         + " (only AWS4-HMAC-SHA256 for now). ");
  if (!x.signs("host"))
    refuse_signature(
      "'Host' must be a 'SignedHeader' in the AWS Authorization.");
  if (!x.signs("x-amz-target"))
    refuse_signature(
      "'X-Amz-Target' must be a 'SignedHeader' in the AWS Authorization.");
}

/// SDKs recognise these texts, and correct their clocks.
void require_current(std::string_view time, int64_t now_s) {
  auto signed_s = parse_signing_time(time);
  if (!signed_s)
    refuse_as_incomplete("Date must be in ISO-8601 'basic format'. Got "
                         + in_apostrophes(time)
                         + ". See http://en.wikipedia.org/wiki/ISO_8601");
  if (*signed_s < now_s - max_clock_skew_s)
    refuse_signature("Signature expired: " + std::string{time}
                     + " is now earlier than "
                     + format_signing_time(now_s - max_clock_skew_s) + " ("
                     + format_signing_time(now_s) + " - 15 min.)");
  if (*signed_s > now_s + max_clock_skew_s)
    refuse_signature("Signature not yet current: " + std::string{time}
                     + " is still later than "
                     + format_signing_time(now_s + max_clock_skew_s) + " ("
                     + format_signing_time(now_s) + " + 15 min.)");
}

void require_valid_scope(std::string_view credential, std::string_view time) {
  if (std::count(credential.begin(), credential.end(), '/') != 4)
    refuse_as_incomplete("Credential must have exactly 5 slash-delimited "
                         "elements, e.g. keyid/date/region/service/term, got "
                         + in_apostrophes(credential));
  signing_credential x{credential};
  std::string problems;
  if (x.service != signing_service)
    problems += "Credential should be scoped to correct service: 'dynamodb'. ";
  if (x.terminator != scope_terminator)
    problems += "Credential should be scoped with a valid terminator: "
                "'aws4_request', not "
                + in_apostrophes(x.terminator) + ". ";
  if (auto day = time.substr(0, 8); x.day != day)
    problems += "Date in Credential scope does not match YYYYMMDD from "
                "ISO-8601 version of date from HTTP: "
                + in_apostrophes(x.day) + " != " + in_apostrophes(day)
                + ", from " + in_apostrophes(time) + ".";
  if (!problems.empty())
    refuse_signature(problems);
}

hmac_sha256_key daily_signing_key(const std::string& secret,
                                  const signing_credential& x) {
  auto key = hmac_sha256("AWS4" + secret, x.day);
  for (auto part : {x.region, x.service, x.terminator})
    key = hmac_sha256(view_of(key), part);
  return hmac_sha256_key{view_of(key)};
}

/// Without a user and rights.
std::shared_ptr<caller> caller_with(const signing_credential& x) {
  auto is_region
    = !x.region.empty() && x.region.size() <= max_region_size
      && std::all_of(x.region.begin(), x.region.end(), [](char c) {
           return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-';
         });
  auto result = std::make_shared<caller>();
  result->access_key = x.key_id;
  result->region = is_region ? x.region : "us-east-1";
  result->has_region = is_region;
  return result;
}

keyspace_right keyspace_right_for(table_right x) {
  switch (x) {
    case table_right::read:
      return keyspace_right::read;
    case table_right::write:
      return keyspace_right::write;
    default:
      return keyspace_right::admin;
  }
}

} // namespace

std::variant<std::shared_ptr<const caller>, api_response>
signature_checker::check(
  const signed_request& request,
  const std::shared_ptr<const core::access_policy>& users,
  std::string_view keyspace, uint64_t date_ms) {
  if (users != users_ || keyspace != keyspace_) {
    users_ = users;
    keyspace_ = keyspace;
    caller_.reset();
  }
  try {
    if (users->enforced || is_anonymous_)
      verify(request, date_ms);
    else
      accept(request);
  } catch (const api_error& error) {
    return signature_refusal(error);
  }
  return caller_;
}

void signature_checker::accept(const signed_request& request) {
  auto credential = authorization{request}.credential;
  if (caller_ && credential == credential_)
    return;
  auto who = caller_with(signing_credential{credential});
  who->may = [](std::string_view, table_right) {
    return true;
  };
  credential_ = credential;
  caller_ = std::move(who);
}

sha256_digest signature_checker::hash_request() {
  // Some SDKs, such as boto3, sign the same headers for a second. Only the hash
  // of the body, which comes last, then differs.
  std::string_view text = text_;
  auto head = text.substr(0, text.size() - sizeof(hex_sha256));
  if (head != hashed_text_) {
    hashed_text_ = head;
    hashed_ = sha256_prefix{head};
  }
  return hashed_.finish(text.substr(hashed_.size()));
}

void signature_checker::verify(const signed_request& request,
                               uint64_t date_ms) {
  authorization header{request};
  auto amz_date = request_header(request, "x-amz-date");
  auto date = amz_date ? amz_date : request_header(request, "date");
  require_signature_parts(header, date.has_value());
  auto converted
    = amz_date ? std::string{} : signing_time_of_http_date(date.value_or(""));
  auto time = amz_date.value_or(converted);
  require_current(time, static_cast<int64_t>(date_ms / 1000));
  require_valid_scope(header.credential, time);
  signing_credential credential{header.credential};
  if (!caller_ || header.credential != credential_) {
    const auto* owner = users_->owner_of(credential.key_id);
    if (owner == nullptr)
      throw api_error{"UnrecognizedClientException",
                      "The security token included in the request is invalid."};
    auto who = caller_with(credential);
    who->user = owner->name;
    who->may = [user = std::shared_ptr<const core::user>{users_, owner},
                keyspace = keyspace_](std::string_view table, table_right x) {
      return user->right_on(keyspace, table) >= keyspace_right_for(x);
    };
    signing_key_ = daily_signing_key(owner->find_key(credential.key_id)->secret,
                                     credential);
    credential_ = header.credential;
    caller_ = std::move(who);
  }
  write_canonical_request(request, header.signed_headers, text_);
  auto request_hash = hex_of_sha256(hash_request());
  text_.clear();
  for (auto line : {signing_algorithm, time, credential.scope})
    text_.append(line) += '\n';
  text_.append(request_hash.data(), request_hash.size());
  auto expected = hex_of_sha256(signing_key_.sign(text_));
  if (header.signature.size() != expected.size()
      || CRYPTO_memcmp(header.signature.data(), expected.data(),
                       expected.size())
           != 0)
    refuse_signature(
      "The request signature we calculated does not match the signature you "
      "provided. Check your AWS Secret Access Key and signing method. Consult "
      "the service documentation for details.");
}

} // namespace covey::core::dynamodb
