#include "covey/actors/cluster/epoch_rounds.hpp"

#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"

namespace covey {

void epoch_rounds::start(const core::acceptor_state& stored_vote) {
  acceptor_ = core::acceptor{store_.next_id(), stored_vote};
  accepted_since_ms_ = acceptor_.state().accepted ? cx_.now_ms() : 0;
  proposer_.reset();
  promised_value_.clear();
  next_relay_ms_ = 0;
  publish_vote();
  if (auto early = std::exchange(early_prepare_, {});
      early && early->second.instance == store_.next_id()
      && early->first < store_.newest()->members.size())
    vote(early->first, early->second);
}

void epoch_rounds::publish_vote() const {
  COVEY_CHECK(acceptor_.state().instance == store_.next_id());
  auto may_have_voted = acceptor_.state().accepted || acceptor_.abstains();
  cx_.node->cluster.voted_epoch
    = store_.newest()->id.number + (may_have_voted ? 1 : 0);
}

bool epoch_rounds::may_vote() const {
  // A node that has forgotten a vote could cast a different one.
  const auto& me = store_.newest()->members[cx_.node->self];
  return !cx_.node->disk.doubt.is_raised() && !acceptor_.abstains()
         && core::votes(me) && me.id == cx_.node->me().id;
}

std::vector<core::uuid> epoch_rounds::voters() const {
  std::vector<core::uuid> result;
  for (const auto& m : store_.newest()->members)
    if (core::votes(m))
      result.push_back(m.id);
  return result;
}

size_t epoch_rounds::reachable_voters() const {
  const auto& members = store_.newest()->members;
  size_t result = may_vote() ? 1 : 0;
  for (size_t i = 0; i < members.size(); ++i)
    result += peers_.is_connected(i) && core::votes(members[i]) ? 1 : 0;
  return result;
}

void epoch_rounds::receive(core::member_index from,
                           const core::paxos_message& in) {
  if (in.instance != store_.next_id()) {
    if (from == cx_.node->self)
      return;
    if (in.verb == core::paxos_verb::prepare && store_.next_id() < in.instance)
      early_prepare_ = {from, in};
    if (in.instance == store_.newest()->id)
      return peers_.send_delta(from);
    return in.instance < store_.next_id() ? peers_.send_epoch(from)
                                          : peers_.send_id(from);
  }
  if (in.verb == core::paxos_verb::prepare
      || in.verb == core::paxos_verb::accept)
    return vote(from, in);
  if (!proposer_)
    return;
  if (!in.value.empty() && in.value != promised_value_) {
    if (!store_.successor(in.value, "a Paxos promise"))
      return;
    promised_value_ = in.value;
  }
  proposer_->receive(store_.newest()->members[from].id, in, cx_.now_ms());
}

void epoch_rounds::vote(core::member_index from,
                        const core::paxos_message& in) {
  const auto& sender = store_.newest()->members[from];
  if (!may_vote() || store_.claim.bars(in.instance)
      || in.number.member != sender.id)
    return;
  if (in.verb == core::paxos_verb::accept) {
    auto value = store_.successor(in.value, sender.name);
    if (!value || value->id != in.instance)
      return;
  }
  auto answer = acceptor_.receive(in);
  if (!answer)
    return;
  if (!answer->save)
    return send(from, answer->message);
  if (acceptor_.state().accepted && accepted_since_ms_ == 0)
    accepted_since_ms_ = cx_.now_ms();
  publish_vote();
  store_.save(epoch_store::vote_name, acceptor_.state(),
              [this, from, message = std::move(answer->message)] {
                send(from, message);
                flush();
              });
}

void epoch_rounds::send(core::member_index to,
                        const core::paxos_message& what) {
  if (to == cx_.node->self)
    receive(to, what);
  else
    peers_.send(to, frame_kind::paxos, serialize(what));
}

core::proposer& epoch_rounds::proposer() {
  if (!proposer_)
    proposer_.emplace(cx_.config.rounds, store_.next_id(), voters(),
                      cx_.node->me().id, cx_.life);
  return *proposer_;
}

void epoch_rounds::flush() {
  if (!proposer_)
    return;
  COVEY_CHECK(proposer_->instance() == store_.next_id());
  while (auto out = proposer_->take())
    send_to_voters(*out);
  if (proposer_->decided() && !store_.saving())
    learn_chosen();
}

void epoch_rounds::send_to_voters(const core::paxos_message& what) {
  const auto& newest = *store_.newest();
  auto full = serialize(what);
  auto brief = what;
  if (what.verb == core::paxos_verb::accept)
    if (auto value = core::decode_epoch(what.value))
      brief.value = core::encode_delta(newest, *value);
  auto delta = serialize(brief);
  for (core::member_index m = 0; m < newest.members.size(); ++m) {
    if (!core::votes(newest.members[m]))
      continue;
    if (m == cx_.node->self)
      receive(m, what);
    else
      peers_.send(m, frame_kind::paxos,
                  peers_.may_send_deltas() ? delta : full);
  }
}

void epoch_rounds::learn_chosen() {
  if (cx_.now_ms() < next_relay_ms_)
    return;
  const auto& chosen = *proposer_->decided();
  auto next = store_.successor(chosen, "this node's Paxos round");
  if (!next)
    return;
  auto first = core::must_adopt_first(*store_.newest(), *next, cx_.node->self);
  if (first.empty())
    return store_.commit(std::move(*next));
  next_relay_ms_ = cx_.now_ms() + cx_.config.retry_ms;
  epoch_word word{next->id, chosen,
                  core::follow(*cx_.node->cluster.history(), {}, *next)};
  auto full = serialize(word);
  word.epoch = core::encode_delta(*store_.newest(), *next);
  auto delta = serialize(word);
  for (auto m : first)
    peers_.send(m, frame_kind::epoch_word,
                peers_.may_send_deltas() ? delta : full);
}

bool epoch_rounds::review_vote() {
  // If the members confirm the copy, it has forgotten no vote.
  if (cx_.node->disk.doubt.is_unconfirmed_copy()) {
    trusted_since_ms_ = cx_.now_ms();
    return false;
  }
  auto save = [this] {
    publish_vote();
    store_.save(epoch_store::vote_name, acceptor_.state());
  };
  // Of two voters both are needed, and the other remembers what was accepted.
  if (cx_.node->disk.doubt.is_raised() && !acceptor_.abstains()
      && voters().size() >= 3) {
    acceptor_.abstain();
    accepted_since_ms_ = 0;
    // Until this is saved, the doubt itself keeps the node from voting.
    save();
  }
  if (!acceptor_.abstains() || cx_.node->disk.doubt.is_raised()) {
    trusted_since_ms_ = cx_.now_ms();
    return false;
  }
  if (cx_.now_ms() < trusted_since_ms_ + 6 * cx_.config.complete_ms
      || reachable_voters() + 1 != voters().size())
    return true;
  // Too many members may be abstaining. By now the others would have completed
  // any accepted value.
  acceptor_ = core::acceptor{store_.next_id(), {}};
  save();
  return false;
}

void epoch_rounds::tick() {
  auto now = cx_.now_ms();
  if (proposer_)
    proposer_->tick(now);
  // The proposer of the accepted value may have failed.
  auto timeout_ms = cx_.config.complete_ms + 500ull * cx_.node->self;
  if (accepted_since_ms_ != 0 && now >= accepted_since_ms_ + timeout_ms) {
    accepted_since_ms_ = now;
    if (proposer().idle())
      proposer().propose({}, now);
  }
}

} // namespace covey
