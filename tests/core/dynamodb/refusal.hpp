// The error that a call throws, as text.

#pragma once

#include "covey/core/dynamodb/values/api_error.hpp"

namespace covey::test {

/// The type and message of the error, such as "ValidationException: ...".
/// "accepted" if there is none.
template <class F>
std::string refusal_of(F f) {
  try {
    f();
  } catch (const core::dynamodb::api_error& error) {
    return std::string{error.type} + ": " + error.text;
  }
  return "accepted";
}

} // namespace covey::test
