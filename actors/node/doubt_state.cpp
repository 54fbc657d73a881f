#include "covey/actors/node/doubt_state.hpp"

#include "covey/core/base/check.hpp"

#include <algorithm>

namespace covey {

namespace {

/// The start time 0 is reserved for a trusted disk.
constexpr uint64_t earliest_doubt_us = 1;

} // namespace

bool doubt_state::is_confirmed(const core::epoch& current,
                               core::member_index self) const {
  size_t others = 0;
  size_t witnesses = 0;
  for (size_t m = 0; m < current.members.size(); ++m)
    if (m != self && core::votes(current.members[m])) {
      ++others;
      witnesses += witnesses_[m] ? 1 : 0;
    }
  return witnesses > others / 2;
}

void doubt_state::resume(uint64_t now_us) {
  const std::lock_guard lock{transition_mutex_};
  lost_ = true;
  since_us_ = std::max(now_us, earliest_doubt_us);
  check_invariants();
}

bool doubt_state::raise(std::optional<core::member_index> witness,
                        uint64_t now_us, const recorder& record) {
  const std::lock_guard lock{transition_mutex_};
  check_invariants();
  auto is_new_witness = witness && !witnesses_[*witness].exchange(true);
  if (!lost_.exchange(true)) {
    ++doubts_;
    since_us_ = std::max(now_us, earliest_doubt_us);
    if (record)
      record();
  }
  check_invariants();
  return is_new_witness;
}

void doubt_state::resolve(const recorder& record) {
  const std::lock_guard lock{transition_mutex_};
  for (auto& is_witness : witnesses_)
    is_witness = false;
  since_us_ = 0;
  lost_ = false;
  check_invariants();
  if (record)
    record();
}

void doubt_state::check_invariants() const {
  COVEY_CHECK(lost_ == (since_us_ != 0));
  COVEY_CHECK(lost_
              || std::count(witnesses_.begin(), witnesses_.end(), true) == 0);
}

} // namespace covey
