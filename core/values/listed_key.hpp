// The size of a page that lists keys without their values.

#pragma once

#include <cstddef>

namespace covey::core {

/// The least that a key without its value counts toward the size of a page, so
/// that a reader can ask for a number of keys.
inline constexpr size_t bytes_of_listed_key = 128;

} // namespace covey::core
