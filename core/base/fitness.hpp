// How suitable a node is as a leader.

#pragma once

#include <cstdint>

namespace covey::core {

/// A later value is worse (docs/internals/design/sickness.md).
enum class fitness : uint8_t {
  fit,
  /// The node was sick or lost a leadership recently. It keeps what it leads,
  /// and gets more only if no fit replica can take it.
  on_probation,
  /// The node is much slower than its peers, and hands over what it leads.
  sick,
};

} // namespace covey::core
