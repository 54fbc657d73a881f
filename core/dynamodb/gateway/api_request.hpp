// A request to the DynamoDB API and its response, without HTTP.

#pragma once

#include "covey/core/base/error_code.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace covey::core::dynamodb {

enum class table_right : uint8_t { read, write, admin };

struct caller {
  /// Empty if access control is off.
  std::string user{};
  std::string access_key{};
  /// From the signature. ARNs repeat it.
  std::string region{};
  /// It stays valid until the response.
  std::function<bool(std::string_view table, table_right)> may{};
  /// False if `region` is only the default, as for an unsigned request.
  bool has_region = true;
};

/// The views are needed only during `service::handle`.
struct api_request {
  /// The header X-Amz-Target.
  std::string_view target;
  std::string_view body;
  /// The header amz-sdk-invocation-id, which all attempts of a call share.
  std::string_view invocation;
  /// The header amz-sdk-request, such as "attempt=2; max=3".
  std::string_view attempt;
};

struct api_response {
  int status = 200;
  std::string body{};
  /// For metrics, so both have static storage and few values: the operation or
  /// "unknown", and the type of the error or nothing.
  std::string_view operation{};
  std::string_view error_type{};
  /// As in `api_error`.
  errc cause = errc::none;
  /// The table on which the request has used the right `admin`, if any.
  std::string administered{};
};

using response_handler = std::function<void(api_response)>;

} // namespace covey::core::dynamodb
