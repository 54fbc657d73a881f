// The errors of the DynamoDB API.

#pragma once

#include "covey/core/base/error_code.hpp"

#include <stdexcept>
#include <string>
#include <string_view>

namespace covey::core::dynamodb {

/// Thrown by validation, and caught where a request or a procedure began
/// (docs/internals/design/dynamodb.md). It never leaves `core/dynamodb`.
struct api_error : std::runtime_error {
  /// `error_type` is a literal, such as "ResourceNotFoundException".
  api_error(std::string_view error_type, const std::string& message,
            std::string more_members = {})
    : std::runtime_error(message), type(error_type), text(message),
      members(std::move(more_members)) {}

  std::string_view type;
  /// Unlike `what`, it may contain zero bytes.
  std::string text;
  /// Further members of the error's JSON object, without braces.
  std::string members;
  /// Set if the database has failed the request.
  errc cause = errc::none;
};

inline constexpr std::string_view validation_error = "ValidationException";
inline constexpr std::string_view serialization_error
  = "SerializationException";
inline constexpr std::string_view not_found_error = "ResourceNotFoundException";

[[noreturn]] inline void refuse(const std::string& message) {
  throw api_error{validation_error, message};
}

[[noreturn]] inline void refuse_parameter(const std::string& message) {
  refuse("One or more parameter values were invalid: " + message);
}

} // namespace covey::core::dynamodb
