// The change that stands for changes which were not reported.

#pragma once

#include "covey/core/linearizable/rows/key_change.hpp"

namespace covey::core {

/// An unknown change, as after a flush, but one whose events are missing.
key_change lost_changes();
bool is_loss(const key_change& x);

/// The only change of a list, in the form of `change_list::take_encoded`.
std::string encode_change(key_change x);

} // namespace covey::core
