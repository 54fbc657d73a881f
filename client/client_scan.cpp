// Scans: pages of keys in the order of the ring, snapshots and parts.

#include "covey/client/client_impl.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/core/linearizable/operation.hpp"
#include "covey/feed.hpp"
#include "covey/scanner.hpp"

#include <algorithm>

namespace covey::client {

namespace {

bool has_prefix(const std::string& key, const std::string& prefix) {
  return key.compare(0, prefix.size(), prefix) == 0;
}

bool advances(const scan_cursor& from, const scan_cursor& to, bool is_reverse) {
  if (to.slot > from.slot
      || (from.element_cursor != 0 && to.element_cursor != from.element_cursor))
    return true;
  if (to.slot != from.slot || to.after_key.empty())
    return false;
  return is_reverse ? from.after_key.empty() || to.after_key < from.after_key
                    : to.after_key > from.after_key;
}

scan_page to_page(outcome& o, const scan_cursor& from,
                  const scan_options& options) {
  scan_page page;
  page.code = o.code;
  page.text = std::move(o.text);
  page.next = from;
  page.data_centre = std::move(o.data_centre);
  auto* reply = std::get_if<wire::ScanReply>(&o.reply);
  if (reply == nullptr || !page.ok())
    return page;
  page.next.slot = reply->next_slot();
  page.next.after_key = std::move(*reply->mutable_next_after_key());
  if (options.collections == large_collections::in_parts)
    page.next.element_cursor = reply->next_element_cursor();
  if (!advances(from, page.next, options.range && options.range->reverse)) {
    page.code = errc::bad_message;
    page.text
      = "the node returned a page that does not advance the scan cursor";
    page.next = from;
    return page;
  }
  page.counted_keys = reply->counted_keys();
  for (auto& entry : *reply->mutable_entries()) {
    if (!has_prefix(entry.key(), options.prefix))
      continue;
    page.entries.emplace_back();
    page.entries.back().key = std::move(*entry.mutable_key());
    for (auto& value : *entry.mutable_values())
      page.entries.back().values.push_back(std::move(value));
    page.entries.back().expires_at_ms.assign(entry.expires_at_ms().begin(),
                                             entry.expires_at_ms().end());
    page.entries.back().record = std::move(*entry.mutable_record());
  }
  return page;
}

wire::ScanRequest snapshot_request(core::snapshot_action action,
                                   uint64_t snapshot, uint16_t slot,
                                   const request_options& options) {
  wire::ScanRequest request;
  request.set_keyspace(options.keyspace);
  request.set_slot(slot);
  request.set_snapshot(snapshot);
  request.set_snapshot_action(static_cast<uint32_t>(action));
  return request;
}

std::function<void(outcome&)> report_status_to(waiter<result>& w) {
  return [done = w.done()](outcome& o) {
    result r;
    r.code = o.code;
    r.text = std::move(o.text);
    if (const auto* reply = std::get_if<wire::ScanReply>(&o.reply))
      r.number = reply->next_slot();
    done(std::move(r));
  };
}

} // namespace

bool scan_cursor::at_end() const {
  return slot >= core::slot_count;
}

void client::scan(const scan_cursor& from, const scan_options& options,
                  std::function<void(scan_page&&)> done) {
  wire::ScanRequest request;
  request.set_keyspace(options.request.keyspace);
  request.set_slot(from.slot);
  request.set_after_key(from.after_key);
  request.set_prefix(options.prefix);
  if (const auto& range = options.range) {
    auto& out = *request.mutable_range();
    out.set_start(range->start);
    out.set_end(range->end);
    out.set_reverse(range->reverse);
    out.set_limit(
      static_cast<uint32_t>(std::min<uint64_t>(range->limit, UINT32_MAX)));
  } else if (auto last = options.slot ? options.slot : options.last_slot) {
    request.set_end_slot(*last + 1u);
  }
  request.set_max_bytes(options.page_bytes);
  request.set_level(static_cast<uint32_t>(options.request.level.level));
  request.set_level_count(options.request.level.count);
  request.set_records(options.records);
  request.set_snapshot(options.snapshot);
  request.set_in_parts(options.collections != large_collections::whole);
  request.set_element_cursor(from.element_cursor);
  for (const auto& key : options.only_keys)
    request.add_only_keys(key);
  request.set_element_spans(options.element_spans);
  request.set_standby(options.request.standby);
  request.set_content(static_cast<wire::ScanRequest::Content>(options.content));
  impl_->submit(std::move(request), options.request,
                [from, options, done = std::move(done)](outcome& o) {
                  done(to_page(o, from, options));
                });
}

scan_page client::scan(const scan_cursor& from, const scan_options& options) {
  waiter<scan_page> w;
  scan(from, options, w.done());
  return w.wait();
}

void feed_queries::send(client& kv, wire::ScanRequest request,
                        const request_options& options,
                        std::function<void(wire::ScanReply&&)> done) {
  request.set_keyspace(options.keyspace);
  kv.impl_->submit(
    std::move(request), options, [done = std::move(done)](outcome& o) {
      wire::ScanReply reply;
      if (auto* received = std::get_if<wire::ScanReply>(&o.reply))
        reply = std::move(*received);
      reply.set_code(static_cast<uint32_t>(o.code));
      reply.set_text(std::move(o.text));
      done(std::move(reply));
    });
}

result client::pin_snapshot(uint64_t snapshot, uint16_t slot,
                            const request_options& options) {
  waiter<result> w;
  impl_->submit(
    snapshot_request(core::snapshot_action::pin, snapshot, slot, options),
    options, report_status_to(w));
  return w.wait();
}

result client::release_snapshot(uint64_t snapshot, uint16_t slot,
                                const request_options& options) {
  waiter<result> w;
  impl_->submit(
    snapshot_request(core::snapshot_action::release, snapshot, slot, options),
    options, report_status_to(w));
  return w.wait();
}

keyspace_snapshot::keyspace_snapshot(client& kv, request_options options)
  : kv_(kv), options_(std::move(options)), id_(kv.new_request_id().high | 1) {}

keyspace_snapshot::keyspace_snapshot(client& kv, request_options options,
                                     uint64_t id)
  : kv_(kv), options_(std::move(options)), id_(id), may_be_pinned_(true) {}

keyspace_snapshot::~keyspace_snapshot() {
  release();
}

result keyspace_snapshot::take() {
  may_be_pinned_ = true;
  return send(
    snapshot_request(core::snapshot_action::pin_all, id_, 0, options_));
}

result keyspace_snapshot::keep() {
  return send(
    snapshot_request(core::snapshot_action::keep_all, id_, 0, options_));
}

result keyspace_snapshot::release() {
  if (!may_be_pinned_)
    return {};
  auto outcome = send(
    snapshot_request(core::snapshot_action::release_all, id_, 0, options_));
  may_be_pinned_ = !outcome.ok();
  return outcome;
}

result keyspace_snapshot::send(wire::ScanRequest request) {
  waiter<result> w;
  kv_.impl_->submit(std::move(request), options_, report_status_to(w));
  return w.wait();
}

result client::restore_part(std::string key, std::string record,
                            const request_options& options) {
  wire::PutRequest request;
  request.set_restored_keyspace(options.keyspace);
  request.set_key(std::move(key));
  request.set_value(std::move(record));
  request.set_is_part(true);
  request.set_standby(options.standby);
  waiter<result> w;
  impl_->write(std::move(request), options, w.done());
  return w.wait();
}

} // namespace covey::client
