// What the epoch keeper sees to for its own node: that the others know its
// address, and that it does not vote twice.

#include "covey/actors/cluster/epoch_keeper.hpp"
#include "covey/actors/node/timeouts.hpp"

namespace covey {

void epoch_keeper_state::tell_own_address() {
  auto now = now_ms();
  if (now < next_address_ms_)
    return;
  next_address_ms_ = now + config.word_ms;
  auto moved = node->cluster.addresses.moved(node->self, *newest);
  if (moved.empty() || !queue_.empty()
      || reachable_voters() <= voters().size() / 2)
    return;
  epoch_proposal what;
  what.change = core::set_addresses{std::move(moved)};
  // If another member was faster, the next look finds nothing to tell.
  self->request(epoch_keeper_actor{self}, caf::infinite, std::move(what))
    .then([](const epoch_outcome&) {}, [](const caf::error&) {});
}

void epoch_keeper_state::give_up_vote() {
  // Of two voters both are needed: the other one remembers what was accepted.
  if (!node->disk.lost || acceptor_.abstains() || voters().size() < 3)
    return;
  acceptor_.abstain();
  node->cluster.voted_epoch = next_id().number;
  open_since_ms_ = 0;
  // Long before the disk is trusted again. Until then the doubt says the same.
  keep_vote();
}

void epoch_keeper_state::take_vote_back() {
  auto now = now_ms();
  if (!acceptor_.abstains() || node->disk.lost) {
    trusted_since_ms_ = now;
    return;
  }
  // Too many may have none: by now those who have would have completed what was
  // accepted.
  if (now >= trusted_since_ms_ + 6 * config.complete_ms
      && reachable_voters() + 1 == voters().size()) {
    acceptor_ = core::acceptor{next_id(), {}};
    node->cluster.voted_epoch = newest->id.number;
    keep_vote();
    return;
  }
  if (now < next_address_ms_ || !queue_.empty())
    return;
  next_address_ms_ = now + config.word_ms;
  self
    ->request(epoch_keeper_actor{self}, caf::infinite,
              epoch_proposal{core::begin_votes_anew{}, false, 0})
    .then([](const epoch_outcome&) {}, [](const caf::error&) {});
}

void epoch_keeper_state::keep_vote() {
  self
    ->request(rows, row_timeout,
              kept_rows{{{vote_name, core::encode(acceptor_.state())}}})
    .then([](bool) {}, [](const caf::error&) {});
}

} // namespace covey
