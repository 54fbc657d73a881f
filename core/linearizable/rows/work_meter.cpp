#include "covey/core/linearizable/rows/work_meter.hpp"

namespace covey::core {

void work_meter::begin_series(bool allows_long, bool allows_large) {
  allows_long_ = allows_long;
  allows_large_ = allows_large;
  has_postponed_large_ = false;
  has_met_long_.store(false, std::memory_order_relaxed);
}

void work_meter::begin_operation() {
  has_script_ = has_started_ = false;
  verdict_ = verdict::proceed;
  units_ = 0;
  small_bytes_ = limits_.small_bytes;
  end_us_ = UINT64_MAX;
}

void work_meter::end_soon() {
  if (end_us_ == UINT64_MAX)
    end_us_ = limits_.cpu_us() + limits_.slice_us;
}

void work_meter::begin_script() {
  has_script_ = true;
  // A script may run for some milliseconds before it calls `check` itself.
  count(limits_.units_per_check / 4 * unit_bytes);
}

work_meter::verdict work_meter::check() {
  units_ = 0;
  if (verdict_ != verdict::proceed)
    return verdict_;
  if (is_cancelled_ || script_ == script_state::killed)
    return verdict_ = verdict::killed;
  auto now_us = limits_.cpu_us();
  if (!has_started_)
    start_us_ = now_us;
  has_started_ = true;
  if (now_us - start_us_ > limits_.operation_us || now_us > end_us_)
    return verdict_ = verdict::too_long;
  if (now_us - start_us_ <= limits_.slice_us)
    return verdict_;
  has_met_long_ = true;
  if (!allows_long_)
    return verdict_ = verdict::postpone;
  if (auto expected = script_state::none; has_script_)
    script_.compare_exchange_strong(expected, script_state::killable);
  return verdict_;
}

work_meter::verdict work_meter::note_large_operation() {
  small_bytes_ = SIZE_MAX;
  has_met_long_ = true;
  if (allows_large_ || verdict_ != verdict::proceed)
    return verdict_;
  // A script whose kill has succeeded must not run again.
  if (script_.exchange(script_state::none) == script_state::killed)
    return verdict_ = verdict::killed;
  has_postponed_large_ = true;
  return verdict_ = verdict::postpone;
}

work_meter::verdict work_meter::end_operation() {
  small_bytes_ = SIZE_MAX;
  if (has_script_
      && script_.exchange(script_state::none) == script_state::killed)
    verdict_ = verdict::killed;
  return verdict_;
}

bool work_meter::kill_script() {
  auto expected = script_state::killable;
  return script_.compare_exchange_strong(expected, script_state::killed);
}

std::string work_meter::explain(verdict x) const {
  if (x == verdict::killed)
    return "Script killed by user; its writes were rolled back";
  return std::string{has_script_ ? "Error running script: the script"
                                 : "the operation"}
         + " ran for too long and was rolled back; the limit is "
         + std::to_string(limits_.operation_us / 1'000)
         + " ms of CPU time (limits.operation-cpu-ms)";
}

} // namespace covey::core
