#include "covey/actors/linearizable/client_translation.hpp"

#include "covey/actors/node/member_features.hpp"
#include "covey/actors/node/operation_slot.hpp"
#include "covey/actors/node/ttl_clock.hpp"
#include "covey/core/base/spare_batches.hpp"
#include "covey/core/leaderless/mergeable/visible_entries.hpp"
#include "covey/core/values/procedure_table.hpp"

namespace covey {

namespace {

using step_kind = core::key_step::kind;

/// In the records of a backup, dots are versions: this plus the era, and the
/// counter. DO NOT CHANGE: incremental backups compare records.
constexpr core::incarnation first_era_incarnation = uint64_t{0x72616674} << 32;

/// The leader adds the time to live to its own clock.
uint64_t ttl_of(const value_write& x, uint64_t date_ms) {
  return x.expires_at_ms == 0
           ? 0
           : std::max(x.expires_at_ms, date_ms + 1) - date_ms;
}

std::variant<core::operation, client_answer>
restore_operation(const client_op& op, uint64_t date_ms) {
  auto record = core::decode_record(op.payload());
  if (!record)
    return error_response(errc::bad_message, "the record is damaged");
  core::value_state merged;
  if (core::has_entries(*record)) {
    merged = core::visible_value(*record, {date_ms, 0});
    if (!merged.value)
      return client_answer{};
    record->siblings.assign(1, {record->siblings.front().id,
                                0,
                                merged.expires_at_ms,
                                {},
                                false,
                                *merged.value});
  }
  auto standby = op.as<client_restore>().standby;
  std::optional<core::restore_request> result;
  for (const auto& x : record->siblings) {
    // A standby has the expired keys of its point too.
    if (x.tombstone
        || (x.expires_at_ms != 0 && x.expires_at_ms <= date_ms && standby == 0))
      continue;
    if (result)
      return error_response(errc::too_many_siblings,
                            "a linearizable keyspace holds one value per "
                            "key; merge the key's siblings first");
    result = {op.key.str(), std::string{x.value}, x.expires_at_ms,
              op.as<client_restore>().is_part,
              core::row_key::numbered(core::row_key::numbered({}, x.id.inc),
                                      x.id.counter)};
  }
  // Without a live value, the restore succeeds and has nothing to do.
  if (!result && standby == 0)
    return client_answer{};
  auto deletes = !result;
  if (deletes)
    result.emplace().key = op.key.str();
  if (standby != 0)
    result->standby = {standby, deletes};
  return std::move(*result);
}

/// A slot keeps its keys in order, so the keys of one hash tag have an order.
bool has_order(const client_scan& x, const core::keyspace& ks) {
  auto prefix = x.prefix.view();
  auto open = prefix.find('{');
  auto close = prefix.find('}', open);
  return ks.layout.is_ordered
         || (ks.hash_tags && close != std::string_view::npos
             && close > open + 1);
}

std::variant<core::operation, client_answer>
page_operation(const client_op& op, const core::keyspace& ks) {
  const auto& scan = op.as<client_scan>();
  core::page_request page{
    scan.slot,         scan.last_slot, op.key.str(),
    scan.prefix.str(), scan.max_bytes, op.latest_only || scan.types_only,
    scan.snapshot,     scan.in_parts,  scan.element_cursor};
  if (scan.only_keys)
    page.only_keys = *scan.only_keys;
  if (!scan.element_spans.empty() && scan.element_cursor != 0) {
    page.only_keys.emplace();
    page.element_spans = scan.element_spans.str();
  }
  if (!scan.range && !ks.layout.is_ordered)
    return page;
  if (!scan.range && scan.slot != 0) {
    client_answer empty;
    empty.next_slot = scan.last_slot + 1U;
    return empty;
  }
  if (!has_order(scan, ks))
    return error_response(
      errc::bad_message,
      "keyspace " + ks.name + " is not ordered; "
        + (ks.hash_tags
             ? "give a prefix with a {tag}, whose keys have an order, or "
             : "")
        + "copy it with 'covey keyspace convert " + ks.name
        + " NEW --ordered'");
  core::range_request result{std::move(page), remaining_keys(op)};
  result.page.slot = core::slot_in(ks, scan.prefix.view());
  if (scan.range) {
    result.page.last_slot = core::slot_count - 1;
    result.is_reverse = scan.range->is_reverse;
    result.limit = scan.range->limit;
  }
  return result;
}

bool is_for_all_pins(const client_pin& x) {
  return x.snapshot != 0
         && x.snapshot_action
              >= static_cast<uint32_t>(core::snapshot_action::pin_all)
         && x.snapshot_action
              <= static_cast<uint32_t>(core::snapshot_action::keep_all);
}

std::variant<core::operation, client_answer>
pin_operation(const client_pin& scan, const core::keyspace& ks) {
  if (is_for_all_pins(scan))
    return error_response(
      errc::bad_message,
      "only a keyspace that allows splits has snapshots of all partitions; pin "
      "each partition, or run 'covey keyspace alter "
        + ks.name + " --splits manual'");
  if (scan.snapshot == 0
      || scan.snapshot_action
           > static_cast<uint32_t>(core::snapshot_action::release))
    return error_response(errc::bad_message,
                          "the snapshot or its action is invalid");
  return core::pin_request{
    scan.snapshot, static_cast<core::snapshot_action>(scan.snapshot_action)};
}

std::variant<core::operation, client_answer>
operation_of(client_op& op, const core::keyspace& ks, uint64_t date_ms,
             const core::procedure_table& procedures, result_form& form) {
  core::transaction steps;
  form = result_form::write;
  if (const auto* scan = op.find<client_scan>()) {
    form = scan->range     ? (scan->records ? result_form::range_of_records
                                            : result_form::range)
           : scan->records ? result_form::page_of_records
                           : result_form::page;
    return page_operation(op, ks);
  }
  if (const auto* feed = op.find<client_feed_read>()) {
    form = result_form::encoded;
    return core::feed_request{feed->what,         feed->after,
                              feed->snapshot,     op.key.str(),
                              feed->prefix.str(), feed->max_bytes};
  }
  if (const auto* pin = op.find<client_pin>()) {
    form = result_form::page;
    return pin_operation(*pin, ks);
  }
  if (const auto* mark = op.find<client_mark>()) {
    form = result_form::encoded;
    return *mark->request;
  }
  if (op.is<client_restore>())
    return restore_operation(op, date_ms);
  if (const auto* mutate = op.find<client_mutate>()) {
    form = result_form::command;
    auto line = core::decode_arguments(mutate->command.view());
    const auto* called = line ? procedures.find(line->front()) : nullptr;
    if (called == nullptr || !called->is_native)
      return error_response(errc::bad_message, "the command is malformed");
    return core::command_list{core::command_mode::atomic,
                              {},
                              {std::move(*line)},
                              0,
                              ttl_of(*mutate, date_ms)};
  }
  if (!op.context().empty())
    return error_response(errc::bad_context,
                          "a linearizable keyspace has versions instead of "
                          "contexts; get the key again");
  if (auto* transact = op.find<client_transact>()) {
    form = result_form::transaction;
    steps = std::move(transact->body);
  } else if (const auto* put = op.find<client_put>()) {
    add_to_batch(steps.steps,
                 {put->tombstone ? step_kind::remove : step_kind::put,
                  op.key.str(), put->value.str(), ttl_of(*put, date_ms),
                  put->has_absolute_expiry ? put->expires_at_ms : 0});
  } else {
    form = result_form::value;
    add_to_batch(steps.steps, {step_kind::get, op.key.str()});
  }
  return steps;
}

template <class Test>
bool has_key_that(const core::transaction& x, Test test) {
  auto is_elsewhere = [&test](const auto& item) {
    return test(item.key);
  };
  return std::any_of(x.conditions.begin(), x.conditions.end(), is_elsewhere)
         || std::any_of(x.steps.begin(), x.steps.end(), is_elsewhere);
}

/// The same rule as for Redis commands: only one slot is guaranteed to stay in
/// one partition, whatever their number.
bool crosses_slots(const client_op& op, const core::keyspace& ks) {
  // The leader refuses a load with the keys of another partition.
  if (op.as<client_transact>().body.is_bulk_load())
    return false;
  auto slot = core::slot_in(ks, op.key);
  return has_key_that(op.as<client_transact>().body, [&](std::string_view key) {
    return ks.layout.is_ordered
             ? core::group_of_key(key) != core::group_of_key(op.key)
             : core::slot_of(key, true) != slot;
  });
}

std::string record_of(const core::step_result& x) {
  core::record record;
  auto& value = record.siblings.emplace_back();
  value.id = {first_era_incarnation + x.version.era, x.version.counter};
  value.stamp = 1;
  value.expires_at_ms = x.expires_at_ms;
  value.value = *x.value;
  record.seen.advance(value.id);
  std::string bytes;
  core::encode(record, bytes);
  return bytes;
}

template <class Answer>
void add_value(core::step_result& x, Answer& out) {
  out.values.push_back(std::move(*x.value));
  if (x.expires_at_ms != 0)
    out.expires_at_ms.push_back(x.expires_at_ms);
}

bool read_page_answer(std::string_view bytes, bool records,
                      client_answer& out) {
  auto page = core::decode_page_result(bytes);
  if (!page)
    return false;
  out.next_slot = page->next_slot;
  out.next_after_key = std::move(page->next_after_key);
  out.next_element_cursor = page->next_element_cursor;
  out.counted_keys = page->counted_keys.value_or(0);
  for (auto& [key, state] : page->entries) {
    if (!state.value)
      return false;
    auto& entry = out.entries.emplace_back();
    entry.key = std::move(key);
    if (records)
      entry.record = record_of(state);
    else
      add_value(state, entry);
  }
  return true;
}

/// Returns false if the result is malformed.
bool decode_answer(const core::shared_result& x, result_form form,
                   client_answer& out) {
  switch (form) {
    case result_form::value: {
      auto result = core::decode_transaction_result(x.bytes.view());
      if (!result || result->steps.size() != 1)
        return false;
      out.written = result->steps.front().version;
      out.values = spare_batch<std::string>();
      if (result->steps.front().value)
        add_value(result->steps.front(), out);
      out.outcome = std::move(result);
      return true;
    }
    case result_form::command: {
      auto replies = core::decode_reply(x.bytes.view());
      if (!replies || replies->items.size() != 1)
        return false;
      out.reply = core::encode(replies->items.front());
      return true;
    }
    case result_form::transaction:
      out.outcome = core::decode_transaction_result(x.bytes.view());
      return out.outcome.has_value();
    case result_form::range:
    case result_form::range_of_records:
      out.is_in_order = true;
      return read_page_answer(x.bytes.view(),
                              form == result_form::range_of_records, out);
    case result_form::page:
    case result_form::page_of_records:
      return read_page_answer(x.bytes.view(),
                              form == result_form::page_of_records, out);
    case result_form::encoded:
    case result_form::step:
    case result_form::first_call:
    case result_form::first_block:
    case result_form::write:
      break;
  }
  return true;
}

/// Pages of a pin and the change feed need the leader's memory.
bool is_eventual_read(const client_op& op) {
  const auto* scan = op.find<client_scan>();
  return (op.level.level == core::consistency_level::one
          || op.level.level == core::consistency_level::local_one)
         && (op.is<client_get>() || (scan != nullptr && scan->snapshot == 0));
}

/// Replaces a read by a cheaper one that suffices for the client.
void narrow_read(const client_op& op, const node_context& node,
                 core::operation& x) {
  const auto* get = op.find<client_get>();
  const auto* scan = op.find<client_scan>();
  auto* page = std::get_if<core::page_request>(&x);
  auto reads_field = get != nullptr && get->field;
  auto counts = scan != nullptr && scan->may_count && page != nullptr
                && scan->snapshot == 0 && !is_eventual_read(op);
  if ((!reads_field && !counts)
      || !allowed_features(node).has(core::feature::partial_reads))
    return;
  if (counts)
    x = core::count_request{std::move(*page)};
  else
    std::get<core::transaction>(x).steps.front()
      = {step_kind::get_field, op.key.str(), *get->field};
}

request_failure routing_failure(const core::routed_completion& x) {
  using kind = core::routed_completion::kind;
  auto result
    = x.what == kind::locked
        ? core::failure_of(core::operation_status::locked, {})
      : x.what == kind::no_leader
        ? request_failure{errc::unavailable, false,
                          "the partition has no leader that this node can "
                          "reach; a majority of its replicas must be up and "
                          "connected (see 'covey status')"}
      : x.what == kind::timed_out
        ? request_failure{errc::timed_out, false,
                          "the partition's leader did not "
                          "respond before the deadline"}
        : request_failure{errc::behind, false,
                          "the keyspace has been emptied or removed"};
  result.maybe_written = x.maybe_written;
  return result;
}

client_answer failure_answer(const core::routed_completion& x,
                             result_form form) {
  // Only its driver knows whether a step leaves the transaction in doubt.
  if (x.what != core::routed_completion::kind::done)
    return form == result_form::step ? error_response(routing_failure(x))
                                     : to_answer(routing_failure(x));
  if (x.result.status != core::operation_status::ok)
    return error_response(
      core::failure_of(x.result.status, x.result.bytes.str()));
  return error_response(errc::bad_message,
                        "the stored result does not fit the request; use a "
                        "new request ID for each request");
}

/// Makes an atomic list of the first call of a pipeline.
result_form keep_first_call(core::command_list& list) {
  auto sources = std::move(list.sources);
  auto line = std::move(list.commands.at(0));
  auto is_block = line.front() == core::block_call;
  list = {core::command_mode::atomic, {}, {}};
  if (is_block) {
    // The leader has decoded it too.
    auto is_valid = core::decode_into(list, line.at(1));
    COVEY_CHECK(is_valid);
  } else {
    list.commands.push_back(std::move(line));
  }
  list.sources = std::move(sources);
  return is_block ? result_form::first_block : result_form::first_call;
}

/// What a leader returns for a pipeline that it has ended after one call.
core::shared_bytes as_pipeline_result(const core::shared_result& x,
                                      result_form form) {
  if (x.status == core::operation_status::ok)
    return form == result_form::first_block
             ? core::shared_bytes{core::encode_array(1, x.bytes)}
             : x.bytes;
  if (x.status == core::operation_status::lacks_source)
    return core::encode_array(0, {});
  std::string failure;
  core::append_failure(core::failure_of(x.status, x.bytes.str()), failure);
  return core::encode_array(1, failure);
}

/// As `translate`, for the operations that no protocol has encoded.
std::optional<client_answer> translate_native(client_op& op,
                                              const core::keyspace& ks,
                                              const node_context& node,
                                              translated_op& result) {
  if (const auto* transact = op.find<client_transact>()) {
    if (ks.has_slot_rules() && !ks.layout.has_transactions
        && crosses_slots(op, ks))
      return error_response(errc::bad_message,
                            "the keys of a transaction must be in one slot, "
                            "because the keyspace has several partitions, or "
                            "allows splits; give them the same {hash tag}, or "
                            "run 'covey keyspace alter "
                              + ks.name + " --transactions on'");
    result.request.writes = transact->body.writes();
  }
  result.request.may_be_stale = is_eventual_read(op);
  // A restore drops what has expired; other writes start a time to live.
  auto date_us = op.is<client_restore>() ? node.expired_us()
                 : op.is<value_write>()  ? ttl_start_us(node)
                                         : 0;
  auto operation
    = operation_of(op, ks, date_us / 1000, *node.procedures, result.form);
  if (auto* error = std::get_if<client_answer>(&operation))
    return std::move(*error);
  narrow_read(op, node, std::get<core::operation>(operation));
  // Repeating a restore is harmless, unless it replaces a key of a standby.
  if (result.request.writes
      && (!op.is<client_restore>() || op.as<client_restore>().standby != 0))
    result.request.item.request = op.as<client_write>().request;
  if (const auto* pin = op.find<client_pin>()) {
    result.request.writes = true;
    // A late copy must not pin a later instant under the same number.
    result.request.item.request = {pin->snapshot, pin->snapshot_action};
  }
  if (const auto* mark = op.find<client_mark>())
    result.request.writes = mark->request->writes;
  result.request.item.operation
    = core::encode_operation(std::get<core::operation>(operation));
  if (auto* x
      = std::get_if<core::transaction>(&std::get<core::operation>(operation)))
    recycle(x->steps);
  return std::nullopt;
}

} // namespace

std::optional<client_answer> translate(client_op& op, const core::keyspace& ks,
                                       const node_context& node,
                                       translated_op& out) {
  const auto* write = op.find<client_write>();
  auto* encoded = op.find<partition_operation>();
  auto& request = out.request;
  request.writes = write != nullptr;
  request.is_held = op.is_held;
  if (encoded == nullptr)
    return translate_native(op, ks, node, out);
  if (core::is_transaction_step(encoded->operation.view()))
    out.form = result_form::step;
  // DynamoDB's calls, which need an ordered keyspace, keep notes at the leader.
  request.may_go_unlogged
    = !ks.layout.is_ordered && core::is_command_list(encoded->operation.view());
  request.item.operation = std::move(encoded->operation);
  if (write != nullptr)
    request.item.request = write->request;
  // The clients of ports have no deadline of their own.
  request.is_patient = true;
  request.may_be_stale = write == nullptr && op.may_be_stale;
  request.is_bulk = write == nullptr && op.is_bulk;
  return std::nullopt;
}

key_spread spread_of(const client_op& op, const core::keyspace& ks) {
  if (const auto* pin = op.find<client_pin>())
    return is_for_all_pins(*pin) ? key_spread::several_partitions
                                 : key_spread::together;
  const auto* transact = op.find<client_transact>();
  const auto* calls = op.find<partition_operation>();
  if (transact != nullptr
        ? !ks.layout.has_transactions || !crosses_slots(op, ks)
        : calls == nullptr || !calls->call_keys)
    return key_spread::together;
  auto is_elsewhere = [&ks, id = range_for(op, ks).id](std::string_view key) {
    return core::partition_with_key(ks, key).id != id;
  };
  auto spans = transact != nullptr
                 ? has_key_that(transact->body, is_elsewhere)
                 : std::any_of(calls->call_keys->begin(),
                               calls->call_keys->end(), [&](const auto& key) {
                                 return key && is_elsewhere(*key);
                               });
  return spans ? key_spread::several_partitions : key_spread::one_partition;
}

core::spanning_request to_spanning_request(client_op& op, result_form& form) {
  if (auto* transact = op.find<client_transact>()) {
    form = result_form::transaction;
    auto writes = transact->body.writes();
    return {op.keyspace,
            std::move(transact->body),
            {},
            writes ? transact->request : core::request_id{},
            writes};
  }
  if (const auto* pin = op.find<client_pin>()) {
    form = result_form::page;
    auto action = static_cast<core::snapshot_action>(pin->snapshot_action);
    // A late copy must not pin a later instant under the same number.
    return {op.keyspace,
            core::pin_request{pin->snapshot, action},
            {},
            action == core::snapshot_action::pin_all
              ? core::request_id{pin->snapshot, pin->snapshot_action}
              : core::request_id{},
            true};
  }
  form = result_form::encoded;
  const auto& calls = op.as<partition_operation>();
  core::command_list list;
  auto is_valid = core::decode_into(list, calls.operation.view());
  COVEY_CHECK(is_valid);
  if (list.mode == core::command_mode::pipeline)
    form = keep_first_call(list);
  std::optional<uint32_t> leading_slot;
  if (op.may_span && !list.commands.empty())
    leading_slot = calls.slot;
  std::vector<std::optional<std::string>> keys;
  if (calls.call_keys) {
    keys = *calls.call_keys;
    keys.resize(list.commands.size());
  }
  return {op.keyspace,  std::move(list),       std::move(keys),
          {},           op.is<client_write>(), 0,
          leading_slot, calls.yields};
}

client_answer to_answer(const request_failure& x) {
  if (!x.maybe_written)
    return error_response(x);
  return error_response(
    errc::timed_out, x.text + "; the write may or may not take effect", true);
}

void read_completion(core::routed_completion& x, result_form form,
                     client_answer& out) {
  // A call that has left its partition, and may not span, fails by itself too.
  if ((form == result_form::first_call || form == result_form::first_block)
      && x.result.status != core::operation_status::locked) {
    x.result.bytes = as_pipeline_result(x.result, form);
    x.result.status = core::operation_status::ok;
    form = result_form::encoded;
  }
  auto is_ok = x.what == core::routed_completion::kind::done
               && x.result.status == core::operation_status::ok;
  out.homes = true;
  out.written = x.result.version;
  if (is_ok && (form == result_form::encoded || form == result_form::step)) {
    out.reply = std::move(x.result.bytes);
    if (!x.result.events.empty())
      out.values.push_back(x.result.events.str());
  } else if (!is_ok || !decode_answer(x.result, form, out)) {
    out = failure_answer(x, form);
  }
}

} // namespace covey
