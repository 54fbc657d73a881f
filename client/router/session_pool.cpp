#include "covey/client/router/session_pool.hpp"

namespace covey::client {

node_session& session_pool::add(const node_address& where) {
  auto& s = *sessions_.emplace_back(std::make_unique<node_session>());
  s.id = ++last_id_;
  s.where = where;
  s.paced = cx_.config.hold_back;
  s.window = send_window{cx_.config.first_window};
  return s;
}

node_session* session_pool::find(uint32_t id) const {
  for (const auto& s : sessions_)
    if (s->id == id)
      return s.get();
  return nullptr;
}

node_session* session_pool::session_of(const core::member& m) {
  node_session* result = nullptr;
  node_address where{m.host, m.port};
  for (auto& s : sessions_) {
    if (s->name == m.name && s->phase == session_phase::up)
      return s.get();
    if (result == nullptr && s->where == where)
      result = s.get();
  }
  return result != nullptr ? result : &add(where);
}

std::vector<node_session*> session_pool::set_members(const core::epoch& epoch) {
  std::vector<node_session*> members;
  members.reserve(epoch.members.size());
  for (const auto& m : epoch.members)
    members.emplace_back(session_of(m))->data_centre = m.data_centre;
  for (size_t i = sessions_.size(); i > cx_.config.nodes.size(); --i) {
    auto& s = *sessions_[i - 1];
    if (std::find(members.begin(), members.end(), &s) != members.end())
      continue;
    s.wanted = false;
    if (s.phase == session_phase::up)
      s.drain_reason = "the node is no longer a member";
    else if (s.phase == session_phase::down)
      sessions_.erase(sessions_.begin() + static_cast<ptrdiff_t>(i) - 1);
  }
  return members;
}

void session_pool::dial(node_session& s) {
  s.phase = session_phase::dialing;
  ++s.attempt;
  dials_.push_back(&s);
}

void session_pool::want(node_session& s) {
  s.wanted = true;
  if (s.phase == session_phase::down && cx_.now() >= s.dial_after)
    dial(s);
}

bool session_pool::is_isolated() const {
  return std::none_of(sessions_.begin(), sessions_.end(), [this](auto& s) {
    return s->connecting() || (s->usable() && may_use(*s));
  });
}

bool session_pool::dial_next(router_time t) {
  for (size_t i = 0; i < sessions_.size(); ++i) {
    auto& s = *sessions_[turn_++ % sessions_.size()];
    if (s.may_dial(t) && may_use(s)) {
      dial(s);
      return true;
    }
  }
  return false;
}

void session_pool::dial_if_isolated() {
  if (!is_isolated() || cx_.now() < next_round_)
    return;
  // The backoff of the round replaces that of each node. Without a candidate,
  // all known nodes are in other data centres.
  if (!dial_next(router_time::max())
      && cx_.config.failover == failover_policy::never)
    next_round_ = cx_.now() + cx_.config.back_off_most;
}

void session_pool::dial_alternative_to(const node_session& s) {
  auto t = cx_.now();
  for (const auto& x : sessions_)
    if (x.get() != &s
        && (x->connecting() || (x->usable() && x->avoid_until <= t)))
      return;
  dial_next(t);
}

void session_pool::on_failure(node_session& s, const std::string& reason) {
  ++s.attempt;
  s.phase = session_phase::down;
  s.renewing = false;
  s.gateway = nullptr;
  s.supervisor = nullptr;
  s.drain_reason.clear();
  s.reason = reason;
  s.dial_after = cx_.after_backoff(s.failures++);
  if (is_isolated() && ++failed_turns_ % sessions_.size() == 0)
    next_round_ = cx_.after_backoff(
      static_cast<uint32_t>(failed_turns_ / sessions_.size() - 1));
  dial_if_isolated();
}

router_time session_pool::next_due() const {
  auto due = is_isolated() ? next_round_ : router_time::max();
  for (const auto& s : sessions_)
    if (s->phase == session_phase::handshaking)
      due = std::min(due, s->hello_sent + cx_.config.hello_timeout);
    else if (s->wanted && s->phase == session_phase::down)
      due = std::min(due, s->dial_after);
  return due;
}

std::string session_pool::failure_text() const {
  std::string result = "no connection to";
  auto separator = " ";
  for (const auto& s : sessions_) {
    result += separator + to_string(s->where) + " (";
    separator = ", ";
    if (!may_use(*s))
      result += "is in data centre " + *s->data_centre;
    else if (!s->reason.empty())
      result += s->reason;
    else
      result += s->connecting() ? "no response yet" : "not tried";
    result += ')';
  }
  return result;
}

} // namespace covey::client
