#include "covey/core/redis/pubsub/message_bus.hpp"

#include "covey/core/base/bytes.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

namespace {

/// Also how much a peer consumes before it sends a bare acknowledgement.
constexpr size_t bus_batch_bytes = 64 << 10;

bus_record read_bus_record(byte_reader& in) {
  return {static_cast<bus_kind>(in.u8()), in.varint(), in.bytes(), in.bytes()};
}

} // namespace

void write_bus_record(const bus_record& x, std::string& to) {
  byte_writer out{to};
  out.u8(static_cast<uint8_t>(x.kind));
  out.varint(x.number);
  out.bytes(x.name);
  out.bytes(x.body);
}

std::optional<bus_record> take_bus_record(std::string_view& bytes) {
  byte_reader in{bytes};
  auto result = read_bus_record(in);
  if (!in.ok())
    return std::nullopt;
  bytes.remove_prefix(bytes.size() - in.remaining());
  return result;
}

std::vector<message_bus::peer_id> message_bus::peers() const {
  std::vector<peer_id> result;
  result.reserve(peers_.size());
  for (const auto& x : peers_)
    result.push_back(x.first);
  return result;
}

bool message_bus::send(peer_id to, const bus_record& x) {
  auto i = peers_.find(to);
  if (i == peers_.end())
    return false;
  auto& batches = i->second.batches;
  auto& queued = i->second.queued;
  if (queued >= max_queued_bytes) {
    ++dropped_;
    return false;
  }
  if (batches.empty() || batches.back().size() >= bus_batch_bytes)
    batches.emplace_back();
  auto before = batches.back().size();
  write_bus_record(x, batches.back());
  queued += batches.back().size() - before;
  return true;
}

bool message_bus::has_room(peer_id to) const {
  auto i = peers_.find(to);
  return i != peers_.end() && i->second.queued < congested_bytes;
}

bool message_bus::is_congested() const {
  return std::any_of(peers_.begin(), peers_.end(), [](const auto& x) {
    return x.second.queued >= congested_bytes && !x.second.is_stalled;
  });
}

uint64_t message_bus::take_dropped() {
  return std::exchange(dropped_, 0);
}

std::string message_bus::make_frame(peer& to, std::string_view records) {
  to.sent += records.size();
  to.reported = to.consumed;
  std::string result;
  byte_writer out{result};
  out.varint(to.sent);
  out.varint(to.consumed);
  out.raw(records);
  return result;
}

std::vector<message_bus::frame> message_bus::take_frames(uint64_t now_ms) {
  std::vector<frame> result;
  for (auto& [id, to] : peers_) {
    while (!to.batches.empty() && to.sent - to.acknowledged < window_bytes) {
      result.push_back({id, make_frame(to, to.batches.front())});
      to.queued -= to.batches.front().size();
      to.batches.pop_front();
      to.progress_ms = now_ms;
      to.is_stalled = false;
    }
    // An empty frame that skips ahead makes the peer acknowledge, even if
    // earlier frames or acknowledgements were lost.
    auto probes = !to.batches.empty() && now_ms >= to.progress_ms + stall_ms;
    if (probes) {
      to.progress_ms = now_ms;
      to.is_stalled = true;
      to.sent += bus_batch_bytes;
    }
    if (probes || to.consumed - to.reported >= bus_batch_bytes)
      result.push_back({id, make_frame(to, {})});
  }
  return result;
}

void message_bus::receive(peer_id from, std::string bytes) {
  byte_reader in{bytes};
  auto end_position = in.varint();
  auto acknowledged = in.varint();
  auto i = peers_.find(from);
  if (!in.ok() || i == peers_.end())
    return;
  auto& sender = i->second;
  // The position may belong to an earlier session.
  sender.acknowledged
    = std::clamp(acknowledged, sender.acknowledged, sender.sent);
  auto offset = bytes.size() - in.remaining();
  if (std::exchange(sender.received, end_position) != end_position
      || offset < bytes.size())
    inbox_.push_back({from, end_position, std::move(bytes), offset});
}

void message_bus::consume(
  const std::function<void(peer_id, const bus_record&)>& f) {
  auto& next = inbox_.front();
  byte_reader in{std::string_view{next.bytes}.substr(next.offset)};
  auto x = read_bus_record(in);
  if (in.ok())
    f(next.from, x);
  next.offset = next.bytes.size() - in.remaining();
  if (in.ok() && !in.done())
    return;
  if (auto i = peers_.find(next.from); i != peers_.end())
    i->second.consumed = next.end_position;
  inbox_.pop_front();
}

} // namespace covey::core
