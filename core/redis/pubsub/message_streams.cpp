#include "covey/core/redis/pubsub/message_streams.hpp"

#include "covey/core/base/bytes.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

namespace {

/// A reader acknowledges this much without waiting for its next request.
constexpr size_t max_unacknowledged_bytes = 1 << 20;
/// A run that ends this soon after its link did not continue unobserved.
constexpr uint64_t prompt_exit_ms = 3'000;

} // namespace

void message_streams::start(peer_id self, const log_origin& origin,
                            uint64_t now_ms) {
  self_ = self;
  origin_ = origin;
  origin_.run = std::max<uint64_t>(origin.run, 1);
  started_ms_ = tick_ms_ = now_ms;
}

void message_streams::note_member(peer_id id, gossip_report report,
                                  uint64_t now_ms) {
  auto& x = peers_[id];
  if ((!x.may_have_entries() || x.is_refused)
      && (!x.in.is_open || x.is_overdue))
    x.waiting_since_ms = now_ms;
  x.gossip = report;
}

void message_streams::remove_member(peer_id id) {
  if (auto gone = peers_.extract(id); gone && gone.mapped().in.is_open)
    owner_.report_loss(id, gone.mapped().in.has_messages
                             ? missed::messages_and_changes
                             : missed::changes);
}

void message_streams::note_refusal(peer_id id, bool is_refused) {
  if (auto i = peers_.find(id); i != peers_.end())
    i->second.is_refused = is_refused;
}

void message_streams::connect(peer_id id, bool has_log, uint64_t now_ms) {
  auto& x = peers_[id];
  x.has_link = true;
  x.has_log = has_log;
  x.is_identified = !has_log;
  x.is_refused = false;
  x.out.pause();
  x.relay.reset();
  if (has_log) {
    x.out.send_position(route_to(id, x), origin_, has_messages_, now_ms);
    return send_request(id, x, now_ms);
  }
  // Such a node has discarded whatever it published without the link.
  x.in = {};
  x.in.is_open = x.in.has_messages = true;
  x.note_contact(now_ms);
  owner_.report_loss(id, missed::messages_and_changes);
}

void message_streams::disconnect(peer_id id) {
  if (auto i = peers_.find(id); i != peers_.end()) {
    i->second.has_link = false;
    i->second.out.pause();
  }
}

std::vector<message_streams::peer_id>
message_streams::reachable_peers(uint64_t now_ms) const {
  std::vector<peer_id> result;
  for (const auto& x : peers_)
    if (reaches(x.first, now_ms))
      result.push_back(x.first);
  return result;
}

bool message_streams::reaches(peer_id id, uint64_t now_ms) const {
  auto i = peers_.find(id);
  if (i == peers_.end())
    return false;
  const auto& x = i->second;
  return x.has_link
         || (x.relay && x.heard_ms && now_ms < *x.heard_ms + silence_ms);
}

bool message_streams::has_given_up(peer_id id, uint64_t now_ms) const {
  auto i = peers_.find(id);
  return i == peers_.end()
         || (!i->second.has_link
             && now_ms >= i->second.heard_ms.value_or(0) + patience_ms);
}

bool message_streams::has_log(peer_id id) const {
  auto i = peers_.find(id);
  return i == peers_.end() || i->second.has_log;
}

bool message_streams::may_run(peer_id id) const {
  auto i = peers_.find(id);
  return i != peers_.end() && i->second.gossip.may_run;
}

void message_streams::announce_messages(uint64_t now_ms) {
  if (std::exchange(has_messages_, true))
    return;
  for (const auto& [id, x] : peers_)
    if (x.has_log)
      x.out.send_position(route_to(id, x), origin_, has_messages_, now_ms);
  announcement_end_ms_ = now_ms + max_announcement_ms;
  check_announcement(now_ms);
}

void message_streams::check_announcement(uint64_t now_ms) {
  auto knows = [](const auto& entry) {
    const auto& x = entry.second;
    return !x.has_link || !x.has_log || x.out.knows_of_messages();
  };
  if (announcement_end_ms_
      && (now_ms >= *announcement_end_ms_
          || std::all_of(peers_.begin(), peers_.end(), knows)))
    announcement_end_ms_.reset();
}

void message_streams::broadcast(const bus_record& x, uint64_t now_ms) {
  for (const auto& [id, to] : peers_)
    if (!to.has_log)
      bus_.send(id, x);
  append(x, now_ms);
}

