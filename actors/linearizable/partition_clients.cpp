#include "covey/actors/linearizable/partition_clients.hpp"

#include "covey/actors/node/operation_slot.hpp"
#include "covey/actors/node/ttl_clock.hpp"
#include "covey/core/linearizable/transactions/transaction_driver.hpp"

namespace covey {

namespace {

/// Leaves time for the error to reach a client before its deadline.
constexpr uint64_t founding_margin_us = 200'000;
/// Also bounds the delay of a reader whose notice was lost with the leader.
constexpr uint64_t max_feed_wait_ms = 1000;

uint64_t bytes_of_answer(const client_answer& x) {
  auto result = x.reply.size();
  for (const auto& value : x.values)
    result += value.size();
  for (const auto& entry : x.entries)
    result += entry.key.size() + entry.record.size()
              + (entry.values.empty() ? 0 : entry.values.front().size());
  return result;
}

bool is_whole_operation(const client_op& op) {
  const auto* x = op.find<partition_operation>();
  return x != nullptr && x->is_whole;
}

/// Lets the leader check that `op` was routed by the current ranges.
void name_slots(const client_op& op, const core::keyspace& ks,
                key_spread spread, core::batch_item& item) {
  if (spread == key_spread::together && !ks.layout.is_ordered
      && !is_whole_operation(op)) {
    item.slot = static_cast<uint16_t>(slot_of(op, ks));
    return;
  }
  auto slots = range_for(op, ks).slots;
  item.slot = static_cast<uint16_t>(slots.first);
  item.end_slot = static_cast<uint16_t>(slots.end);
}

} // namespace

void partition_clients::respond(const open_request& to, client_answer&& x) {
  x.id = to.id;
  x.verb = to.verb;
  x.needed = to.needed;
  x.answered = x.code == errc::none ? to.needed : 0;
  if (to.verb != client_verb::put)
    x.charge = {node_->worker.answers, bytes_of_answer(x)};
  responses.add(to.from, std::move(x));
}

void partition_clients::refuse(const open_request& to, errc code,
                               const char* text, bool maybe_written) {
  respond(to, error_response(code, text, maybe_written));
}

void partition_clients::route(const client_asker_actor& from, client_op&& op,
                              const core::cluster_view& view, uint64_t now_ms,
                              uint64_t give_up_us) {
  open_request request{from, op.id, op.verb()};
  const auto* ks = view.find_keyspace(op.keyspace);
  const auto* write = op.find<client_write>();
  auto now_us = node_->wall_us();
  if (ks == nullptr || ks->removed || !ks->is_linearizable())
    return refuse(request, errc::behind, "the keyspace has been removed");
  if (give_up_us != 0 && give_up_us <= now_us)
    return refuse(
      request, errc::unavailable,
      "the split or merge of the partition has not ended before the "
      "deadline; retry, and see 'covey status' if this continues");
  if (write != nullptr && write->repeated
      && write->asked_us != 0
      // Emptying the keyspace has deleted the request IDs, too.
      && (write->asked_us + max_retry_age_us_ < now_us
          || write->asked_us < ks->emptied_us))
    return refuse(request, errc::timed_out,
                  "the first attempt is too old to retry safely, and may have "
                  "been applied; read the key",
                  true);
  if ((ks->instance == 0 || ks->is_closing())
      && op.deadline_us > now_us + founding_margin_us)
    return waiting_.push_back({from, std::move(op)});
  if (ks->is_closing())
    return refuse(request, errc::unavailable,
                  "the keyspace is being emptied or removed, which needs a "
                  "majority of each partition's replicas; start them, or run "
                  "'covey keyspace cancel'");
  if (ks->instance == 0)
    return refuse(request, errc::unavailable,
                  "the keyspace has not been created yet, which needs a "
                  "majority of the members; start them");
  auto partition = partition_of(op, *ks);
  if (auto worker = core::worker_of(partition, node_->worker.count());
      worker != node_->worker.index) {
    // Two hosts with different views would pass the operation back and forth.
    if (node_->cluster.newest_view != &view)
      return waiting_.push_back({from, std::move(op)});
    return misdirected[worker].add(from, std::move(op));
  }
  submit(std::move(request), std::move(op), *ks, partition, now_ms, give_up_us);
}

void partition_clients::begin_transaction(open_request request, client_op&& op,
                                          uint64_t deadline_ms) {
  auto x = to_spanning_request(op, request.form);
  x.deadline_ms = deadline_ms;
  auto ticket = ++last_ticket_;
  open_[ticket] = std::move(request);
  core::run_across_partitions(
    steps_, std::move(x), [this, ticket](core::transaction_outcome outcome) {
      client_answer answer;
      if (auto* result = std::get_if<core::operation_result>(&outcome)) {
        answer
          = to_answer({ticket,
                       core::routed_completion::kind::done,
                       false,
                       {result->status, result->version,
                        std::move(result->bytes), std::move(result->events)}},
                      open_.at(ticket).form);
      } else {
        answer = to_answer(std::get<core::step_failure>(outcome));
      }
      finish(ticket, std::move(answer));
    });
}

void partition_clients::submit(open_request request, client_op&& op,
                               const core::keyspace& ks,
                               const core::partition_id& partition,
                               uint64_t now_ms, uint64_t give_up_us) {
  request.needed = ks.replication.replicas() / 2 + 1;
  auto deadline_ms
    = now_ms
      + (op.deadline_us - std::min(op.deadline_us, node_->wall_us())) / 1000;
  auto spread = ks.layout.may_split ? spread_of(op, ks) : key_spread::together;
  // The Redis port counts the commands of its operations.
  if (give_up_us == 0 && request.verb != client_verb::scan
      && !op.is<partition_operation>())
    ++(op.is<client_write>()
           && (!op.is<client_transact>()
               || op.as<client_transact>().body.writes())
         ? node_->worker.counters.puts
         : node_->worker.counters.gets);
  if (spread == key_spread::several_partitions)
    return begin_transaction(std::move(request), std::move(op), deadline_ms);
  if (is_whole_operation(op)) {
    auto slots = range_for(op, ks).slots;
    request.end_slot = slots.end;
    if (slots.first != op.as<partition_operation>().slot) {
      client_answer merged;
      merged.next_slot = no_such_range;
      return respond(request, std::move(merged));
    }
  }
  if (ks.layout.may_split)
    request.routed
      = std::make_unique<routed_op>(routed_op{op, partition, give_up_us});
  // A restore drops what has expired; other writes start a time to live.
  auto date_us
    = op.is<client_restore>() ? node_->expired_us() : ttl_start_us(*node_);
  auto translated = translate(op, ks, date_us / 1000, *node_->procedures);
  if (auto* error = std::get_if<client_answer>(&translated))
    return respond(request, std::move(*error));
  auto& x = std::get<translated_op>(translated);
  request.form = x.form;
  if (request.routed)
    name_slots(request.routed->op, ks, spread, x.request.item);
  x.request.ticket = ++last_ticket_;
  x.request.deadline_ms = deadline_ms;
  if (op.waits_for_feed()) {
    request.awaited = partition;
    feed_waits_.add(
      partition, last_ticket_,
      now_ms
        + std::min(max_feed_wait_ms, (x.request.deadline_ms - now_ms) / 2));
  }
  open_[last_ticket_] = std::move(request);
  submit_(partition, std::move(x.request));
}

void partition_clients::retry_waiting(const core::cluster_view& view,
                                      uint64_t now_ms) {
  for (auto& x : std::exchange(waiting_, {}))
    route(x.from, std::move(x.op), view, now_ms, x.give_up_us);
}

void partition_clients::finish(uint64_t ticket, client_answer&& x) {
  respond(open_.at(ticket), std::move(x));
  open_.erase(ticket);
}

void partition_clients::finish_wait(uint64_t ticket,
                                    const core::feed_page& page) {
  client_answer x;
  x.reply = core::encode(page);
  finish(ticket, std::move(x));
}

void partition_clients::complete(core::routed_completion x,
                                 const core::cluster_view& view,
                                 uint64_t now_ms) {
  auto ticket = x.ticket;
  auto& request = open_.at(ticket);
  if (request.routed
      && x.result.status == core::operation_status::wrong_range) {
    auto refused = std::move(request);
    open_.erase(ticket);
    if (refused.awaited)
      feed_waits_.begin(*refused.awaited, ticket, nullptr);
    auto& [op, partition, give_up_us] = *refused.routed;
    auto left_us = op.deadline_us - std::min(op.deadline_us, node_->wall_us());
    if (give_up_us == 0)
      give_up_us = op.deadline_us - std::min(founding_margin_us, left_us / 4);
    const auto* ks = view.find_keyspace(op.keyspace);
    if (ks != nullptr && partition_of(op, *ks).index != partition.index)
      return route(refused.from, std::move(op), view, now_ms, give_up_us);
    return waiting_.push_back({refused.from, std::move(op), give_up_us});
  }
  auto answer = to_answer(std::move(x), request.form);
  if (request.end_slot != 0)
    answer.next_slot = request.end_slot;
  if (request.awaited) {
    auto page = core::decode_feed_page(answer.reply.view());
    if (feed_waits_.begin(*request.awaited, ticket, page ? &*page : nullptr))
      return;
    if (page)
      return finish_wait(ticket, *page);
  }
  finish(ticket, std::move(answer));
}

void partition_clients::wake_feed_waits(const core::partition_id& partition) {
  for (const auto& [ticket, page] : feed_waits_.wake(partition))
    finish_wait(ticket, page);
}

void partition_clients::expire_feed_waits(uint64_t now_ms) {
  for (const auto& [ticket, page] : feed_waits_.expire(now_ms))
    finish_wait(ticket, page);
}

} // namespace covey
