// Authenticates requests by AWS Signature Version 4.

#pragma once

#include "covey/core/base/sha256.hpp"
#include "covey/core/cluster/access/permissions.hpp"
#include "covey/core/dynamodb/gateway/api_request.hpp"

#include <memory>
#include <utility>
#include <variant>
#include <vector>

namespace covey::core::dynamodb {

struct signed_request {
  std::string_view method;
  /// The path and the query.
  std::string_view target;
  std::string_view body;
  /// In the order of arrival. Names may be in any case.
  std::vector<std::pair<std::string_view, std::string_view>> headers;
};

/// Serves one connection. It keeps the daily signing key and the caller for as
/// long as the credential, the keyspace and the users stay the same.
class signature_checker {
public:
  /// As on the other ports, a TLS client without a certificate needs a user
  /// even while access control is off.
  void identify(const transport_identity& peer) {
    is_anonymous_ = peer.what == transport_identity::kind::anonymous;
    caller_.reset();
  }
  /// Returns the caller, or the response that refuses the request. `date_ms` is
  /// the Unix time. While access control is off, any signature or none is
  /// accepted, unless the client is anonymous.
  std::variant<std::shared_ptr<const caller>, api_response>
  check(const signed_request& request,
        const std::shared_ptr<const core::access_policy>& users,
        std::string_view keyspace, uint64_t date_ms);

private:
  // Both leave the sender in `caller_`. The second may throw an `api_error`.
  void accept(const signed_request& request);
  void verify(const signed_request& request, uint64_t date_ms);
  /// Of the canonical request in `text_`.
  sha256_digest hash_request();

  std::shared_ptr<const core::access_policy> users_;
  std::string keyspace_;
  bool is_anonymous_ = false;
  /// The access key and scope that `caller_` and `signing_key_` belong to.
  std::string credential_;
  std::shared_ptr<const caller> caller_;
  hmac_sha256_key signing_key_;
  /// Keeps its capacity between requests.
  std::string text_;
  /// The beginning of the last canonical request, and its hash.
  std::string hashed_text_;
  sha256_prefix hashed_;
};

} // namespace covey::core::dynamodb
