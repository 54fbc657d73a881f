// Reads the members of a response. A malformed one throws an `api_error`.

#pragma once

#include "covey/core/dynamodb/values/json_value.hpp"

#include <algorithm>
#include <cmath>

namespace covey::core::dynamodb {

inline json_value required_member(json_value object, std::string_view name) {
  auto result = object.what() == json_value::kind::object ? object.find(name)
                                                          : std::nullopt;
  if (!result)
    refuse("expected an object with the member \"" + std::string{name} + '"');
  return *result;
}

/// Empty if the member is absent.
inline std::string text_member(json_value object, std::string_view name) {
  auto result = object.find(name);
  return result ? std::string{result->as_string()} : std::string{};
}

/// Milliseconds since 1970, or 0 if the member is absent.
inline uint64_t time_member(json_value object, std::string_view name) {
  auto result = object.find(name);
  return result ? static_cast<uint64_t>(
           std::round(1000 * std::clamp(result->as_double(), 0.0, 1e12)))
                : 0;
}

/// An absent member has no elements.
inline void for_each_in(json_value object, std::string_view name,
                        const std::function<void(json_value)>& f) {
  if (auto list = object.find(name))
    list->for_each_element(f);
}

} // namespace covey::core::dynamodb
