// What this process uses of the processors.

#pragma once

#include "covey/actors/node/process_time.hpp"

#include <chrono>
#include <string>

namespace covey::runtime {

/// It may keep as many busy as its affinity and its control group allow.
process_time measure_process();

/// Makes the calling thread the event loop that `measure_process` reports on.
void note_event_loop_thread();
/// Records processor time that the event loop spent polling in vain.
void note_idle_poll(std::chrono::nanoseconds time);

/// The lowest CPU quota of this process's control groups (v1 or v2), in
/// processors, and at most `most`. /proc and /sys are looked up under `root`.
double cpu_quota(double most, const std::string& root = {});

} // namespace covey::runtime
