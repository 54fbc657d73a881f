// Routing: which session gets which call.

#include "covey/client/router/router.hpp"
#include "covey/messages/convert.hpp"

#include <algorithm>

namespace covey::client {

namespace {

// What makes a session a worse choice, heaviest first.
constexpr unsigned tried_before = 16;
constexpr unsigned avoided = 8;
constexpr unsigned far_away = 4;
constexpr unsigned no_home = 2;
constexpr unsigned no_room = 1;

/// The level of requests of `ks` that state none.
core::consistency_level default_level(const core::keyspace& ks,
                                      const wire::PutRequest&) {
  return ks.default_write.level;
}

template <class Read>
core::consistency_level default_level(const core::keyspace& ks, const Read&) {
  return ks.default_read.level;
}

template <class Request>
const std::string& keyspace_of(const Request& x) {
  return x.keyspace();
}

const std::string& keyspace_of(const wire::PutRequest& x) {
  if (x.has_transaction())
    return x.transaction().keyspace();
  return x.restored_keyspace().empty() ? x.keyspace() : x.restored_keyspace();
}

/// A transaction goes where its first key does.
const std::string& routing_key(const wire::PutRequest& x) {
  const auto& body = x.transaction();
  if (!body.steps().empty())
    return body.steps(0).key();
  return body.conditions().empty() ? x.key() : body.conditions(0).key();
}

} // namespace

bool router_state::is_local(const request_body& request) const {
  using core::consistency_level;
  return std::visit(
    [this](const auto& x) {
      using body = std::decay_t<decltype(x)>;
      if constexpr (
        std::is_same_v<
          body,
          wire::
            PutRequest> || std::is_same_v<body, wire::GetRequest> || std::is_same_v<body, wire::ScanRequest>) {
        auto level = static_cast<consistency_level>(x.level());
        const auto* ks
          = view_ ? view_->epoch().find_keyspace(keyspace_of(x)) : nullptr;
        if (level == consistency_level::keyspace_default && ks != nullptr)
          level = default_level(*ks, x);
        return level == consistency_level::local_one
               || level == consistency_level::local_quorum;
      } else {
        return false;
      }
    },
    request);
}

const std::string& router_state::data_centre_of(const call& c) const {
  if (is_local(c.request))
    return local_;
  return config_.failover == failover_policy::nearest
             && !distances_.nearest().empty()
           ? distances_.nearest()
           : local_;
}

bool router_state::is_far(const node_session& s,
                          const std::string& data_centre) {
  return !data_centre.empty() && s.data_centre && *s.data_centre != data_centre;
}

bool router_state::may_ask(const node_session& s) const {
  return config_.failover != failover_policy::never
         || !is_far(s, config_.data_centre);
}

std::vector<node_session*> router_state::homes_of(const call& c) {
  std::vector<node_session*> result;
  if (!view_)
    return result;
  std::vector<core::member_index> members;
  const auto& first = data_centre_of(c);
  if (auto* put = std::get_if<wire::PutRequest>(&c.request))
    members = view_->homes(keyspace_of(*put), routing_key(*put), first);
  else if (auto* get = std::get_if<wire::GetRequest>(&c.request))
    members = view_->homes(get->keyspace(), get->key(), first);
  else if (auto* scan = std::get_if<wire::ScanRequest>(&c.request))
    members = view_->homes(scan->keyspace(),
                           static_cast<uint16_t>(std::min<uint32_t>(
                             scan->slot(), core::slot_count - 1)),
                           first);
  result.reserve(members.size());
  for (auto m : members)
    if (may_ask(*of_member_[m]))
      result.push_back(of_member_[m]);
  return result;
}

node_session* router_state::choose(const call& c) {
  node_session* best = nullptr;
  auto best_rank = ~0u;
  auto t = now();
  const auto& data_centre = data_centre_of(c);
  auto consider = [&](node_session& s, unsigned rank) {
    if (!s.usable() || !may_ask(s))
      return;
    rank += is_far(s, data_centre) ? far_away : 0;
    rank += (c.was_tried(s.id) ? tried_before : 0)
            + (s.avoid_until > t || s.silent(t) ? avoided : 0)
            + (s.has_room() ? 0 : no_room);
    if (rank < best_rank) {
      best = &s;
      best_rank = rank;
    }
  };
  for (auto* s : homes_of(c)) {
    consider(*s, 0);
    if (best_rank == 0)
      return best;
    if (!s->usable())
      want(*s);
  }
  if (best_rank >= far_away)
    for (auto& s : sessions_)
      consider(*s, no_home);
  if (best == nullptr)
    return best;
  auto leaves = is_far(*best, data_centre);
  if (best_rank < tried_before && !leaves)
    return best;
  // Better wait for one that was not tried yet, if it is on its way. Before a
  // call leaves its data centre it waits for nodes there that are dialled for
  // the first time, not for those that have been gone.
  auto on_its_way = [&](const auto& s) {
    if (!s->connecting() || c.was_tried(s->id))
      return false;
    return best_rank >= tried_before
           || (s->failures == 0 && s->data_centre == data_centre);
  };
  return std::any_of(sessions_.begin(), sessions_.end(), on_its_way) ? nullptr
                                                                     : best;
}

void router_state::want(node_session& s) {
  s.wanted = true;
  if (s.now == phase::resting && now() >= s.rest_until)
    dial(s);
}

void router_state::route(call&& c) {
  auto* s = choose(c);
  if (s != nullptr && s->crowded()) {
    refuse(*s, std::move(c));
    return;
  }
  if (s != nullptr) {
    enqueue(*s, std::move(c));
    return;
  }
  note_waiting(c);
  waiting_.push_back(std::move(c));
  seek();
}

void router_state::enqueue(node_session& s, call&& c) {
  note_waiting(c);
  s.queue.push_back(std::move(c));
}

void router_state::note_waiting(const call& c) {
  next_deadline_ = std::min(next_deadline_, c.deadline);
  ++waiting_calls_;
  waiting_bytes_ += c.bytes;
}

void router_state::route_all(std::deque<call>&& calls) {
  for (auto& c : calls) {
    left(c);
    route(std::move(c));
  }
}

void router_state::left(const call& c) {
  --waiting_calls_;
  waiting_bytes_ -= c.bytes;
}

node_session* router_state::session_of(const core::member& m) {
  node_session* result = nullptr;
  node_address where{m.host, m.port};
  for (auto& s : sessions_) {
    if (s->name == m.name && s->now == phase::up)
      return s.get();
    if (result == nullptr && s->where == where)
      result = s.get();
  }
  return result != nullptr ? result : &add_session(where);
}

void router_state::learn(const wire::ClientWelcome& welcome) {
  core::epoch_id id{welcome.epoch_generation(), welcome.epoch_number()};
  if (!config_.by_slot || welcome.members_size() == 0
      || (view_ && !(view_->epoch().id < id)))
    return;
  auto epoch = epoch_from_wire(welcome);
  if (!epoch)
    return;
  view_ = std::make_unique<routing_table>(std::move(*epoch));
  asked_ = std::max(asked_, id);
  of_member_.clear();
  for (const auto& m : view_->epoch().members) {
    of_member_.push_back(session_of(m));
    of_member_.back()->data_centre = m.data_centre;
  }
  auto is_member = [this](const node_session& s) {
    return std::find(of_member_.begin(), of_member_.end(), &s)
           != of_member_.end();
  };
  // The configured nodes stay: they are where to begin again.
  for (size_t i = sessions_.size(); i > config_.nodes.size(); --i) {
    auto& s = *sessions_[i - 1];
    if (is_member(s))
      continue;
    s.wanted = false;
    if (s.now == phase::up)
      s.leaving = "the node is no longer a member";
    else if (s.now == phase::resting)
      sessions_.erase(sessions_.begin() + static_cast<ptrdiff_t>(i) - 1);
  }
}

} // namespace covey::client