void message_streams::append(const bus_record& x, uint64_t now_ms) {
  if (peers_.empty() || !log_.append(x, now_ms))
    return;
  flush();
  log_.trim(0, now_ms);
}

bool message_streams::is_acknowledged() const {
  return std::all_of(peers_.begin(), peers_.end(), [this](const auto& entry) {
    const auto& x = entry.second;
    return !x.has_link || !x.has_log || x.out.acknowledged() == log_.end();
  });
}

bus_route message_streams::route_to(peer_id id, const peer& to) {
  return {bus_, self_, id, to.has_link ? std::optional{id} : to.relay};
}

bool message_streams::send(peer_id to, const bus_record& x) {
  auto i = peers_.find(to);
  return i != peers_.end() && route_to(to, i->second).send(x);
}

void message_streams::handle(peer_id from, const bus_record& x,
                             uint64_t now_ms) {
  if (x.kind == bus_kind::relayed)
    handle_relayed(from, x, now_ms);
  else if (auto i = peers_.find(from); i != peers_.end())
    receive(from, i->second, x, now_ms);
}

void message_streams::handle_relayed(peer_id from, const bus_record& x,
                                     uint64_t now_ms) {
  auto source = byte_reader{x.name}.u16();
  if (x.number != self_) {
    // A record passes through at most one relay.
    if (source == from)
      bus_.send(static_cast<peer_id>(x.number), x);
    return;
  }
  auto i = peers_.find(source);
  auto body = x.body;
  auto inner = take_bus_record(body);
  if (i == peers_.end() || !inner)
    return;
  auto& sender = i->second;
  if (!sender.has_link) {
    // Records that took different relays could overtake each other.
    if (!reaches(source, now_ms))
      sender.relay = from;
    sender.has_log = true;
  }
  receive(source, sender, *inner, now_ms);
}

void message_streams::receive(peer_id id, peer& from, const bus_record& x,
                              uint64_t now_ms) {
  switch (x.kind) {
    case bus_kind::log_request:
      if (from.out.receive_request(x, origin_.run, log_))
        from.out.send_position(route_to(id, from), origin_, has_messages_,
                               now_ms);
      return check_announcement(now_ms);
    case bus_kind::log_position:
      return receive_position(id, from, x, now_ms);
    case bus_kind::log_entry:
      return receive_entry(id, from, x, now_ms);
    default:
      return owner_.deliver(id, x);
  }
}

bool message_streams::flush() {
  log_.close_last_entry();
  auto has_sent = false;
  for (auto& [id, x] : peers_)
    has_sent |= x.out.send_entries(route_to(id, x), origin_.run, log_,
                                   owner_.wants_changes);
  return has_sent;
}

void message_streams::send_request(peer_id id, peer& to, uint64_t now_ms) {
  auto& in = to.in;
  std::string name;
  byte_writer out{name};
  out.u64(in.run);
  out.varint(in.since_ms);
  out.u8(static_cast<uint8_t>(
    (in.has_gap ? log_request_rewinds : 0)
    | (to.has_link ? 0 : log_request_wants_position)
    | (in.has_messages ? log_request_knows_of_messages : 0)));
  in.has_gap = in.has_advanced = false;
  in.unacknowledged_bytes = 0;
  to.next_request_ms = now_ms + request_interval_ms;
  route_to(id, to).send({bus_kind::log_request, in.next, name, {}});
}

void message_streams::receive_position(peer_id id, peer& from,
                                       const bus_record& x, uint64_t now_ms) {
  byte_reader name{x.name};
  auto run = name.u64();
  auto clock_ms = name.varint();
  auto has_messages = name.u8() != 0;
  auto boot = name.varint();
  auto previous_boot = name.varint();
  if (!name.ok() || run == from.previous_run)
    return;
  auto& in = from.in;
  auto is_new = run != in.run;
  if (is_new) {
    // A whole process of the peer has come and gone unobserved.
    if (from.boot != 0 && from.boot != boot && from.boot != previous_boot)
      owner_.report_loss(id, missed::messages_and_changes);
    else
      end_run(id, from, now_ms);
    from.boot = boot;
    from.previous_run = in.run;
    from.is_refused = false;
    in = {};
    in.run = run;
    // The time in transit makes this too early, never too late.
    in.since_ms = clock_ms - std::min(clock_ms, now_ms - started_ms_);
    in.is_open = true;
  }
  from.is_identified = true;
  from.note_contact(now_ms);
  in.has_gap = in.has_gap || is_new || x.number > in.next;
  if ((has_messages && !std::exchange(in.has_messages, true)) || is_new)
    send_request(id, from, now_ms);
}

