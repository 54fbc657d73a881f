#include "covey/core/redis/pubsub/change_exchange.hpp"

#include "covey/core/base/bytes.hpp"

#include <algorithm>

namespace covey::core {

void change_exchange::share_flags(notification_flags x, uint64_t date_ms) {
  flags_ = x;
  flags_stamp_ = std::max(flags_stamp_ + 1, date_ms);
  announce_to_all();
}

void change_exchange::set_tracking(bool has_clients) {
  auto wanted = wants_changes();
  tracks_ = has_clients;
  if (wants_changes() == wanted)
    return;
  for (auto& [id, x] : peers_)
    x.heard_ms.reset();
  announce_to_all();
}

/// The flags apply before the peer has confirmed them, so that no event is lost
/// after CONFIG SET has returned, or after this node has started.
bool change_exchange::sends_to(const peer& x) const {
  return x.wants_changes || flags_.is_active();
}

bool change_exchange::sends_to(peer_id id) const {
  auto i = peers_.find(id);
  return i != peers_.end() ? sends_to(i->second) : flags_.is_active();
}

bool change_exchange::must_record() const {
  return wants_changes()
         || std::any_of(peers_.begin(), peers_.end(), [](const auto& x) {
              return x.second.wants_changes;
            });
}

void change_exchange::announce(peer_id to) {
  has_announced_ = true;
  streams_.send(to, {bus_kind::change_interest, flags_stamp_, flags_.text(),
                     wants_changes() ? "1" : "0"});
}

void change_exchange::announce_to_all() {
  has_announced_ = true;
  for (const auto& x : peers_)
    announce(x.first);
}

void change_exchange::connect(peer_id id) {
  auto& x = peers_[id];
  // The leaders must go on recording for a peer that resumes its stream.
  auto is_wanted = x.wants_changes && streams_.has_log(id);
  x = {};
  x.wants_changes = is_wanted;
  if (has_announced_ || wants_changes())
    announce(id);
}

void change_exchange::tick(uint64_t now_ms) {
  if (now_ms < next_heartbeat_ms_)
    return;
  next_heartbeat_ms_ = now_ms + heartbeat_ms;
  for (auto i = peers_.begin(); i != peers_.end();)
    i = streams_.has_given_up(i->first, now_ms) ? peers_.erase(i)
                                                : std::next(i);
  for (auto id : streams_.reachable_peers(now_ms))
    if (peers_.count(id) == 0)
      connect(id);
  // The bus may lose any record.
  if (has_announced_)
    announce_to_all();
  send_heartbeats();
}

void change_exchange::send_heartbeats() {
  for (const auto& [id, x] : peers_)
    if (sends_to(x))
      send_record(id, 0, {});
}

void change_exchange::send_record(peer_id to, uint32_t keyspace,
                                  std::string_view changes) {
  std::string name;
  byte_writer{name}.u32(keyspace);
  streams_.send(to,
                {bus_kind::key_changes, ++peers_.at(to).sent, name, changes});
}

uint32_t change_exchange::keyspace_of(const bus_record& x) {
  return byte_reader{x.name}.u32();
}

void change_exchange::send(uint32_t keyspace, std::string_view changes,
                           uint64_t now_ms) {
  auto is_logged = flags_.is_active();
  for (const auto& [id, x] : peers_)
    if (streams_.has_log(id))
      is_logged = is_logged || x.wants_changes;
    else if (sends_to(x))
      send_record(id, keyspace, changes);
  if (is_logged)
    streams_.append({bus_kind::logged_changes, keyspace, {}, changes}, now_ms);
}

void change_exchange::report_loss(std::string_view loss, uint64_t now_ms) {
  // Release 0.6 ignores changes without a keyspace, but notices a gap.
  for (auto& [id, x] : peers_)
    ++x.sent;
  send(0, loss, now_ms);
}

void change_exchange::receive_interest(peer_id from, const bus_record& x) {
  auto i = peers_.find(from);
  auto flags = notification_flags::parse(x.name);
  if (i == peers_.end() || !flags)
    return;
  auto& sender = i->second;
  auto was_sending = sends_to(sender);
  sender.wants_changes = x.body == "1";
  sender.flags_stamp = x.number;
  if (x.number > flags_stamp_
      || (x.number != 0 && x.number == flags_stamp_
          && x.name > flags_.text())) {
    flags_ = *flags;
    flags_stamp_ = x.number;
    announce_to_all();
  }
  if (was_sending || !sends_to(sender))
    return;
  // The gap stands for the changes that were not sent.
  ++sender.sent;
  send_record(from, 0, {});
}

bool change_exchange::receive_changes(peer_id from, const bus_record& x,
                                      uint64_t now_ms) {
  auto i = peers_.find(from);
  if (i == peers_.end())
    return false;
  // The peer remembers what an earlier run of this node wanted.
  if (!has_announced_)
    announce(from);
  auto was_heard = i->second.heard_ms.has_value();
  i->second.heard_ms = now_ms;
  return std::exchange(i->second.received, x.number) + 1 == x.number
         && was_heard;
}

bool change_exchange::is_reporting(peer_id id, uint64_t now_ms) const {
  auto i = peers_.find(id);
  return i != peers_.end() && i->second.heard_ms
         && now_ms < *i->second.heard_ms + silence_ms;
}

bool change_exchange::is_settled(uint64_t now_ms) const {
  return std::all_of(peers_.begin(), peers_.end(), [&](const auto& x) {
    return !streams_.reaches(x.first, now_ms)
           || (x.second.flags_stamp >= flags_stamp_
               && (!wants_changes() || is_reporting(x.first, now_ms)));
  });
}

} // namespace covey::core
