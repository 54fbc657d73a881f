#include "covey/actors/gateway/request_decoder.hpp"

#include "covey/actors/node/ttl_clock.hpp"
#include "covey/messages/convert.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace covey {

namespace {

/// TTLs are capped at 100 years so that expiry times cannot overflow.
constexpr uint64_t max_ttl_ms = 100ull * 365 * 86'400 * 1000;
/// An upper bound for the duration of a normal handshake.
constexpr uint64_t client_handshake_us = 1'000'000;

} // namespace

uint64_t request_decoder::local_time(uint64_t client_us) const {
  if (client_us == 0 || has_session)
    return client_us;
  return client_us - (node.date_us() - node.wall_us());
}

std::string request_decoder::remote_data_centre(std::string& name) const {
  if (name.empty() || name == node.me().data_centre)
    return {};
  for (const auto& member : view.epoch().members)
    if (core::holds_slots(member) && member.data_centre == name)
      return std::move(name);
  return {};
}

void request_decoder::decode(wire::PutRequest& in, client_op& out) const {
  auto& write = from_wire(in, out);
  out.local = remote_data_centre(*in.mutable_local());
  out.deadline_us = local_time(in.deadline_us());
  auto sent_by_us = in.asked_by_us();
  write.asked_us = local_time(sent_by_us != 0 ? sent_by_us : in.asked_us());
  // The clock of an older client lags by the duration of its handshake.
  if (sent_by_us == 0 && !in.repeated()
      && node.wall_us() < write.asked_us + client_handshake_us)
    write.asked_us = 0;
  write.begin_by_us = local_time(in.begin_by_us());
  if (auto* put = out.find<client_put>();
      put != nullptr && in.expires_at_ms() != 0) {
    put->expires_at_ms = std::min<uint64_t>(in.expires_at_ms(), INT64_MAX);
    put->has_absolute_expiry = true;
  } else if (auto* value = out.find<value_write>();
             value != nullptr && in.ttl_ms() > 0) {
    value->expires_at_ms
      = ttl_start_us(node) / 1000 + std::min<uint64_t>(in.ttl_ms(), max_ttl_ms);
  }
}

template <class Request>
void request_decoder::decode_read(Request& in, client_op& out) const {
  out.local = remote_data_centre(*in.mutable_local());
  out.deadline_us = local_time(in.deadline_us());
  out.level.level
    = static_cast<core::consistency_level>(std::min(in.level(), 0xffu));
  out.level.count = in.level_count();
}

void request_decoder::decode(wire::GetRequest& in, client_op& out) const {
  auto& get = out.emplace<client_get>();
  if (in.has_field())
    get.field
      = std::make_shared<const std::string>(std::move(*in.mutable_field()));
  decode_read(in, out);
  out.key.assign(in.key());
}

void request_decoder::decode(wire::ScanRequest& in, client_op& out) const {
  page_read page{
    {in.records()},
    std::move(*in.mutable_prefix()),
    static_cast<uint16_t>(std::min<uint32_t>(in.slot(), core::slot_count - 1)),
    std::clamp(in.max_bytes(), 1u, max_page_bytes),
    in.snapshot()};
  out.key.assign(in.has_feed() ? in.feed().key() : in.after_key());
  if (in.has_feed()) {
    const auto& feed = in.feed();
    // Admission refuses an unknown kind.
    auto what = static_cast<core::feed_request::kind>(
      std::min(static_cast<uint32_t>(feed.kind()), 0xffU));
    out.body = client_feed_read{
      std::move(page), what, {feed.after().era(), feed.after().counter()}};
  } else if (const auto& mark = in.mark(); in.has_mark()) {
    out.body = client_mark{
      std::move(page),
      std::make_shared<const core::mark_request>(core::mark_request{
        mark.writes(), mark.standby(), mark.expected(), mark.next()})};
  } else if (in.snapshot_action() != 0) {
    out.body = client_pin{std::move(page), in.snapshot_action()};
  } else {
    client_scan scan{std::move(page), core::slot_count - 1, in.in_parts(),
                     in.element_cursor()};
    if (const auto& range = in.range(); in.has_range()) {
      scan.slot = 0;
      scan.range = std::make_shared<const scan_range>(scan_range{
        {range.start(), range.end()}, range.reverse(), range.limit()});
    } else if (in.end_slot() > scan.slot && in.end_slot() < core::slot_count) {
      scan.last_slot = static_cast<uint16_t>(in.end_slot() - 1);
    }
    // A page may ignore the list, so an oversized one is no error.
    constexpr int max_listed_keys = 1024;
    if (const auto& keys = in.only_keys();
        !keys.empty() && keys.size() <= max_listed_keys && in.snapshot() != 0
        && in.ByteSizeLong() <= max_page_bytes && !in.range().reverse())
      scan.only_keys = std::make_shared<const std::vector<std::string>>(
        keys.begin(), keys.end());
    scan.element_spans = std::move(*in.mutable_element_spans());
    scan.standby = in.standby();
    scan.may_count = !in.records() && in.content() == wire::ScanRequest::COUNT;
    scan.types_only
      = scan.may_count
        || (!in.records() && in.content() == wire::ScanRequest::KEYS);
    out.body = std::move(scan);
  }
  decode_read(in, out);
}

} // namespace covey
