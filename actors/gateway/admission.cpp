#include "covey/actors/gateway/admission.hpp"

#include "covey/actors/node/ttl_clock.hpp"
#include "covey/core/base/request_hold.hpp"
#include "covey/core/cluster/ring/key_limits.hpp"
#include "covey/core/cluster/ring/keyspace_options.hpp"
#include "covey/core/leaderless/caspaxos/update_command.hpp"
#include "covey/core/leaderless/mergeable/merge_form.hpp"
#include "covey/core/leaderless/records/record.hpp"
#include "covey/core/linearizable/rows/database.hpp"
#include "covey/core/usage/quota_rules.hpp"
#include "covey/core/values/value_limits.hpp"
#include "covey/messages/client_rules.hpp"

#include <algorithm>
#include <utility>

namespace covey {

namespace {

/// Far larger than any context that a node issues.
constexpr size_t max_context_bytes = 64 << 10;
/// A QUORUM read of three replicas holds two records and the response.
constexpr uint64_t copies_per_read = 3;
/// A client with a smaller backlog is served even when the shared budget is
/// exhausted, so that slow readers cannot starve fast ones.
constexpr uint64_t guaranteed_backlog_bytes = 64 << 10;
/// Of each worker, and of each client. A reader has one for each partition.
constexpr uint64_t max_feed_waits = 32'768;
constexpr uint64_t max_feed_waits_per_client = 4096;

[[gnu::cold]] std::string size_and_limit(size_t bytes, size_t limit) {
  return std::to_string(bytes) + " bytes, the limit is "
         + std::to_string(limit);
}

/// Replicas merge without regard to the limits on writes, so a backup can hold
/// a larger record of this kind than any write could have made.
bool may_have_merged(std::string_view restored, const core::keyspace& ks) {
  auto record = core::decode_record(restored);
  return record && !record->siblings.empty()
         && (record->siblings.size() > 1
             || (ks.is_mergeable()
                 && core::kind_of(record->siblings.front().value)
                      != core::value_kind::string));
}

/// Encodes the commands of a transaction for a mergeable keyspace, where they
/// may have to be forwarded.
errc convert_to_batch(client_mutate& mutation, size_t max_bytes,
                      std::string& text) {
  auto transaction = std::exchange(mutation.transaction, nullptr);
  if (transaction->expected_version) {
    text
      = std::string{"WATCH needs a keyspace with the policy 'linearizable'; "}
        + core::conversion_advice;
    return errc::bad_message;
  }
  mutation.command = core::encode_batch(transaction->steps);
  mutation.is_batch = true;
  // `keyspace_client` adds one step of its own.
  if (transaction->steps.size() <= core::max_batch_commands + 1
      && mutation.command.size() <= max_bytes)
    return errc::none;
  text = "a transaction in a mergeable keyspace is limited to "
         + std::to_string(core::max_batch_commands) + " commands and "
         + std::to_string(max_bytes) + " bytes; split it";
  return errc::value_too_large;
}

errc check_scan_range(const scan_range& range, const core::keyspace& ks,
                      std::string& text) {
  if (!ks.is_linearizable()) {
    text = "range scans need a linearizable keyspace, but " + ks.name
           + " has the policy " + core::to_string(ks.policy)
           + "; create one with 'covey keyspace add NAME --policy linearizable "
             "--ordered'";
    return errc::bad_message;
  }
  // The bound that follows the longest key has one more byte.
  auto bytes = std::max(range.keys.first.size(), range.keys.end.size());
  auto limit = core::longest_stored_key(ks) + 1;
  if (bytes <= limit)
    return errc::none;
  text = "a bound of the range has " + size_and_limit(bytes, limit);
  return errc::key_too_large;
}

/// Empty if the keyspace can answer the feed request.
std::string feed_refusal(core::feed_request::kind what,
                         const core::keyspace& ks) {
  if (what > core::feed_request::kind::locate)
    return "the kind of the feed query is unknown; upgrade the node";
  if (ks.feed.is_on())
    return {};
  return "keyspace " + ks.name + " has no change feed; "
         + (ks.is_linearizable()
              ? "turn it on with 'covey keyspace alter " + ks.name
                  + " --feed new'"
              : std::string{"use a keyspace with the policy linearizable: "}
                  + core::conversion_advice);
}

std::string mark_refusal(const core::mark_request& x,
                         const core::keyspace& ks) {
  constexpr size_t max_mark_bytes = 256;
  if (!ks.is_linearizable())
    return "only the partitions of a linearizable keyspace have marks";
  auto bytes = std::max(x.expected.size(), x.next.size());
  return bytes > max_mark_bytes
           ? "the mark has " + size_and_limit(bytes, max_mark_bytes)
           : "";
}

/// The keyspace must have this as its option `standby`.
uint32_t standby_token_of(const client_op& op, const core::keyspace& ks) {
  if (const auto* mark = op.find<client_mark>())
    return mark->request->writes ? mark->request->token : ks.standby;
  if (const auto* scan = op.find<client_scan>())
    return scan->standby;
  const auto* restore = op.find<client_restore>();
  return restore != nullptr ? restore->standby : 0;
}

/// Whether a request to a leaderless keyspace may add data.
bool adds_data(const client_op& op, const core::procedure_table& procedures) {
  const auto* mutation = op.find<client_mutate>();
  if (mutation == nullptr)
    return op.is<client_restore>()
           || (op.is<client_put>() && !op.as<client_put>().tombstone);
  if (mutation->is_batch)
    return core::effect_of(procedures, core::merge_form::batch, op.payload())
           == core::edit_effect::adds;
  if (!mutation->transaction)
    return core::call_may_grow(procedures, op.payload());
  const auto& steps = mutation->transaction->steps;
  return std::any_of(steps.begin(), steps.end(), [&](const auto& step) {
    return !step.empty() && core::may_grow(procedures, step.front());
  });
}

/// Such a write replaces or deletes all functions, as FUNCTION FLUSH does.
bool names_private_key(const client_op& op) {
  const auto* transact = op.find<client_transact>();
  if (transact == nullptr)
    return op.key.view() == core::private_key;
  const auto& steps = transact->body.steps;
  return std::any_of(steps.begin(), steps.end(), [](const core::key_step& x) {
    return x.key == core::private_key;
  });
}

/// An application that uses up its rate must not stop its backups or the
/// readers of its change feed.
bool is_exempt_from_rate(const client_op& op) {
  const auto* page = op.find<page_read>();
  return page != nullptr
         && (page->records || page->snapshot != 0 || op.is<client_feed_read>()
             || op.is<client_mark>());
}

} // namespace

admission::admission(gateway_config config, node_context_ptr node)
  : config_(std::move(config)), node_(std::move(node)), quotas_(node_),
    load_(config_.max_requests), random_(config_.seed) {
  node_->worker.latency = latency_publisher{config_.least_copied_per_s};
}

errc admission::check_sizes(const client_op& op, const core::keyspace& ks,
                            std::string& text) const {
  auto needs_leader = op.is<client_transact>() || op.is<partition_operation>();
  auto is_for_cache_owner = ks.is_cache() && op.is<partition_operation>();
  if (needs_leader && !ks.is_linearizable() && !is_for_cache_owner) {
    text = "transactions need a keyspace with the policy linearizable, but "
           + ks.name + " has the policy " + core::to_string(ks.policy) + "; "
           + core::conversion_advice;
    return errc::bad_message;
  }
  // The leader checks each key and value, and splits a hash or set into rows.
  if (needs_leader || (ks.is_linearizable() && !op.is<client_read>())) {
    auto limit = core::with_room_for_value(config_.max_transaction_bytes,
                                           config_.max_value_bytes);
    if (op.size() <= limit)
      return needs_leader || !op.key.empty() ? errc::none : errc::empty_key;
    text = "the request was not applied because it is too large: "
           + size_and_limit(op.size(), limit);
    return errc::value_too_large;
  }
  if (!op.is<page_read>() && op.key.empty())
    return errc::empty_key;
  // A node with a higher limit may have stored the key, so reads and deletes go
  // to the data.
  auto key_bytes = core::longest_stored_key(ks);
  if (auto limit = core::key_limit(config_.max_key_bytes, ks);
      op.key.size() > limit
      && (op.key.size() > key_bytes || adds_data(op, *node_->procedures))) {
    text = size_and_limit(op.key.size(), limit);
    return errc::key_too_large;
  }
  auto payload_bytes = op.payload().size();
  if (op.is<page_read>() && payload_bytes > key_bytes) {
    text = "the scan prefix has " + size_and_limit(payload_bytes, key_bytes);
    return errc::key_too_large;
  }
  constexpr size_t max_span_bytes = 256 << 10;
  if (const auto* scan = op.find<client_scan>();
      scan != nullptr && scan->element_spans.size() > max_span_bytes) {
    text = "the spans of elements have "
           + size_and_limit(scan->element_spans.size(), max_span_bytes);
    return errc::value_too_large;
  }
  // A restored record includes siblings, and a command may carry two values.
  auto limit = core::whole_value_limit(config_.max_value_bytes);
  // A mergeable set or hash may be as large as a record; the shard checks it.
  if (op.is<client_restore>()
      || (ks.is_mergeable() && op.is<client_put>()
          && core::kind_of(op.payload()) != core::value_kind::string))
    limit += config_.max_record_bytes + max_context_bytes;
  else if (op.is<client_mutate>())
    limit += limit + max_context_bytes;
  if (payload_bytes > limit && op.is<client_restore>()
      && may_have_merged(op.payload(), ks)
      && !is_planted(config_.planted, planted_bug::limit_restores))
    limit = std::max<size_t>(limit, config_.max_bytes);
  if (payload_bytes > limit) {
    text = size_and_limit(payload_bytes, limit)
           + (config_.max_value_bytes > core::highest_whole_value_bytes
                ? " unless the keyspace is linearizable"
                : " (limits.value-bytes)");
    return errc::value_too_large;
  }
  if (op.context().size() > max_context_bytes) {
    text = "the context is too long; pass the context from a get unchanged";
    return errc::bad_context;
  }
  return errc::none;
}

errc admission::authorize(const client_op& op, const std::string& keyspace,
                          const caf::strong_actor_ptr& sender,
                          std::string& text) const {
  const auto& callers = node_->cluster.callers;
  if (!callers.restricts())
    return errc::none;
  const auto* transact = op.find<client_transact>();
  const auto* mark = op.find<client_mark>();
  auto writes = mark != nullptr
                  ? mark->request->writes
                  : op.is<client_write>()
                      && (transact == nullptr || transact->body.writes());
  auto by = callers.find(sender);
  using right = core::keyspace_right;
  text = refusal(*by,
                 !writes                 ? right::read
                 : names_private_key(op) ? right::admin
                                         : right::write,
                 keyspace);
  if (text.empty())
    return errc::none;
  record_audit(*node_, {audit_entry::kind::refusal, "native", by->who.name(),
                        by->address, text});
  return errc::permission_denied;
}

errc admission::validate(client_op& op, const core::placed_keyspace& ks,
                         uint64_t now_us, std::string& text) {
  op.keyspace = ks.id;
  if (auto code = check_sizes(op, ks, text); code != errc::none)
    return code;
  if (auto token = standby_token_of(op, ks); token != ks.standby) {
    text = core::standby_refusal(ks, token);
    return token == 0 ? errc::unavailable : errc::read_only;
  }
  if (const auto* feed = op.find<client_feed_read>())
    if (text = feed_refusal(feed->what, ks); !text.empty())
      return errc::bad_message;
  if (const auto* mark = op.find<client_mark>())
    if (text = mark_refusal(*mark->request, ks); !text.empty())
      return errc::bad_message;
  // Other keyspaces ignore the snapshot fields of a scan.
  if (op.is<client_pin>() && !ks.is_linearizable())
    op.body = client_scan{op.as<page_read>()};
  if (const auto* scan = op.find<client_scan>(); scan != nullptr && scan->range)
    if (auto code = check_scan_range(*scan->range, ks, text);
        code != errc::none)
      return code;
  if (auto* mutation = op.find<client_mutate>();
      mutation != nullptr && mutation->transaction && ks.is_mergeable())
    if (auto code
        = convert_to_batch(*mutation, config_.max_transaction_bytes, text);
        code != errc::none)
      return code;
  if (op.level.level > core::consistency_level::number
      || (op.level.level == core::consistency_level::number
          && op.level.count == 0)) {
    text = "use a named consistency level or a replica count of at least 1";
    return errc::unknown_level;
  }
  auto* write = op.find<client_write>();
  if (write != nullptr && write->quorum > core::quorum_kind::strict) {
    text = "the write quorum must be sloppy or strict";
    return errc::unknown_level;
  }
  const auto* transact = op.find<client_transact>();
  if (ks.read_only && write != nullptr
      && (transact == nullptr || transact->body.writes())) {
    text = "keyspace " + ks.name + " is read-only";
    return errc::read_only;
  }
  op.is_held = op.is_held && ks.is_linearizable();
  if (op.is_held && config_.default_timeout_us < core::request_hold_us)
    op.deadline_us = now_us + core::request_hold_us;
  op.deadline_us = effective_deadline(op.deadline_us, now_us);
  if (op.deadline_us < now_us
      || (write != nullptr && write->begin_by_us != 0
          && write->begin_by_us < now_us
          // A cache turns a late write into a removal.
          && !ks.is_cache()))
    return errc::deadline_expired;
  if (closed_)
    return errc::shutting_down;
  if (auto* value = op.find<value_write>()) {
    // A tombstone must last until it is purged.
    if (op.is<client_put>() && op.as<client_put>().tombstone)
      value->expires_at_ms = 0;
    // The leader of a partition applies the default that its log has.
    else if (value->expires_at_ms == 0 && ks.default_ttl_s != 0
             && !ks.is_linearizable())
      value->expires_at_ms
        = ttl_start_us(*node_) / 1000 + ks.default_ttl_s * 1000;
  }
  // A leader stores the result for each ID, and its batches need none.
  auto is_batched = op.is<partition_operation>() && ks.is_linearizable();
  if (write != nullptr && !write->request && !is_batched) {
    write->request = {random_(), random_()};
    // The client does not know this ID, so it cannot retry under it.
    if (write->begin_by_us == 0)
      write->begin_by_us = op.deadline_us;
  }
  return errc::none;
}

errc admission::apply_quotas(const client_op& op,
                             const core::placed_keyspace& ks, bool is_from_port,
                             std::string& text) {
  if (!is_from_port && !is_exempt_from_rate(op) && !quotas_.admit(ks, false)) {
    text = over_rate_text(ks);
    return errc::throttled;
  }
  // A partition's leader knows better what a request stores.
  auto* rejections
    = ks.is_linearizable() ? nullptr : quotas_.size_rejections(ks);
  if (rejections == nullptr || !adds_data(op, *node_->procedures))
    return errc::none;
  ++*rejections;
  text = core::over_quota_text;
  return errc::over_quota;
}

uint64_t admission::effective_deadline(uint64_t deadline_us,
                                       uint64_t now_us) const {
  if (deadline_us == 0)
    deadline_us = now_us + config_.default_timeout_us;
  return std::min(deadline_us, now_us + config_.max_timeout_us);
}

change_terms admission::terms_for_change(uint64_t deadline_us) const {
  return {effective_deadline(deadline_us, node_->wall_us()), closed_};
}

errc admission::check_limits(const client_op& op, const client_session* session,
                             std::string& text) const {
  const auto* limit = exceeded_limit(op, session);
  if (limit == nullptr)
    return errc::none;
  text = limit;
  return errc::overloaded;
}

const char* admission::exceeded_limit(const client_op& op,
                                      const client_session* session) const {
  if (op.waits_for_feed())
    return waits_ >= max_feed_waits
               || (session != nullptr
                   && (session->feed_waits >= max_feed_waits_per_client
                       || !session->window.admits(session->output.size() + 1)))
             ? "too many requests wait for a change feed; read it without "
               "waiting, or use another node"
             : nullptr;
  if (requests_ >= load_.limit() && load_.limit() < config_.max_requests)
    return "the node is too busy to meet the request's deadline; reduce the "
           "load or add nodes";
  if (requests_ >= config_.max_requests)
    return "the node has too many requests in flight; retry later, or raise "
           "limits.inflight-requests";
  if (bytes_ + bytes_elsewhere_ > config_.max_bytes)
    return "the node has too much request data in flight; retry later, or "
           "raise limits.inflight-mb";
  if (session != nullptr && session->in_flight >= config_.client_credit)
    return "this client has too many requests in flight; send fewer at a time, "
           "or raise limits.client-inflight-requests";
  // Applies to writes too, because even small responses add up.
  if (session != nullptr
      && !session->window.admits(session->output.size() + 1)) {
    ++node_->worker.counters.client_answers_refused;
    return "this client has too many unread responses; read them faster, or "
           "raise limits.client-answer-mb";
  }
  return op.is<client_write>() ? nullptr
                               : exceeded_read_limit(op.page_bytes(), session);
}

const char*
admission::exceeded_read_limit(uint64_t page_bytes,
                               const client_session* session) const {
  auto& worker = node_->worker;
  auto expected
    = copies_per_read * reads_.expected(average_response_, page_bytes);
  if (reads_.any() && expected > worker.answers->limit()) {
    ++worker.counters.answers_refused;
    return "the node's reads in flight would need too much memory; retry "
           "later, or raise limits.answers-mb";
  }
  if (session == nullptr)
    return nullptr;
  expected = session->output.size()
             + session->reads.expected(average_response_, page_bytes);
  if (session->reads.any() && !session->window.fits(expected)) {
    ++worker.counters.client_answers_refused;
    return "this client's reads in flight would return too much data; send "
           "fewer at a time, or raise limits.client-answer-mb";
  }
  if (session->window.under_way() > guaranteed_backlog_bytes
      && !worker.answers_under_way->admits(expected)) {
    ++worker.counters.client_answers_refused;
    return "the node's clients have too many unread responses in total; retry "
           "later, or raise limits.answers-mb";
  }
  return nullptr;
}

request_reservation admission::reserve(const client_op& op,
                                       client_session* session,
                                       uint64_t now_us) {
  request_reservation held{op.verb(),           op.is<partition_operation>(),
                           op.waits_for_feed(), op.page_bytes(),
                           op.size(),           now_us,
                           op.deadline_us};
  if (op.is_held)
    held.stall_allowance_us
      = op.deadline_us
        - std::min(op.deadline_us, now_us + config_.default_timeout_us);
  if (held.is_wait) {
    ++waits_;
    if (session != nullptr)
      ++session->feed_waits;
    return held;
  }
  ++requests_;
  bytes_ += held.bytes;
  if (session != nullptr) {
    ++session->in_flight;
    ++session->requests[static_cast<size_t>(held.verb)];
  }
  if (held.verb != client_verb::put) {
    reads_.opened(held.page_bytes);
    if (session != nullptr)
      session->reads.opened(held.page_bytes);
  }
  return held;
}

void admission::release(const request_reservation& held,
                        const client_answer& response, client_session* session,
                        uint64_t now_us) {
  if (held.is_wait) {
    --waits_;
    if (session != nullptr)
      --session->feed_waits;
    return;
  }
  --requests_;
  bytes_ -= held.bytes;
  if (session != nullptr)
    --session->in_flight;
  if (held.verb != client_verb::put) {
    reads_.closed(held.page_bytes);
    if (session != nullptr)
      session->reads.closed(held.page_bytes);
  }
  auto ok = response.code == errc::none;
  if (ok && held.verb == client_verb::get)
    average_response_.observed(response.charge.bytes());
  auto late = response.code == errc::timed_out
              || response.code == errc::deadline_expired;
  // Other failures return early, so their latency does not reflect the load.
  if ((ok || late) && now_us >= held.admitted_us)
    load_.answered(
      now_us - held.admitted_us,
      held.deadline_us - held.stall_allowance_us - held.admitted_us, ok);
}

void admission::share_load() {
  auto& worker = node_->worker;
  worker.counters.inflight.store(requests_, std::memory_order_relaxed);
  worker.counters.inflight_bytes.store(bytes_, std::memory_order_relaxed);
  bytes_elsewhere_ = worker.total(&node_counters::inflight_bytes) - bytes_;
}

void admission::tick() {
  share_load();
  auto now_us = node_->wall_us();
  auto& worker = node_->worker;
  load_.set_most(config_.max_requests);
  load_.tick(now_us);
  worker.counters.load_limit = load_.limit();
  worker.latency.tick(now_us, worker.counters, node_->cluster.moves);
}

} // namespace covey
