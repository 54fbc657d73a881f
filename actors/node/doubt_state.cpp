#include "covey/actors/node/doubt_state.hpp"

#include "covey/core/base/check.hpp"

#include <algorithm>
#include <utility>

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
  trust_ = trust::needs_repair;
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
  if (trust_.exchange(trust::needs_repair) != trust::needs_repair) {
    copy_.reset();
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
  trust_ = trust::trusted;
  check_invariants(*witnesses);
  if (record)
    record();
}

void doubt_state::suspect_copy(core::copy_check check) {
  auto witnesses = witnesses_.lock();
  copy_ = std::move(check);
  trust_ = trust::unconfirmed_copy;
  check_invariants(*witnesses);
}

void doubt_state::confirm_copy(const core::uuid& member,
                               const core::epoch_id& its_epoch) {
  auto lock = witnesses_.lock();
  if (copy_)
    copy_->confirm(member, its_epoch);
}

std::vector<core::member_index>
doubt_state::awaited_members(const core::epoch& current) const {
  auto lock = witnesses_.lock();
  return copy_ ? copy_->awaited(current) : std::vector<core::member_index>{};
}

void doubt_state::review_copy(
  const core::epoch& current,
  const std::function<bool(core::member_index)>& is_connected, uint64_t now_us,
  const recorder& record) {
  auto witnesses = witnesses_.lock();
  if (!copy_ || !copy_->is_complete(current, is_connected, now_us / 1000))
    return;
  if (copy_->needs_repair()) {
    since_us_ = std::max(now_us, earliest_doubt_us);
  } else {
    if (record)
      record();
    trust_ = trust::trusted;
  }
  copy_.reset();
  check_invariants(*witnesses);
}

void doubt_state::check_invariants(const witness_set& witnesses) const {
  COVEY_CHECK(is_raised() == (since_us_ != 0 || copy_.has_value()));
  COVEY_CHECK(trust_ == trust::needs_repair || witnesses.none());
  COVEY_CHECK(!copy_ || (is_unconfirmed_copy() && since_us_ == 0));
}

} // namespace covey
