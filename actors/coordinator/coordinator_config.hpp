// What a coordinator goes by.

#pragma once

#include "covey/actors/node/planted_bug.hpp"
#include "covey/core/base/live_value.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace covey {

struct coordinator_config {
  /// A home silent for longer than this is not waited for alone: another one
  /// is asked as well.
  core::live_value<uint64_t> patience_us = 100'000;
  /// A home that has not acknowledged a put for so long gets a hint.
  core::live_value<uint64_t> put_patience_us = 500'000;
  /// How long a member is waited for that was never reached: its first session
  /// comes soon after the start of this node, or of its own.
  uint64_t arrival_us = 3'000'000;
  /// Hints a second for a home that is up, but slow; beyond, its slots are
  /// marked for repair.
  core::live_value<uint32_t> slow_hints_per_s = 200;
  /// How long a put lives on after its answer for the homes that lack it.
  uint64_t linger_us = 5'000'000;
  /// The longest that a put may be under way: contexts tell of later ones.
  uint64_t copies_live_us = 600'000'000;
  /// Homes that answer nearly always sooner than that are given up to be slow
  /// sooner, but not before this.
  uint64_t hurry_us = 5'000;
  /// Larger records are compared by their digests.
  core::live_value<uint32_t> digest_above_bytes = 1024;
  /// Repairs under way that no client waits for.
  size_t max_background_repairs = 256;
  core::live_value<size_t> max_value_bytes = 1 << 20;
  planted_bug planted = planted_bug::none;
};

} // namespace covey
