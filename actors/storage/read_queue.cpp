#include "covey/actors/storage/read_queue.hpp"

#include "covey/core/base/hash.hpp"
#include "covey/core/redis/collection.hpp"
#include "covey/core/requests/scan_page.hpp"
#include "covey/core/ring/slot.hpp"
#include "covey/storage/layout.hpp"

#include <string>

namespace covey {

using storage::status;

namespace {

/// Limits on the work for one page of a scan.
constexpr uint32_t max_slots_per_page = 128;
constexpr uint32_t max_scanned_rows = 4096;
/// Even a slot without matches costs the read of one page of the store.
constexpr size_t bytes_per_slot = 32 << 10;
/// Of the stored records, which a page of types does not return in full.
constexpr size_t max_scanned_bytes = 4 << 20;

/// Replaces each value by an empty one of its Redis type.
std::string with_types_only(std::string_view bytes) {
  auto record = core::decode_record(bytes);
  if (!record)
    return std::string{bytes};
  std::vector<std::string> values;
  values.reserve(record->siblings.size());
  for (auto& x : record->siblings) {
    auto kind = core::kind_of(x.value);
    x.value = values.emplace_back(
      kind == core::value_kind::string ? "" : core::encode_items({}, kind));
    x.lineage = {};
  }
  std::string result;
  core::encode(*record, result);
  return result;
}

} // namespace

struct read_queue::scan_cursor {
  uint32_t group = 0;
  uint32_t keyspace = 0;
  uint32_t slot = 0;
  /// The last key returned from the slot.
  std::string after;
  std::string rows;
  size_t scanned_bytes = 0;
  uint32_t visited_rows = 0;
  bool full = false;
};

void read_queue::serve(answer_groups& ready) {
  if (requests_.empty())
    return;
  auto now_us = context_.node->wall_us();
  served_bytes_ = 0;
  while (!requests_.empty()
         && served_bytes_ < context_.config.read_bytes_per_turn) {
    const auto& request = requests_.front();
    if (request.op.deadline_us < now_us)
      ready.add(request.from, refusal(request.op.id, errc::deadline_expired));
    else if (const auto* body = request.op.find<replica_scan>())
      scan(request, *body, ready);
    else
      read(request, request.op.as<replica_read>(), ready);
    requests_.pop_front();
  }
}

void read_queue::reject_all(errc code, answer_groups& ready) {
  for (const auto& request : requests_)
    ready.add(request.from, refusal(request.op.id, code));
  requests_.clear();
}

void read_queue::read(const shard_request& request, const replica_read& body,
                      answer_groups& ready) {
  auto at = locate(*context_.view, request.op);
  std::string_view bytes;
  auto found = records_.find(at.key, bytes);
  auto exists = found == status::ok;
  if (!exists && found != status::not_found) {
    ready.add(request.from, refusal(at.op.id, errc::storage_failed));
    return;
  }
  replica_answer answer;
  answer.id = at.op.id;
  answer.kind = answer_kind::record;
  if (exists && body.digest_number == core::version_hash_number
      && bytes.size() > body.digest_above) {
    auto record = core::decode_record(bytes);
    if (!record) {
      ready.add(request.from, refusal(at.op.id, errc::storage_failed));
      return;
    }
    answer.kind = answer_kind::digest;
    answer.digest = core::version_hash(*record);
  } else if (exists) {
    if (!check_memory(request, bytes.size(), ready))
      return;
    answer.bytes.assign(bytes);
    answer.charge = {context_.node->worker.answers, bytes.size()};
    served_bytes_ += bytes.size();
  }
  if (auto promise = metadata_.promises.find(at.key);
      exists && promise.ballot != 0)
    if (auto record = core::decode_record(bytes))
      answer.contested = core::is_contested(*record, *record, promise);
  if (body.flushed && context_.config.planted != planted_bug::read_unflushed)
    durability_.respond(core::hash64(at.key), request, std::move(answer),
                        ready);
  else
    ready.add(request.from, std::move(answer));
}

void read_queue::scan(const shard_request& request, const replica_scan& body,
                      answer_groups& ready) {
  if (!check_memory(request, body.max_bytes, ready))
    return;
  const auto& op = request.op;
  const auto& node = context_.node;
  scan_cursor cursor;
  cursor.group = context_.view->find_keyspace(op.keyspace)->group;
  cursor.keyspace = op.keyspace;
  cursor.slot = op.slot;
  cursor.after = op.key;
  auto result = status::ok;
  uint32_t visited_slots = 0;
  while (cursor.slot <= body.last_slot && visited_slots < max_slots_per_page) {
    auto slot = static_cast<uint16_t>(cursor.slot);
    if (core::shard_of(slot, node->shards) != context_.config.shard)
      break;
    if (!metadata_.trees.is_empty(cursor.group, slot)) {
      ++visited_slots;
      result = scan_slot(body, cursor);
      if (result != status::ok || cursor.full)
        break;
    }
    ++cursor.slot;
    cursor.after.clear();
  }
  replica_answer answer;
  answer.id = op.id;
  if (result != status::ok) {
    answer.code = errc::storage_failed;
  } else {
    answer.kind = answer_kind::page;
    answer.bytes = core::encode_page(cursor.slot, cursor.after, cursor.rows);
    answer.charge = {node->worker.answers, answer.bytes.size()};
  }
  served_bytes_ += cursor.scanned_bytes + visited_slots * bytes_per_slot;
  if (op.background) {
    node->cluster.moves.carried += answer.bytes.size();
    answer.asked = node->cluster.moves.asked;
    answer.slowed = node->cluster.moves.slowed;
  }
  ready.add(request.from, std::move(answer));
}

status read_queue::scan_slot(const replica_scan& body, scan_cursor& cursor) {
  auto slot = static_cast<uint16_t>(cursor.slot);
  auto prefix = body.prefix.view();
  auto resumes = !cursor.after.empty() && cursor.after >= prefix;
  auto from = storage::record_key(cursor.group, slot, cursor.keyspace,
                                  resumes ? cursor.after : prefix);
  if (resumes)
    from.push_back('\0');
  auto to
    = cursor.keyspace == UINT32_MAX
        ? storage::slot_begin(cursor.group, cursor.slot + 1)
        : storage::record_key(cursor.group, slot, cursor.keyspace + 1, {});
  auto visit = [&](std::string_view key, std::string_view value) {
    cursor.full
      = cursor.rows.size() >= body.max_bytes
        || cursor.visited_rows >= max_scanned_rows
        || (body.types_only && cursor.scanned_bytes >= max_scanned_bytes);
    if (cursor.full)
      return false;
    ++cursor.visited_rows;
    storage::record_position position;
    storage::parse_record_key(key, position);
    if (position.key.substr(0, prefix.size()) != prefix)
      return false;
    cursor.scanned_bytes += position.key.size() + value.size();
    if (body.types_only)
      core::append_row(cursor.rows, position.key, with_types_only(value));
    else
      core::append_row(cursor.rows, position.key, value);
    cursor.after.assign(position.key);
    return true;
  };
  return records_.scan(from, to, visit);
}

bool read_queue::check_memory(const shard_request& request, size_t bytes,
                              answer_groups& ready) const {
  const auto& node = context_.node;
  if (node->worker.answers->admits_first(bytes))
    return true;
  ++node->worker.counters.answers_refused;
  ready.add(request.from,
            refusal(request.op.id, errc::overloaded,
                    node->me().name
                      + " has reached its memory limit for responses "
                        "(limits.answers-mb); retry later"));
  return false;
}

} // namespace covey
