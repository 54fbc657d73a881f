#include "covey/core/dynamodb/rows/procedure.hpp"

#include "covey/core/base/base64.hpp"
#include "covey/core/dynamodb/rows/catalog_rows.hpp"
#include "covey/core/dynamodb/rows/delivery_rows.hpp"
#include "covey/core/dynamodb/rows/item_rows.hpp"
#include "covey/core/dynamodb/rows/range_rows.hpp"
#include "covey/core/dynamodb/rows/token_rows.hpp"
#include "covey/core/dynamodb/values/api_error.hpp"

#include <utility>

namespace covey::core::dynamodb {

namespace {

constexpr size_t max_known_schemas = 2 * max_tables;
constexpr size_t max_reused_reply_bytes = 4096;

partition_notes& notes_of(database& db) {
  auto& any = db.notes().protocol;
  auto* notes = std::any_cast<partition_notes>(&any);
  auto generation = db.totals().generation;
  if (notes != nullptr && notes->generation == generation)
    return *notes;
  return any.emplace<partition_notes>(
    partition_notes{generation, db.context().random});
}

/// Takes the nonce (u64) and a schema. The gateway has read the schema after it
/// saw the nonce, and no change has been published here since, so the schema is
/// either current or its change will still be published here.
void install_schema(leader_call& call) {
  auto nonce = call.in.u64();
  auto schema = read_schema(call.in);
  check_intact(call.in);
  auto& tables = call.notes.tables;
  if (nonce != call.notes.nonce)
    return;
  auto id = schema.id;
  auto& known = tables[id].schema;
  if (known.version <= schema.version && tables.size() <= max_known_schemas) {
    known = std::move(schema);
    return;
  }
  // Either the gateway was slow, or the catalog has lost a change. Only a
  // schema that is read from now on can tell, because a leader must never go
  // back.
  if (tables.size() > max_known_schemas)
    tables.clear();
  tables.erase(id);
  ++call.notes.nonce;
}

/// Takes a table (u32), and waits for the transactions that may have used its
/// old schema. Replies with the `next_partition` of the table (bytes).
void forget_schema(leader_call& call) {
  auto table = call.in.u32();
  call.notes.tables.erase(table);
  ++call.notes.nonce;
  if (!call.db.notes().locks.admits_count())
    call.db.fail(operation_status::locked, {});
  call.out().bytes(next_partition(call.db, keys_of_table(table)));
}

/// Replies with the kind (u8) and a key (bytes) of each queue with due work. On
/// request it is an `extended_reply`, which first says whether a disk is
/// full (u8), and has after each key how long the work has been due
/// (varint).
void poll(leader_call& call) {
  using kind = work_mark::kind;
  auto out = call.out();
  auto is_extended = take_extension(call.in);
  auto add = [&](kind what, std::string_view key, uint64_t due_ms) {
    out.u8(static_cast<uint8_t>(what));
    out.bytes(key);
    if (is_extended)
      out.varint(call.now_ms() - std::min(call.now_ms(), due_ms));
  };
  if (is_extended) {
    out.u8(extended_reply);
    out.u8(call.db.context().disk_full ? 1 : 0);
    for (auto table : call.notes.grown_streams)
      add(kind::grown_stream, record_key(table), call.now_ms());
  }
  constexpr auto last = 2 * work_mark::first - 1;
  for (auto from = work_mark::first; from <= last;) {
    auto next = last + 1;
    scan_work(call.db, from, last, [&](work_mark mark, std::string_view key) {
      if (mark.what == kind::job)
        add(mark.what, key, call.now_ms());
      else if (mark.what != kind::expiry || mark.due_ms <= call.now_ms())
        add(mark.what, group_of_key(key), mark.due_ms);
      next = (mark.pack() | work_mark::max_ms) + 1;
      return false;
    });
    from = next;
  }
  // A scan that has missed the cache is repeated.
  if (is_extended && call.db.status() == operation_status::ok)
    call.notes.grown_streams.clear();
}

/// In the order of `call_kind`. Retired numbers have no handler.
constexpr std::array<void (*)(leader_call&), 32> handlers{
  get_stored_item,
  write_stored_item,
  read_slice,
  expire_items,
  backfill_items,
  take_deliveries,
  deliver,
  settle_delivery,
  check_deliveries,
  read_records,
  close_shard,
  read_counter,
  purge_slice,
  nullptr,
  poll,
  install_schema,
  forget_schema,
  use_token,
  find_by_name,
  find_by_id,
  nullptr,
  list_stream_tables,
  allocate_id,
  store_record,
  record_attempt,
  find_stale_records,
  get_stored_item,
  read_slice_with_schema,
  nullptr,
  list_backups,
  swap_backup,
  request_point};

/// Whether the call does a gateway's own work, and not a client's.
bool is_background(call_kind x) {
  return x == call_kind::expire || x == call_kind::backfill
         || x == call_kind::purge || x == call_kind::poll
         || x == call_kind::find_stale_records;
}

/// Whether the call needs no write that is still unacknowledged. Other reads
/// keep notes about the newest rows, or serve as a fence.
bool may_skip_pending_writes(call_kind x) {
  return x == call_kind::get || x == call_kind::get_eventually
         || x == call_kind::read_slice || x == call_kind::read_slice_eventually
         || x == call_kind::read_records || x == call_kind::find_by_name;
}

/// The argument has the kind (u8), the key (bytes), and if the call needs a
/// schema, the table and its version (varint).
void run_call(database& db, std::string_view argument, std::string& reply) {
  byte_reader in{argument};
  auto kind = in.u8();
  auto key = in.bytes();
  leader_call call{db, notes_of(db), key, in, reply};
  if (!in.ok() || kind >= handlers.size() || handlers[kind] == nullptr
      || !db.context().split.is_ordered || !call.serves(key))
    return db.fail(operation_status::invalid,
                   "the call is malformed or reached the wrong partition; run "
                   "the same release on all nodes");
  if (!may_skip_pending_writes(static_cast<call_kind>(kind))
      && !require_pending_writes(db))
    return;
  if (needs_schema(static_cast<call_kind>(kind))) {
    auto table = static_cast<uint32_t>(call.in.varint());
    auto known = call.notes.tables.find(table);
    if (known == call.notes.tables.end()
        || known->second.schema.version != call.in.varint())
      return call.refuse(std::string{refusal::schema} + std::to_string(table)
                         + ' ' + std::to_string(call.notes.nonce) + ' '
                         + base64_encode(group_of_key(key)));
    call.table = &known->second;
  }
  if (db.reads().rows == 0)
    call.notes.transaction_bytes = 0;
  db.notes().is_background = is_background(static_cast<call_kind>(kind));
  handlers[kind](call);
}

} // namespace

void add_procedures(procedure_table& table) {
  procedure x;
  x.name = procedure_name;
  x.on_rows = [](database& db, const argument_list& call, std::string& out) {
    thread_local std::string reply;
    reply.clear();
    try {
      run_call(db, call.size() == 2 ? call[1] : std::string_view{}, reply);
    } catch (const api_error& error) {
      db.fail(operation_status::invalid, error.text);
    }
    append_bulk(reply, out);
    if (reply.capacity() > max_reused_reply_bytes)
      std::string{}.swap(reply);
  };
  table.add(std::move(x));
}

} // namespace covey::core::dynamodb
