#include "covey/bench/members/simulated_member.hpp"

#include "covey/core/leaderless/records/context_token.hpp"

#include <utility>

namespace covey::bench {

namespace {

/// No member restarts, so all can have the same boot generation.
constexpr uint64_t run = 1'700'000'000;
constexpr uint64_t check_change_ms = 500;

std::vector<core::uuid> ids_of(const decided_epoch& x) {
  std::vector<core::uuid> result;
  for (const auto& m : x.view.epoch().members)
    result.push_back(m.id);
  return result;
}

gossip_ptr share(core::gossip_message x) {
  return std::make_shared<const core::gossip_message>(std::move(x));
}

} // namespace

simulated_member::simulated_member(network& net, epoch_catalog& catalog,
                                   core::member_index self, uint64_t seed)
  : net_(net), self_(self), links_(net, self, seed),
    voter_(catalog, links_, self),
    membership_({}, ids_of(catalog.newest()), self, run, seed, net.now_ms()) {
  // These make the rows as large as those of an idle node.
  own_.build = "0.3.0-1a2b3c4";
  own_.written = 1'000'000;
  own_.told = {true, 10, 0, 0, uint64_t{1} << 30, uint64_t{1} << 38, false};
  links_.grow(catalog.newest().view.members());
  follow_epoch();
}

void simulated_member::follow_epoch() {
  if (std::exchange(adopted_, &voter_.newest()) == &voter_.newest())
    return;
  const auto& view = adopted_->view;
  std::vector<bool> voters;
  for (const auto& m : view.epoch().members)
    voters.push_back(core::votes(m));
  membership_.grow(ids_of(*adopted_), {}, net_.now_ms());
  membership_.count_only(std::move(voters));
  joins_.adopt(view.epoch(), net_.now_ms());
  own_.moving.adopted = view.id().number;
  // There is no data to copy.
  if (adopted_->moves.awaited.count(self_) != 0)
    own_.moving.copied = view.change()->since.number;
}

void simulated_member::advance_join() {
  if (voter_.is_proposing() || net_.now_ms() < next_check_ms_)
    return;
  next_check_ms_ = net_.now_ms() + check_change_ms;
  const auto& seen = membership_.view();
  auto is_up = [&seen](core::member_index m) {
    return seen.is_met(m) && seen.state_of(m) == core::health::up;
  };
  for (core::member_index m = 0; m < self_; ++m)
    if (is_up(m))
      return;
  auto told = [&seen](core::member_index m) {
    return seen.moving(m);
  };
  const auto* change = adopted_->view.change();
  if (auto batch = joins_.due(is_up, net_.now_ms()))
    voter_.propose(std::move(*batch));
  else if (core::may_end(adopted_->view, adopted_->moves, told))
    voter_.propose(core::finish_change{change->member, change->since});
}

void simulated_member::tick() {
  auto now_ms = net_.now_ms();
  links_.tick(membership_.view());
  voter_.tick(now_ms);
  follow_epoch();
  own_.carriers_ms = run * 1000 + now_ms;
  auto out = membership_.tick(now_ms, own_, links_.connected());
  for (const auto& x : out.probes)
    links_.send(x.to, x.what);
  for (auto& x : out.letters)
    links_.send(x.to, share(std::move(x.what)));
  if (membership_.refresh(now_ms, own_.carriers_ms * 1000))
    for (auto m : membership_.refreshed())
      if (membership_.view().state_of(m) != core::health::up)
        links_.wake(m);
  advance_join();
}

void simulated_member::receive(const frame& in) {
  switch (links_.receive(in)) {
    case link_table::event::connected:
      membership_.connected(in.from, run, net_.now_ms());
      voter_.connected(in.from);
      return;
    case link_table::event::refused:
      membership_.refused(in.from, true);
      return;
    case link_table::event::data:
      receive_payload(in);
      follow_epoch();
      return;
    case link_table::event::none:
      return;
  }
}

void simulated_member::receive_payload(const frame& in) {
  auto now_ms = net_.now_ms();
  if (const auto* probe = std::get_if<core::probe>(&in.content)) {
    links_.send(in.from, membership_.answer(*probe));
  } else if (const auto* answer
             = std::get_if<core::probe_answer>(&in.content)) {
    membership_.answered(in.from, *answer, now_ms);
  } else if (const auto* gossip = std::get_if<gossip_ptr>(&in.content)) {
    if (auto reply = membership_.receive(**gossip, now_ms); !reply.empty())
      links_.send(in.from, share(std::move(reply)));
  } else if (const auto* paxos = std::get_if<paxos_ptr>(&in.content)) {
    voter_.receive(in.from, **paxos, now_ms);
  } else {
    voter_.receive(in.from, std::get<epoch_notice>(in.content));
  }
}

} // namespace covey::bench
