#include "covey/bench/members/epoch_voter.hpp"

#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"

#include <utility>

namespace covey::bench {

namespace {

/// As epoch_keeper_config::word_ms.
constexpr uint64_t notice_ms = 1'000;

} // namespace

epoch_voter::epoch_voter(epoch_catalog& catalog, link_table& links,
                         core::member_index self)
  : catalog_(catalog), links_(links), self_(self), newest_(&catalog.newest()),
    acceptor_(next_id(), {}) {}

core::epoch_id epoch_voter::next_id() const {
  return {newest_->view.id().generation, newest_->view.id().number + 1};
}

void epoch_voter::propose(core::epoch_change change) {
  changes_.push_back(std::move(change));
}

void epoch_voter::adopt(const decided_epoch& next) {
  newest_ = &next;
  links_.grow(next.view.members());
  acceptor_ = core::acceptor{next_id(), {}};
  proposer_.reset();
  if (is_proposing() && next.bytes == proposed_)
    changes_.pop_front();
}

void epoch_voter::start_proposal(uint64_t now_ms) {
  if (auto* add = std::get_if<core::add_member>(&changes_.front()))
    add->is_batched = true;
  auto made = core::make_next(newest_->view.epoch(), changes_.front());
  if (!made.next) {
    changes_.pop_front();
    return;
  }
  std::vector<core::uuid> voters;
  for (const auto& x : newest_->view.epoch().members)
    if (core::votes(x))
      voters.push_back(x.id);
  proposed_ = core::encode(*made.next);
  proposer_.emplace(core::proposer_config{}, next_id(), std::move(voters),
                    newest_->view.at(self_).id, now_ms + self_);
  proposer_->propose(proposed_, now_ms);
}

void epoch_voter::drive_proposer(uint64_t now_ms) {
  const auto& view = newest_->view;
  while (auto out = proposer_->take()) {
    auto message = std::make_shared<const core::paxos_message>(std::move(*out));
    for (auto m : links_.connected())
      if (core::votes(view.at(m)))
        links_.send(m, message);
    if (auto own = acceptor_.receive(*message))
      proposer_->receive(view.at(self_).id, own->message, now_ms);
  }
  if (!proposer_->decided())
    return;
  adopt(catalog_.record(*proposer_->decided()));
  for (auto m : links_.connected())
    links_.send(m, epoch_notice{newest_, true});
}

void epoch_voter::tick(uint64_t now_ms) {
  if (is_proposing() && !proposer_)
    start_proposal(now_ms);
  if (proposer_) {
    proposer_->tick(now_ms);
    drive_proposer(now_ms);
  }
  if (now_ms < next_notice_ms_)
    return;
  next_notice_ms_ = now_ms + notice_ms;
  last_notified_ = (last_notified_ + 1) % newest_->view.members();
  connected(static_cast<core::member_index>(last_notified_));
}

void epoch_voter::connected(core::member_index m) {
  links_.send(m, epoch_notice{newest_, false});
}

void epoch_voter::receive(core::member_index from,
                          const core::paxos_message& in, uint64_t now_ms) {
  if (in.instance != next_id()) {
    links_.send(from, epoch_notice{newest_, in.instance < next_id()});
  } else if (auto answer = acceptor_.receive(in)) {
    links_.send(from, std::make_shared<const core::paxos_message>(
                        std::move(answer->message)));
  } else if (proposer_) {
    proposer_->receive(newest_->view.at(from).id, in, now_ms);
    drive_proposer(now_ms);
  }
}

void epoch_voter::receive(core::member_index from, const epoch_notice& in) {
  const auto& ours = newest_->view.id();
  const auto& theirs = in.newest->view.id();
  if (ours < theirs && in.has_bytes)
    adopt(*in.newest);
  else if (ours != theirs)
    links_.send(from, epoch_notice{newest_, theirs < ours});
}

} // namespace covey::bench
