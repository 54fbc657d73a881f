#include "covey/tests/simulation/faults/member_operator.hpp"

#include "covey/core/cluster/changes/given_up.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"

#include <caf/all.hpp>

#include <algorithm>

namespace covey::simulation {

namespace {

using fate = sim_cluster::fate;
using verb = wire::MemberRequest;

constexpr host home = first_client + 199;
/// Beyond the nodes of the beginning, at a time.
constexpr size_t most_more = 3;
/// Each takes some seconds.
constexpr size_t most_changes = 3;
constexpr auto change_patience = std::chrono::seconds(8);
constexpr uint64_t command_pause_us = 300'000;

} // namespace

member_operator::member_operator(caf::actor_system& sys, sim_net& net,
                                 sim_cluster& cluster)
  : sys_(sys), net_(net), cluster_(cluster),
    next_port_(static_cast<uint16_t>(cluster.size() + 1)) {
  // One actor more would change what happens in all other seeds.
  if (!cluster.options().joins && !cluster.options().losses)
    return;
  actor_ = sys.spawn([this](caf::event_based_actor* self) -> caf::behavior {
    self_ = self;
    return {[this](const wire::MemberRequest& request, host through) {
      if (!cluster_.serves(through))
        return;
      self_->request(cluster_.gateway(home, through), change_patience, request)
        .then(
          [this](const wire::MemberReply& reply) {
            net_.note("the operator is told: "
                      + (reply.code() == 0 ? reply.plan() : reply.text()));
          },
          [](const caf::error&) {});
    }};
  });
}

member_operator::~member_operator() {
  if (actor_)
    net_.kill({caf::actor_cast<caf::strong_actor_ptr>(actor_)});
}

void member_operator::command(wire::MemberRequest::Verb what,
                              const std::vector<core::uuid>& members) {
  wire::MemberRequest request;
  request.set_verb(what);
  std::string names;
  for (const auto& id : members) {
    *(names.empty() ? request.mutable_member() : request.add_others())
      = core::to_string(id);
    names += " " + core::to_string(id);
  }
  auto through = static_cast<host>(net_.random()() % cluster_.size());
  net_.note("the operator asks " + std::to_string(through) + " to "
            + wire::MemberRequest::Verb_Name(what) + names);
  caf::anon_send(actor_, std::move(request), through);
}

void member_operator::act() {
  const auto& options = cluster_.options();
  if (!options.joins)
    return;
  look_after();
  hurry_joins();
  if (!net_.chance(25))
    return;
  auto view = cluster_.newest_view();
  auto dice = net_.random()() % 10;
  auto may_more
    = core::count_changes(view->epoch()) + newcomers_.size() < most_changes;
  if (dice < 6 && !may_more)
    return;
  if (dice < 4)
    for (auto n = 1 + net_.random()() % most_more; n > 0; --n)
      join();
  else if (dice < 6)
    part();
  else if (dice < 7)
    cancel(view->epoch());
  else if (options.losses)
    lose();
}

void member_operator::join() {
  size_t living = newcomers_.size();
  for (host n = 0; n < cluster_.size(); ++n)
    living += cluster_.fate_of(n) == fate::stays ? 1 : 0;
  const auto& first = cluster_.shape().epoch->members;
  if (living >= first.size() + most_more)
    return;
  auto who = first[net_.random()() % first.size()];
  who.port = next_port_++;
  who.name = "n" + std::to_string(who.port);
  who.weight = static_cast<uint32_t>(1 + net_.random()() % 3);
  newcomers_.push_back(
    std::make_unique<newcomer>(sys_, net_, cluster_, begun_++, who, false));
}

void member_operator::hurry_joins() {
  auto view = cluster_.newest_view();
  core::start_joins batch;
  for (auto m : core::waiting_members(view->epoch()))
    batch.ids.push_back(view->at(m).id);
  auto through = static_cast<host>(net_.random()() % cluster_.size());
  if (batch.ids.empty() || !newcomers_.empty() || !cluster_.serves(through))
    return;
  if (view->change() == nullptr)
    cluster_.propose(through, batch);
  else if (view->change()->kind == core::change_kind::weight)
    command(verb::CANCEL, {view->change()->member});
}

void member_operator::part() {
  std::vector<core::uuid> ids;
  for (auto i = 1 + net_.random()() % most_more; i > 0; --i) {
    auto n = static_cast<host>(net_.random()() % cluster_.size());
    if (cluster_.fate_of(n) == fate::stays)
      ids.push_back(cluster_.member(n).id);
  }
  if (!ids.empty())
    command(ids.size() > 1 ? verb::LEAVE_SEVERAL : verb::LEAVE, ids);
}

void member_operator::cancel(const core::epoch& known) {
  std::vector<core::uuid> ids;
  for (const auto& change : known.changes)
    ids.push_back(change.member);
  for (auto m : core::waiting_members(known))
    ids.push_back(known.members[m].id);
  if (ids.size() > 1 && net_.chance(25))
    command(verb::CANCEL_SEVERAL, ids);
  else if (!ids.empty())
    command(verb::CANCEL, {ids[net_.random()() % ids.size()]});
}

bool member_operator::lose() {
  // Its peers are about to tell it that its disk is lost.
  if (unmet_ && cluster_.fate_of(*unmet_) == fate::stays)
    return false;
  // When all nodes are down, too, one disk is lost at a time.
  auto view = cluster_.newest_ever();
  const auto& known = view->epoch();
  auto refills = [](const core::member_change& x) {
    return x.kind == core::change_kind::remove
           || x.kind == core::change_kind::replace;
  };
  if (std::any_of(known.changes.begin(), known.changes.end(), refills))
    return false;
  for (core::member_index m = 0; m < known.members.size(); ++m)
    if (is_lost(known, m))
      return false;
  auto n = static_cast<host>(net_.random()() % cluster_.size());
  if (cluster_.fate_of(n) != fate::stays)
    return false;
  cluster_.lose(n, net_.chance(30));
  return true;
}

bool member_operator::has_process(uint16_t port) const {
  for (host n = 0; n < cluster_.size(); ++n)
    if (cluster_.fate_of(n) != fate::ended && cluster_.member(n).port == port)
      return true;
  return std::any_of(newcomers_.begin(), newcomers_.end(), [&](const auto& x) {
    return x->who().port == port;
  });
}

bool member_operator::is_lost(const core::epoch& known,
                              core::member_index m) const {
  return known.members[m].state != core::member_state::removed
         && (m >= cluster_.size() || cluster_.fate_of(m) != fate::stays
             || cluster_.member(m).id != known.members[m].id);
}

void member_operator::take_results() {
  for (size_t i = 0; i < newcomers_.size();) {
    auto& x = *newcomers_[i];
    if (x.result() == newcomer::outcome::none) {
      ++i;
      continue;
    }
    auto done = std::move(newcomers_[i]);
    newcomers_.erase(newcomers_.begin() + static_cast<ptrdiff_t>(i));
    // Who was refused is started again, if it ever was a member.
    if (done->result() == newcomer::outcome::refused)
      continue;
    for (host n = 0; n < cluster_.size(); ++n)
      if (cluster_.fate_of(n) == fate::seeks_place
          && cluster_.member(n).port == done->who().port)
        cluster_.leave_behind(n);
    if (done->result() == newcomer::outcome::admitted)
      cluster_.admit(done->who().id, done->place());
    else
      cluster_.begin_anew(*(unmet_ = done->who().port - host{1}));
  }
}

void member_operator::look_after() {
  if (!actor_)
    return;
  take_results();
  const auto& listed = cluster_.shape().epoch->members;
  for (host n = 0; n < cluster_.size(); ++n) {
    if (cluster_.fate_of(n) != fate::seeks_place || cluster_.is_up(n))
      continue;
    const auto& who = cluster_.member(n);
    if (std::any_of(newcomers_.begin(), newcomers_.end(), [&](const auto& x) {
          return x->who().port == who.port;
        }))
      continue;
    auto is_listed = who.port <= listed.size() && cluster_.has_empty_disk(n);
    newcomers_.push_back(std::make_unique<newcomer>(
      sys_, net_, cluster_, begun_++, is_listed ? listed[who.port - 1u] : who,
      is_listed));
  }
  if (net_.now_us() >= next_command_us_) {
    next_command_us_ = net_.now_us() + command_pause_us;
    tidy();
  }
}

void member_operator::tidy() {
  auto view = cluster_.newest_view();
  const auto& known = view->epoch();
  auto given_up = core::given_up_since(known, 0);
  for (core::member_index m = 0; m < known.members.size(); ++m) {
    const auto& who = known.members[m];
    if (!is_lost(known, m) || given_up.count(m) != 0 || has_process(who.port))
      continue;
    if (core::make_next(known, core::remove_member{who.id}).next)
      command(verb::REMOVE, {who.id});
    else
      newcomers_.push_back(
        std::make_unique<newcomer>(sys_, net_, cluster_, begun_++, who, false));
    return;
  }
}

bool member_operator::settled() const {
  if (!newcomers_.empty())
    return false;
  auto view = cluster_.newest_view();
  for (core::member_index m = 0; m < view->members(); ++m)
    if (is_lost(view->epoch(), m))
      return false;
  return core::waiting_members(view->epoch()).empty() && cluster_.agrees();
}

} // namespace covey::simulation
