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
  auto witnesses = witnesses_.lock();
  size_t others = 0;
  size_t agreeing = 0;
  for (size_t m = 0; m < current.members.size(); ++m)
    if (m != self && core::votes(current.members[m])) {
      ++others;
      agreeing += witnesses->test(m) ? 1 : 0;
    }
  return agreeing > others / 2;
}

void doubt_state::resume(uint64_t now_us) {
  auto witnesses = witnesses_.lock();
  lost_ = true;
  since_us_ = std::max(now_us, earliest_doubt_us);
  check_invariants(*witnesses);
}

bool doubt_state::raise(std::optional<core::member_index> witness,
                        uint64_t now_us, const recorder& record) {
  auto witnesses = witnesses_.lock();
  check_invariants(*witnesses);
  auto is_new_witness = witness && !witnesses->test(*witness);
  if (witness)
    witnesses->set(*witness);
  if (!lost_.exchange(true)) {
    ++doubts_;
    since_us_ = std::max(now_us, earliest_doubt_us);
    if (record)
      record();
  }
  check_invariants(*witnesses);
  return is_new_witness;
}

void doubt_state::resolve(const recorder& record) {
  auto witnesses = witnesses_.lock();
  witnesses->reset();
  since_us_ = 0;
  lost_ = false;
  check_invariants(*witnesses);
  if (record)
    record();
}

void doubt_state::check_invariants(const witness_set& witnesses) const {
  COVEY_CHECK(lost_ == (since_us_ != 0));
  COVEY_CHECK(lost_ || witnesses.none());
}

} // namespace covey
