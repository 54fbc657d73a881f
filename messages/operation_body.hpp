// The part of an operation that depends on its kind.

#pragma once

#include "covey/core/base/check.hpp"

#include <type_traits>
#include <utility>
#include <variant>

namespace covey {

/// Holds one of `Kinds`. The accessors also accept a base class, which selects
/// the fields that several kinds have in common.
template <class... Kinds>
struct operation_body {
  std::variant<Kinds...> body;

  /// Null if the body is not a `Part`.
  template <class Part>
  const Part* find() const {
    static_assert((std::is_base_of_v<Part, Kinds> || ...));
    const Part* result = nullptr;
    ((result = result != nullptr ? result : find_in<Part, Kinds>()), ...);
    return result;
  }
  template <class Part>
  Part* find() {
    return const_cast<Part*>(std::as_const(*this).template find<Part>());
  }
  template <class Part>
  bool is() const {
    return find<Part>() != nullptr;
  }
  /// The body must be a `Part`.
  template <class Part>
  const Part& as() const {
    const auto* result = find<Part>();
    COVEY_CHECK(result != nullptr);
    return *result;
  }
  template <class Part>
  Part& as() {
    return const_cast<Part&>(std::as_const(*this).template as<Part>());
  }
  /// Replaces the body with an empty `Kind`.
  template <class Kind>
  Kind& emplace() {
    return body.template emplace<Kind>();
  }

private:
  template <class Part, class Kind>
  const Part* find_in() const {
    if constexpr (std::is_base_of_v<Part, Kind>)
      return std::get_if<Kind>(&body);
    else
      return nullptr;
  }
};

} // namespace covey