void message_streams::receive_entry(peer_id id, peer& from, const bus_record& x,
                                    uint64_t now_ms) {
  byte_reader name{x.name};
  auto run = name.u64();
  auto count = name.varint();
  auto& in = from.in;
  if (!name.ok() || run != in.run || x.number <= in.next)
    return;
  from.note_contact(now_ms);
  in.has_gap = x.number - in.next > count;
  if (in.has_gap)
    return;
  in.next = x.number;
  in.has_advanced = true;
  in.unacknowledged_bytes += x.body.size();
  auto rest = x.body;
  while (auto record = take_bus_record(rest)) {
    in.is_open = record->kind != bus_kind::log_end;
    if (record->kind == bus_kind::log_loss)
      owner_.report_loss(id, missed::messages_and_changes);
    else if (in.is_open)
      owner_.deliver(id, *record);
  }
  if (!in.is_open || in.unacknowledged_bytes >= max_unacknowledged_bytes)
    send_request(id, from, now_ms);
}

void message_streams::end_run(peer_id id, peer& x, uint64_t now_ms) {
  if (!std::exchange(x.in.is_open, false))
    return;
  // The peer announces its first message, but this node could have missed that
  // while it was paused, or had no link.
  auto was_attentive
    = now_ms < tick_ms_ + silence_ms
      && (!resumed_ms_ || now_ms >= *resumed_ms_ + prompt_exit_ms) && x.heard_ms
      && now_ms < *x.heard_ms + prompt_exit_ms;
  owner_.report_loss(id, was_attentive && !x.in.has_messages
                           ? missed::changes
                           : missed::messages_and_changes);
}

/// Takes the next peer with a link after the present relay.
void message_streams::choose_relay(peer_id id, peer& to) const {
  auto i = peers_.upper_bound(to.relay.value_or(id));
  to.relay.reset();
  for (size_t n = 0; n < peers_.size() && !to.relay; ++n, ++i) {
    if (i == peers_.end())
      i = peers_.begin();
    if (i->second.has_link && i->second.has_log)
      to.relay = i->first;
  }
}

void message_streams::watch_unlinked(peer_id id, peer& x, uint64_t now_ms) {
  auto is_silent = !x.heard_ms || now_ms >= *x.heard_ms + silence_ms;
  // A firewall can refuse connections too, but then a relay has responded.
  if (is_silent && x.is_refused)
    end_run(id, x, now_ms);
  auto is_awaited = x.in.is_open && !x.is_overdue;
  if ((is_awaited || (x.may_have_entries() && !x.is_refused))
      && now_ms >= x.waiting_since_ms + patience_ms) {
    x.waiting_since_ms = now_ms;
    x.is_overdue = true;
    owner_.report_loss(id, missed::messages_and_changes);
  }
  if (!is_awaited && !x.may_have_entries()) {
    x.relay.reset();
    x.out.pause();
  } else if (now_ms >= x.next_request_ms) {
    if (is_silent || !x.relay) {
      choose_relay(id, x);
      x.out.pause();
    }
    send_request(id, x, now_ms);
  }
}

void message_streams::tick(uint64_t now_ms) {
  auto last_ms = std::exchange(tick_ms_, now_ms);
  if (now_ms >= last_ms + silence_ms)
    resumed_ms_ = now_ms;
  auto begins_interval
    = now_ms / request_interval_ms != last_ms / request_interval_ms;
  check_announcement(now_ms);
  auto needed = log_.end();
  for (auto& [id, x] : peers_) {
    if (!x.has_link) {
      watch_unlinked(id, x, now_ms);
    } else {
      // A new session may lead to a new run, which its position will tell.
      if (x.is_identified)
        x.note_contact(now_ms);
      if ((x.in.has_gap || x.in.has_advanced) && now_ms >= x.next_request_ms)
        send_request(id, x, now_ms);
    }
    if (begins_interval)
      x.out.send_progress(route_to(id, x), origin_.run);
    if (x.has_log || !x.has_link)
      needed = std::min(needed, x.out.acknowledged());
  }
  log_.trim(needed, now_ms);
}

} // namespace covey::core
