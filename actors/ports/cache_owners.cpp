#include "covey/actors/ports/cache_owners.hpp"

#include "covey/actors/ports/request_batch.hpp"
#include "covey/core/cache/cache_request.hpp"
#include "covey/core/cache/slot_ownership.hpp"

namespace covey {

namespace {

/// Sends the request once for each slot. Replies with the sum of the replies,
/// or OK to a write.
void ask_for_slots(keyspace_host& host, const core::placed_keyspace& ks,
                   const std::vector<uint16_t>& slots,
                   const core::cache_request& request, reply_to done) {
  auto total = std::make_shared<core::reply>(
    request.is_read ? core::reply::integer(0) : core::reply::ok());
  batch_handlers handlers;
  handlers.consume = [total](size_t, const client_answer& a) {
    if (auto part = core::decode_reply(a.reply.view()))
      total->number += part->number;
    return size_t{0};
  };
  handlers.on_success = [total, done] {
    done(std::move(*total));
  };
  handlers.on_error = std::move(done);
  run_batch(
    host, slots.size(),
    [scope = keyspace_scope{ks.id, {}}, slots, writes = !request.is_read,
     bytes = core::shared_bytes{encode(request)}](size_t i) {
      return scope.at_leader({}, {bytes, slots[i]}, writes);
    },
    std::move(handlers));
}

void ask_each_owner(keyspace_host& host, const core::placed_keyspace& ks,
                    const core::cache_request& request, reply_to done) {
  ask_for_slots(host, ks, core::slot_of_each_owner(ks), request,
                std::move(done));
}

} // namespace

void flush_own_items(keyspace_host& host, const core::placed_keyspace& ks,
                     uint64_t at_ms, reply_to done) {
  // An invalidation is never forwarded, so any slot will do.
  ask_for_slots(host, ks, {0},
                {core::cache_request::kind::invalidate, {}, at_ms},
                std::move(done));
}

void flush_cache(keyspace_host& host, const core::placed_keyspace& ks,
                 uint64_t at_ms, reply_to done) {
  ask_each_owner(host, ks,
                 {core::cache_request::kind::flush, {}, at_ms, ks.placements},
                 std::move(done));
}

void count_cache(keyspace_host& host, const core::placed_keyspace& ks,
                 reply_to done) {
  core::cache_request request{core::cache_request::kind::count};
  request.is_read = true;
  ask_each_owner(host, ks, request, std::move(done));
}

void scan_cache(keyspace_host& host, const core::placed_keyspace& ks,
                cache_scan x) {
  std::optional<uint16_t> slot;
  uint64_t owner = UINT64_MAX;
  for (uint16_t i = 0; i < core::slot_count && owner != x.from.owner; ++i)
    if (auto m = ks.at(i)[0]; m >= x.from.owner && m < owner) {
      slot = i;
      owner = m;
    }
  if (!slot)
    return x.on_page({});
  auto from = owner == x.from.owner ? x.from : core::cache_cursor{owner};
  core::cache_request request{
    core::cache_request::kind::scan, x.prefix, 0, from.pack(), x.count, true};
  auto op
    = keyspace_scope{ks.id, {}}.at_leader({}, {encode(request), *slot}, false);
  host.ask(std::move(op), [&host, x = std::move(x)](const client_answer& a) {
    auto page = core::decode_key_page(a.reply.view());
    if (a.code != errc::none || !page)
      return x.on_error(host.error_reply(a.failure()));
    x.on_page(std::move(*page));
  });
}

} // namespace covey
