#include "covey/actors/linearizable/partition_clients.hpp"

#include "covey/actors/node/operation_slot.hpp"
#include "covey/core/cluster/changes/split_change.hpp"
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

/// A reader learns of a split from the feed, perhaps before this node does. Its
/// request would then reach another partition, and get `cursor_lost`.
bool reads_unknown_partition(const client_op& op, const core::keyspace& ks) {
  const auto* feed = op.find<client_feed_read>();
  if (feed == nullptr || !has_own_slot(op))
    return false;
  auto is_from_before_emptying
    = feed->after.era > core::position_after_split.era
      && feed->after.era < ks.instance;
  return !is_from_before_emptying
         && core::is_future_label(ks, op.as<page_read>().slot);
}

uint64_t time_to_give_up_us(const client_op& op, uint64_t now_us) {
  auto left_us = op.deadline_us - std::min(op.deadline_us, now_us);
  return op.deadline_us - std::min(founding_margin_us, left_us / 4);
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

partition_clients::open_request& partition_clients::request_of(uint64_t id) {
  auto* result = open_.find(ticket::unpack(id));
  COVEY_CHECK(result != nullptr);
  return *result;
}

void partition_clients::address(const open_request& to,
                                client_answer& x) const {
  x.id = to.id;
  x.verb = to.verb;
  x.needed = to.needed;
  x.answered = x.code == errc::none ? to.needed : 0;
  if (to.verb != client_verb::put)
    x.charge = {node_->worker.answers, bytes_of_answer(x)};
}

void partition_clients::refuse(const client_asker_actor& from,
                               const client_op& op, errc code, const char* text,
                               bool maybe_written) {
  auto answer = error_response(code, text, maybe_written);
  address({from, op.id, op.verb()}, answer);
  responses.add(from, std::move(answer));
}

void partition_clients::route(const client_asker_actor& from, client_op&& op,
                              const core::cluster_view& view, uint64_t now_ms,
                              uint64_t give_up_us) {
  const auto* ks = view.find_keyspace(op.keyspace);
  const auto* write = op.find<client_write>();
  auto now_us = node_->wall_us();
  if (ks == nullptr || ks->removed || !ks->is_linearizable())
    return refuse(from, op, errc::behind, "the keyspace has been removed");
  if (give_up_us != 0 && give_up_us <= now_us)
    return refuse(
      from, op, errc::unavailable,
      "the split or merge of the partition has not ended before the "
      "deadline; retry, and see 'covey status' if this continues");
  if (write != nullptr && write->repeated
      && write->asked_us != 0
      // Emptying the keyspace has deleted the request IDs, too.
      && (write->asked_us + max_retry_age_us_ < now_us
          || write->asked_us < ks->emptied_us))
    return refuse(from, op, errc::timed_out,
                  "the first attempt is too old to retry safely, and may have "
                  "been applied; read the key",
                  true);
  if ((ks->instance == 0 || ks->is_closing())
      && op.deadline_us > now_us + founding_margin_us)
    return waiting_.push_back({from, std::move(op)});
  if (ks->is_closing())
    return refuse(from, op, errc::unavailable,
                  "the keyspace is being emptied or removed, which needs a "
                  "majority of each partition's replicas; start them, or run "
                  "'covey keyspace cancel'");
  if (ks->instance == 0)
    return refuse(from, op, errc::unavailable,
                  "the keyspace has not been created yet, which needs a "
                  "majority of the members; start them");
  if (reads_unknown_partition(op, *ks)) {
    give_up_us = give_up_us != 0 ? give_up_us : time_to_give_up_us(op, now_us);
    return waiting_.push_back({from, std::move(op), give_up_us});
  }
  auto partition = partition_of(op, *ks);
  if (auto worker = core::worker_of(partition, node_->worker.count());
      worker != node_->worker.index) {
    // Two hosts with different views would pass the operation back and forth.
    if (node_->cluster.newest_view != &view)
      return waiting_.push_back({from, std::move(op)});
    return misdirected[worker].add(from, std::move(op));
  }
  ticket slot;
  auto* request = open_.add(slot);
  COVEY_CHECK(request != nullptr);
  request->from = from;
  request->id = op.id;
  request->verb = op.verb();
  request->needed = ks->replication.replicas() / 2 + 1;
  auto left_us = op.deadline_us - std::min(op.deadline_us, now_us);
  submit(slot.pack(), *request, std::move(op), *ks,
         {partition, now_ms, now_ms + left_us / 1000, give_up_us});
}

void partition_clients::begin_transaction(uint64_t id, client_op&& op,
                                          uint64_t deadline_ms) {
  auto x = to_spanning_request(op, request_of(id).form);
  x.deadline_ms = deadline_ms;
  auto context = std::make_shared<step_sender::transaction_context>();
  context->is_held = op.is_held;
  auto respond = [this, id, context](core::transaction_outcome outcome) {
    client_answer answer;
    if (auto* result = std::get_if<core::operation_result>(&outcome)) {
      core::routed_completion done{id,
                                   core::routed_completion::kind::done,
                                   false,
                                   {result->status, result->version,
                                    std::move(result->bytes),
                                    std::move(result->events)}};
      read_completion(done, request_of(id).form, answer);
    } else {
      answer = to_answer(std::get<core::step_failure>(outcome));
    }
    answer.execution.set_usual(context->execution_ns);
    finish(id, std::move(answer));
  };
  steps_.run_in(context, [&] {
    core::run_across_partitions(steps_, std::move(x), std::move(respond));
  });
}

void partition_clients::submit(uint64_t id, open_request& request,
                               client_op&& op, const core::keyspace& ks,
                               const destination& to) {
  if (const auto* check = op.find<leader_check>()) {
    request.leadership = check->leadership;
    return partitions_.check_leader(
      {id, to.partition, check->leadership, to.deadline_ms});
  }
  auto spread = ks.layout.may_split ? spread_of(op, ks) : key_spread::together;
  // The Redis port counts the commands of its operations.
  if (to.give_up_us == 0 && request.verb != client_verb::scan
      && !op.is<partition_operation>())
    ++(op.is<client_write>()
           && (!op.is<client_transact>()
               || op.as<client_transact>().body.writes())
         ? node_->worker.counters.puts
         : node_->worker.counters.gets);
  if (spread == key_spread::several_partitions)
    return begin_transaction(id, std::move(op), to.deadline_ms);
  if (is_whole_operation(op)) {
    auto slots = range_for(op, ks).slots;
    request.end_slot = slots.end;
    if (slots.first != op.as<partition_operation>().slot) {
      client_answer merged;
      merged.next_slot = no_such_range;
      return finish(id, std::move(merged));
    }
  }
  if (ks.layout.may_split)
    request.routed
      = std::make_unique<routed_op>(routed_op{op, to.partition, to.give_up_us});
  translated_op x;
  if (auto answer = translate(op, ks, *node_, x))
    return finish(id, std::move(*answer));
  request.form = x.form;
  if (request.routed)
    name_slots(request.routed->op, ks, spread, x.request.item);
  x.request.ticket = id;
  x.request.deadline_ms = to.deadline_ms;
  if (op.waits_for_feed()) {
    request.awaited = to.partition;
    feed_waits_.add(
      to.partition, id,
      to.now_ms + std::min(max_feed_wait_ms, (to.deadline_ms - to.now_ms) / 2));
  }
  partitions_.submit(to.partition, std::move(x.request));
}

void partition_clients::retry_waiting(const core::cluster_view& view,
                                      uint64_t now_ms) {
  for (auto& x : std::exchange(waiting_, {}))
    route(x.from, std::move(x.op), view, now_ms, x.give_up_us);
}

void partition_clients::finish(uint64_t id, client_answer&& x) {
  const auto& request = request_of(id);
  address(request, x);
  responses.add(request.from, std::move(x));
  open_.remove(ticket::unpack(id));
}

void partition_clients::finish_wait(uint64_t id, const core::feed_page& page) {
  client_answer x;
  x.reply = core::encode(page);
  finish(id, std::move(x));
}

void partition_clients::route_again(uint64_t id, const core::cluster_view& view,
                                    uint64_t now_ms) {
  auto refused = std::move(request_of(id));
  open_.remove(ticket::unpack(id));
  if (refused.awaited)
    feed_waits_.begin(*refused.awaited, id, nullptr);
  auto& [op, partition, give_up_us] = *refused.routed;
  if (give_up_us == 0)
    give_up_us = time_to_give_up_us(op, node_->wall_us());
  const auto* ks = view.find_keyspace(op.keyspace);
  if (ks != nullptr && partition_of(op, *ks).index != partition.index)
    return route(refused.from, std::move(op), view, now_ms, give_up_us);
  waiting_.push_back({refused.from, std::move(op), give_up_us});
}

void partition_clients::complete(core::routed_completion&& x,
                                 const core::cluster_view& view,
                                 uint64_t now_ms) {
  auto id = x.ticket;
  auto& request = request_of(id);
  if (request.routed && x.result.status == core::operation_status::wrong_range)
    return route_again(id, view, now_ms);
  if (request.routed
      && x.result.status == core::operation_status::leaves_partition) {
    auto& op = request.routed->op;
    auto calls = op.is<partition_operation>() ? op.payload() : "";
    auto left_us = op.deadline_us - std::min(op.deadline_us, node_->wall_us());
    if (op.may_span && core::is_command_list(calls))
      return begin_transaction(id, client_op{std::move(op)},
                               now_ms + left_us / 1000);
    if (core::has_mode(calls, core::command_mode::pipeline))
      request.form = result_form::first_call;
  }
  if (request.awaited) {
    auto page = x.result.status == core::operation_status::ok
                  ? core::decode_feed_page(x.result.bytes.view())
                  : std::nullopt;
    if (feed_waits_.begin(*request.awaited, id, page ? &*page : nullptr))
      return;
    if (page)
      return finish_wait(id, *page);
  }
  auto& answer = responses.emplace(request.from);
  if (request.leadership == 0)
    read_completion(x, request.form, answer);
  else if (x.what == core::routed_completion::kind::done)
    answer.version = request.leadership;
  else
    answer.code = errc::not_owner;
  answer.execution = std::move(x.times);
  if (request.end_slot != 0)
    answer.next_slot = request.end_slot;
  address(request, answer);
  open_.remove(ticket::unpack(id));
}

void partition_clients::wake_feed_waits(const core::partition_id& partition) {
  for (const auto& [id, page] : feed_waits_.wake(partition))
    finish_wait(id, page);
}

void partition_clients::expire_feed_waits(uint64_t now_ms) {
  for (const auto& [id, page] : feed_waits_.expire(now_ms))
    finish_wait(id, page);
}

} // namespace covey
