// What the gateway admits: validation, and the limits of the node and of each
// client.

#include "covey/actors/requests/gateway.hpp"

#include <algorithm>

namespace covey {

namespace {

/// A hundred years: longer ones are the same, and must not wrap around.
constexpr uint64_t max_ttl_ms = 100ull * 365 * 86'400 * 1000;
/// Of a context: far above what bounded clocks need.
constexpr size_t max_context_bytes = 64 << 10;
/// What a read holds while it is under way, in sizes of its answer: a record of
/// each home of a QUORUM of three, and the values for the client.
constexpr uint64_t copies_of_a_read = 3;
/// Greetings take less, as a rule.
constexpr uint64_t greeting_us = 1'000'000;
/// A client with less than this under way is served even if others have left no
/// room: those that take their answers are not to wait for those that do not.
constexpr uint64_t always_under_way = 64 << 10;

} // namespace

errc gateway_state::check(client_op& op, const std::string& keyspace,
                          std::string& text) {
  auto now_us = node->wall_us();
  const auto* ks = view->find_keyspace(keyspace);
  if (ks == nullptr || ks->removed) {
    text = "there is no keyspace " + keyspace.substr(0, 64);
    return errc::unknown_keyspace;
  }
  op.keyspace = core::keyspace_id(keyspace);
  if (op.verb() != client_verb::scan && op.key.empty())
    return errc::empty_key;
  if (op.key.size() > config.max_key_bytes) {
    text = std::to_string(op.key.size()) + " bytes, the limit is "
           + std::to_string(config.max_key_bytes);
    return errc::key_too_large;
  }
  if (op.verb() == client_verb::scan
      && op.payload().size() > config.max_key_bytes) {
    text = "no key begins with " + std::to_string(op.payload().size())
           + " bytes, the limit is " + std::to_string(config.max_key_bytes);
    return errc::key_too_large;
  }
  // One value may be as large as the others of its key together.
  auto max_bytes
    = config.max_value_bytes
      + (op.is<client_restore>()  ? config.max_record_bytes + max_context_bytes
         : op.is<client_mutate>() ? config.max_value_bytes + max_context_bytes
                                  : 0);
  if (op.payload().size() > max_bytes) {
    text = std::to_string(op.payload().size()) + " bytes, the limit is "
           + std::to_string(max_bytes);
    return errc::value_too_large;
  }
  const auto* put = op.find<client_put>();
  auto* write = op.find<client_write>();
  if (put != nullptr && put->context.size() > max_context_bytes) {
    text = "it is longer than any context of ours";
    return errc::bad_context;
  }
  if (op.level.level > core::consistency_level::number
      || (op.level.level == core::consistency_level::number
          && op.level.count == 0)) {
    text = "no such consistency level";
    return errc::unknown_level;
  }
  if (write != nullptr && write->quorum > core::quorum_kind::strict) {
    text = "a write is sloppy or strict";
    return errc::unknown_level;
  }
  if (op.deadline_us == 0)
    op.deadline_us = now_us + config.default_timeout_us;
  if (op.deadline_us < now_us
      || (write != nullptr && write->begin_by_us != 0
          && write->begin_by_us < now_us))
    return errc::deadline_expired;
  op.deadline_us = std::min(op.deadline_us, now_us + config.max_timeout_us);
  if (draining)
    return errc::shutting_down;
  if (auto* value = op.find<value_write>()) {
    // A delete lasts until it is purged.
    if (put != nullptr && put->tombstone)
      value->expires_at_ms = 0;
    else if (value->expires_at_ms == 0 && ks->default_ttl_s != 0)
      value->expires_at_ms = node->date_us() / 1000 + ks->default_ttl_s * 1000;
  }
  if (write != nullptr) {
    if (!write->request) {
      write->request = {random(), random()};
      // Nobody can repeat it.
      if (write->begin_by_us == 0)
        write->begin_by_us = op.deadline_us;
    }
  }
  return errc::none;
}

uint64_t gateway_state::own_deadline(uint64_t deadline_us) const {
  auto sender = caf::actor_cast<caf::actor_addr>(self->current_sender());
  if (deadline_us == 0 || session_numbers.count(sender) > 0)
    return deadline_us;
  return deadline_us - (node->date_us() - node->wall_us());
}

std::string gateway_state::crowded(const client_op& op,
                                   const session* from) const {
  if (table.size() >= load.limit() && load.limit() < config.max_requests)
    return "the node answers too slowly to answer this one in time, too";
  if (table.size() >= config.max_requests)
    return "the node has as many requests as it may: limits.inflight-requests";
  if (bytes_in_flight > config.max_bytes)
    return "the node has as many bytes of requests as it may: "
           "limits.inflight-mb";
  if (from != nullptr && from->in_flight >= config.client_credit)
    return "this client has as many requests in flight as it may: "
           "limits.client-inflight-requests";
  // So that what a client is told, too, has a bound.
  if (from != nullptr && !from->window.admits(from->out.size() + 1)) {
    ++node->worker.counters.client_answers_refused;
    return "this client has not taken its answers: limits.client-answer-mb";
  }
  return op.verb() == client_verb::put ? std::string{}
                                       : crowded_reads(op, from);
}

std::string gateway_state::crowded_reads(const client_op& op,
                                         const session* from) const {
  auto page_bytes = op.page_bytes();
  const auto& budget = *node->worker.answers;
  auto expected = copies_of_a_read * reads.expected(average, page_bytes);
  if (reads.any() && expected > budget.limit()) {
    ++node->worker.counters.answers_refused;
    return "the answers under way in the node would be more bytes than they "
           "may: limits.answers-mb";
  }
  if (from == nullptr)
    return {};
  expected = from->out.size() + from->reads.expected(average, page_bytes);
  if (from->reads.any() && !from->window.fits(expected)) {
    ++node->worker.counters.client_answers_refused;
    return "the answers under way to this client would be more bytes than they "
           "may: limits.client-answer-mb";
  }
  const auto& all = *node->worker.answers_under_way;
  if (from->window.under_way() > always_under_way && !all.admits(expected)) {
    ++node->worker.counters.client_answers_refused;
    return "the answers under way to all clients are as many bytes as they "
           "may: limits.answers-mb";
  }
  return {};
}

std::string gateway_state::other_data_centre(std::string& named) const {
  const auto& members = view->epoch().members;
  auto known = !named.empty() && named != node->me().data_centre
               && std::any_of(members.begin(), members.end(), [&](auto& m) {
                    return core::holds_slots(m) && m.data_centre == named;
                  });
  return known ? std::move(named) : std::string{};
}

void gateway_state::fill(wire::PutRequest& in, client_op& out) {
  auto& write = from_wire(in, out);
  out.local = other_data_centre(*in.mutable_local());
  auto by_us = in.asked_by_us();
  write.asked_us = own_deadline(by_us != 0 ? by_us : in.asked_us());
  // Older clients go by a clock that is behind by as long as their greeting
  // took.
  if (by_us == 0 && !in.repeated()
      && node->wall_us() < write.asked_us + greeting_us)
    write.asked_us = 0;
  write.begin_by_us = own_deadline(in.begin_by_us());
  if (auto* value = out.find<value_write>();
      value != nullptr && in.ttl_ms() > 0)
    value->expires_at_ms
      = node->date_us() / 1000 + std::min<uint64_t>(in.ttl_ms(), max_ttl_ms);
}

void gateway_state::fill(wire::GetRequest& in, client_op& out) {
  out.emplace<client_get>();
  out.local = other_data_centre(*in.mutable_local());
  out.key = std::move(*in.mutable_key());
  out.deadline_us = in.deadline_us();
  out.level.level
    = static_cast<core::consistency_level>(std::min(in.level(), 0xffu));
  out.level.count = in.level_count();
}

void gateway_state::fill(wire::ScanRequest& in, client_op& out) {
  auto& scan = out.emplace<client_scan>();
  out.local = other_data_centre(*in.mutable_local());
  out.key = std::move(*in.mutable_after_key());
  scan.slot = static_cast<uint16_t>(
    std::min<uint32_t>(in.slot(), core::slot_count - 1));
  if (in.end_slot() > scan.slot && in.end_slot() < core::slot_count)
    scan.last_slot = static_cast<uint16_t>(in.end_slot() - 1);
  scan.prefix = std::move(*in.mutable_prefix());
  scan.max_bytes = std::clamp(in.max_bytes(), 1u, config.max_page_bytes);
  out.level.level
    = static_cast<core::consistency_level>(std::min(in.level(), 0xffu));
  out.level.count = in.level_count();
  out.deadline_us = in.deadline_us();
  scan.records = in.records();
}

} // namespace covey
