// The changes of an epoch that move partitions, and the record of which
// partitions an epoch concerns.

#pragma once

#include "covey/core/cluster/changes/epoch_change.hpp"

namespace covey::core {

/// Each changes `next`, and returns what is wrong, or nothing.
std::string change(epoch& next, const move_partitions& x);
std::string change(epoch& next, const set_balancing& x);

/// Turns places on, and gives the keyspaces that are new their defaults.
void turn_places_on(const epoch& from, epoch& next);

/// Drops the places of partitions that no longer exist.
void drop_unused_places(const epoch& from, epoch& next);

/// Records which partitions get other voters or settings. `next` is otherwise
/// complete.
void note_changed_partitions(const epoch& from, epoch& next);

/// What has happened to the places; empty if nothing has.
std::string places_difference(const epoch& from, const epoch& to);

} // namespace covey::core
