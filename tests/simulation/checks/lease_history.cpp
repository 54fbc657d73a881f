#include "covey/tests/simulation/checks/lease_history.hpp"

#include <algorithm>
#include <map>
#include <vector>

namespace covey::simulation {

namespace {

/// Whether `later_us` is certainly after `earlier_us`.
bool is_ordered(const lease_history& x, uint64_t earlier_us,
                uint64_t later_us) {
  return earlier_us < later_us && later_us - earlier_us > x.clock_error_us;
}

bool may_be_reset(const lease_history& x, const lease_event& first,
                  const lease_event& second) {
  return std::any_of(x.resets.begin(), x.resets.end(), [&](const auto& reset) {
    return !is_ordered(x, reset.end_us, first.start_us)
           && !is_ordered(x, second.end_us, reset.start_us);
  });
}

bool must_be_reset(const lease_history& x, const lease_event& first,
                   const lease_event& second) {
  return std::any_of(x.resets.begin(), x.resets.end(), [&](const auto& reset) {
    return reset.succeeded && is_ordered(x, first.end_us, reset.start_us)
           && reset.end_us < second.start_us;
  });
}

std::string lease_text(const lease_event& x) {
  return (x.is_read ? "a read of '" : "the lease of '") + x.holder + "' from "
         + std::to_string(x.start_us / 1000) + " to "
         + std::to_string(x.end_us / 1000) + " ms";
}

/// What is wrong with `other`, given that `taken` has succeeded.
const char* conflict_of(const lease_history& x, const lease_event& taken,
                        const lease_event& other) {
  if (!other.is_read)
    return may_be_reset(x, taken, other) || may_be_reset(x, other, taken)
             ? nullptr
             : " has two holders: ";
  if (other.holder == taken.holder)
    return must_be_reset(x, taken, other) ? " survives a reset: " : nullptr;
  return other.holder.empty() && taken.end_us < other.start_us
             && !may_be_reset(x, taken, other)
           ? " is lost or expires early: "
           : nullptr;
}

} // namespace

std::string check_leases(const lease_history& history) {
  std::map<std::string, std::vector<const lease_event*>> by_key;
  for (const auto& event : history.events)
    if (event.succeeded)
      by_key[event.key].push_back(&event);
  for (const auto& [key, events] : by_key)
    for (const auto* taken : events)
      for (const auto* other : events)
        if (!taken->is_read && other != taken)
          if (const auto* what = conflict_of(history, *taken, *other))
            return key + what + lease_text(*taken) + ", " + lease_text(*other);
  return {};
}

} // namespace covey::simulation
