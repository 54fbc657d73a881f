#include "covey/core/redis/pubsub/log_sender.hpp"

#include "covey/core/base/bytes.hpp"

#include <utility>

namespace covey::core {

namespace {

std::string encode_bus_record(const bus_record& x) {
  std::string result;
  write_bus_record(x, result);
  return result;
}

} // namespace

bool bus_route::send(const bus_record& x) const {
  if (!first_hop || *first_hop == to)
    return bus.send(to, x);
  std::string source;
  byte_writer{source}.u16(from);
  return bus.send(*first_hop,
                  {bus_kind::relayed, to, source, encode_bus_record(x)});
}

void log_sender::send_position(const bus_route& route, const log_origin& origin,
                               bool has_messages, uint64_t now_ms) const {
  std::string name;
  byte_writer out{name};
  out.u64(origin.run);
  out.varint(now_ms);
  out.u8(has_messages ? 1 : 0);
  out.varint(origin.boot);
  out.varint(origin.previous_boot);
  route.send({bus_kind::log_position, sent_, name, {}});
}

void log_sender::send_entry(const bus_route& route, uint64_t run,
                            std::string_view records) {
  std::string name;
  byte_writer out{name};
  out.u64(run);
  out.varint(cursor_ - sent_);
  sent_ = cursor_;
  route.send({bus_kind::log_entry, cursor_, name, records});
}

bool log_sender::send_entries(
  const bus_route& route, uint64_t run, const message_log& log,
  const std::function<bool(message_bus::peer_id)>& wants_changes) {
  if (!is_reading_ || cursor_ == log.end())
    return false;
  auto before = cursor_;
  if (cursor_ < log.first() && route.has_room()) {
    cursor_ = log.first();
    if (log.has_removed_since(since_ms_))
      send_entry(route, run,
                 encode_bus_record({bus_kind::log_loss, 0, {}, {}}));
  }
  while (cursor_ < log.end() && route.has_room()) {
    const auto& next = log.at(cursor_++);
    if (next.time_ms >= since_ms_
        && (!next.has_changes || wants_changes(route.to)))
      send_entry(route, run, next.records);
  }
  return cursor_ != before;
}

void log_sender::send_progress(const bus_route& route, uint64_t run) {
  if (is_reading_ && sent_ < cursor_)
    send_entry(route, run, {});
}

bool log_sender::receive_request(const bus_record& x, uint64_t run,
                                 const message_log& log) {
  byte_reader in{x.name};
  auto wanted_run = in.u64();
  auto since_ms = in.varint();
  auto flags = in.u8();
  if (!in.ok())
    return false;
  if (wanted_run == run && x.number <= log.end()) {
    if (!std::exchange(is_reading_, true) || (flags & log_request_rewinds) != 0)
      cursor_ = sent_ = x.number;
    acknowledged_ = x.number;
    since_ms_ = since_ms;
    knows_of_messages_ = (flags & log_request_knows_of_messages) != 0;
  }
  return wanted_run != run || (flags & log_request_wants_position) != 0;
}

} // namespace covey::core
