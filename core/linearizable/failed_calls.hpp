// Failures that take the place of a call's reply in a leader's result
// (docs/internals/format/partitions.md#failed-calls).

#pragma once

#include "covey/core/values/reply.hpp"

namespace covey::core {

/// The failure that the decoded error `x` stands for, in either form. Empty if
/// a command or script has returned the error.
std::optional<request_failure> failure_of_call(const reply& x);

} // namespace covey::core
