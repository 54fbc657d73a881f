#include "covey/core/dynamodb/rows/catalog_rows.hpp"

namespace covey::core::dynamodb {

namespace {

constexpr size_t max_listed_records = 64;
/// In place of the flag for a gateway's jobs, which a new table never has.
constexpr uint8_t has_archive_job = 2;

void add_archive_job(leader_call& call) {
  // An archiver's claim stays.
  if (auto key = archive_job_key(call.key); !call.db.find(key))
    store_key(call.db, key, std::string{unclaimed_job});
}

size_t count_tables(database& db) {
  size_t result = 0;
  scan_stored(db, keys_with_prefix(name_key({})), false,
              [&result](std::string_view, std::string_view) {
                return ++result < max_tables;
              });
  return result;
}

/// The stored value begins with the revision.
std::string record_at(database& db, std::string_view key) {
  auto value = key.empty() ? std::string{} : value_of_key(db, key);
  return value.erase(0, sizeof(uint64_t));
}

/// The catalog stores the record of a table with streams and its listing in one
/// operation, so they have the same version. A restore stores each key alone.
bool was_restored(database& db, std::string_view key, std::string_view record) {
  byte_reader in{record};
  in.u8();
  std::string_view unused;
  auto listing = db.find(stream_tables_prefix(in.bytes()).append(key), unused);
  auto head = db.find(key, unused);
  return !listing || !head || listing->version != head->version;
}

void reply_with_record(leader_call& call, std::string_view key) {
  auto record = record_at(call.db, key);
  if (!record.empty() && take_extension(call.in)
      && was_restored(call.db, key, record))
    call.out().u8(extended_reply);
  call.out().raw(record);
}

catalog_verdict update_name(leader_call& call, const record_update& x) {
  auto key = name_key(x.name);
  auto owner = value_of_key(call.db, key);
  if (x.revision == 1) {
    if (!owner.empty())
      return catalog_verdict::conflict;
    if (count_tables(call.db) >= max_tables)
      return catalog_verdict::too_many_tables;
    store_key(call.db, key, std::string{call.key});
  } else if (x.is_deleted && owner == call.key) {

    remove_key(call.db, key);
  }
  return catalog_verdict::stored;
}

void store_or_remove(leader_call& call, const record_update& x) {
  auto id = table_of_key(call.key);
  auto listing = stream_tables_prefix(x.name).append(call.key);
  auto is_finished = x.is_deleted && !x.has_jobs;
  auto expires_at_ms
    = is_finished ? call.db.context().latest_ms() + stream_retention_ms : 0;
  if (x.has_streams)
    store_key(call.db, listing, std::string{call.key}, expires_at_ms);
  else
    remove_key(call.db, listing);
  if (x.awaits_archiver)
    add_archive_job(call);
  if (!x.has_jobs)
    call.notes.jobs.erase(id);
  if (is_finished && !x.has_streams)
    return remove_key(call.db, call.key);
  store_key(
    call.db, call.key, row_key::numbered({}, x.revision).append(x.record),
    x.has_jobs ? work_mark{work_mark::kind::job, id, 0}.pack() : expires_at_ms);
}

} // namespace

void write_record_update(byte_writer& out, const record_update& x) {
  out.varint(x.revision);
  out.bytes(x.name);
  for (auto flag : {x.is_deleted, x.has_streams})
    out.u8(flag ? 1 : 0);
  out.u8(x.awaits_archiver ? has_archive_job : x.has_jobs ? 1 : 0);
  out.raw(x.record);
}

void find_by_name(leader_call& call) {
  reply_with_record(call, value_of_key(call.db, call.key));
}

void find_by_id(leader_call& call) {
  if (auto holder = call.in.u64(); holder != 0) {
    auto head = call.db.find(call.key);
    if (!head || head->expires_at_ms < work_mark::first
        || !call.notes.jobs[table_of_key(call.key)].take(holder, call.now_ms()))
      return;
  }
  reply_with_record(call, call.key);
}

void list_stream_tables(leader_call& call) {
  std::vector<std::string> keys;
  auto rest
    = scan_slice(call.db, {std::string{call.key}, std::string{call.in.bytes()}},
                 false, [&keys](std::string_view, std::string_view value) {
                   keys.emplace_back(value);
                   return keys.size() < max_listed_records;
                 });
  call.out().bytes(rest.empty() ? std::string{} : rest.first);
  for (const auto& key : keys)
    if (auto record = record_at(call.db, key); !record.empty())
      call.out().bytes(record);
}

void allocate_id(leader_call& call) {
  auto last = value_of_key(call.db, call.key);
  // A random start keeps these tables apart from any that a restore may add.
  auto id
    = 1
      + (last.empty() ? static_cast<uint32_t>(call.db.context().random >> 33)
                      : byte_reader{last}.u32());
  call.db.admit_value(0);
  call.out().u32(id);
  store_key(call.db, call.key, call.reply);
}

void store_record(leader_call& call) {
  auto& in = call.in;
  record_update x{in.varint(),  in.bytes(), in.u8() != 0,
                  in.u8() != 0, false,      {}};
  auto jobs = in.u8();
  x.has_jobs = jobs == 1;
  x.awaits_archiver = jobs == has_archive_job;
  x.record = in.raw(in.remaining());
  check_intact(in);
  auto old = value_of_key(call.db, call.key);
  auto verdict = byte_reader{old}.u64() + 1 == x.revision
                   ? update_name(call, x)
                   : catalog_verdict::conflict;
  if (verdict == catalog_verdict::stored)
    store_or_remove(call, x);
  call.out().u8(static_cast<uint8_t>(verdict));
}

void list_backups(leader_call& call) {
  std::string values;
  auto rest = scan_slice(
    call.db, {std::string{call.key}, std::string{call.in.bytes()}}, false,
    [&values](std::string_view, std::string_view value) {
      byte_writer{values}.bytes(value);
      return true;
    },
    short_slice);
  call.out().bytes(rest.empty() ? std::string{} : rest.first);
  call.out().raw(values);
}

void request_point(leader_call& call) {
  constexpr uint64_t lifetime_ms = 600'000;
  if (call.in.u8() != 0)
    store_key(call.db, call.key, std::string{unclaimed_job},
              call.now_ms() + lifetime_ms);
  call.out().u8(call.db.find(call.key) ? 1 : 0);
}

void swap_backup(leader_call& call) {
  auto expected = call.in.bytes();
  std::string value{call.in.bytes()};
  auto expires_at_ms = call.in.varint();
  auto awaits_archiver = call.in.u8() != 0;
  check_intact(call.in);
  if (value_of_key(call.db, call.key) != expected)
    return call.out().u8(static_cast<uint8_t>(catalog_verdict::conflict));
  store_key(call.db, call.key, std::move(value), expires_at_ms);
  if (awaits_archiver)
    add_archive_job(call);
  call.out().u8(static_cast<uint8_t>(catalog_verdict::stored));
}

} // namespace covey::core::dynamodb
