#include "covey/actors/storage/write_gate.hpp"

#include "covey/core/leaderless/repair/purge.hpp"

#include <optional>
#include <utility>

namespace covey {

using storage::status;

write_gate::write_gate(const shard_context& context, record_store& records)
  : context_(context), records_(records),
    disk_full_(context.config.engine->disk_is_full()) {
  context_.node->disk.full = disk_full_;
}

void write_gate::tick() {
  if (ticks_++ % ticks_per_disk_check != 0)
    return;
  set_full(context_.config.engine->disk_is_full());
}

void write_gate::set_full(bool full) {
  if (full && !disk_full_)
    context_.node->log->warn("storage-shard {} refuses writes because the disk "
                             "is nearly full; free some space or add a node",
                             context_.config.shard);
  else if (!full && disk_full_)
    context_.node->log->warn(
      "storage-shard {} accepts writes again: the disk has enough free space",
      context_.config.shard);
  disk_full_ = full;
  context_.node->disk.full = full;
  context_.node->disk.room = context_.config.engine->disk_room();
}

void write_gate::admit(std::vector<located_op>& batch, uint64_t unflushed_bytes,
                       answer_groups& ready) {
  // Another shard may have found it out first. The engine would then refuse
  // this shard's deletes too, unless they are marked as making room.
  if (!disk_full_ && context_.config.engine->is_known_full())
    set_full(true);
  if (unflushed_bytes > context_.config.max_unflushed_bytes) {
    for (const auto& request : batch)
      ready.add(
        request.from,
        refusal(
          request.op.id, errc::overloaded,
          context_.node->me().name
            + " has too much data waiting to be flushed to disk; retry later"));
    batch.clear();
  } else if (disk_full_) {
    auto is_low = context_.config.engine->reserve_is_low();
    for (const auto& request : std::exchange(batch, {})) {
      if (core::fits_full_disk(space_use_of(request), is_low)) {
        batch.push_back(request);
        continue;
      }
      log_rejection(status::disk_full);
      ready.add(request.from, refusal(request.op.id, errc::disk_full,
                                      "the disk of " + context_.node->me().name
                                        + " is nearly full; delete data, free "
                                          "space or add a node"));
    }
  }
}

core::space_use write_gate::space_use_of(const located_op& at) {
  using core::space_use;
  const auto& op = at.op;
  // Promises and marks are small, and limited in number.
  if (op.is<replica_prepare>() || op.is<replica_release>()
      || op.is<replica_mark>())
    return space_use::none;
  const auto* put = op.find<replica_put>();
  const auto* edit = op.find<replica_edit>();
  const auto* transfer = op.find<record_transfer>();
  auto asked = edit != nullptr ? core::space_use_of_edit(
                 *context_.node->procedures, edit->form, edit->payload.view())
               : put != nullptr && put->tombstone ? space_use::none
                                                  : space_use::data;
  auto deletes = asked == space_use::none;
  if (!deletes && transfer == nullptr && !op.is<replica_hint>())
    return asked;
  auto incoming = deletes || op.payload().empty()
                    ? std::make_optional<core::record>()
                    : core::decode_record(op.payload());
  if (incoming && op.is<replica_hint>())
    return core::space_use_of_hint(*incoming);
  loaded_record stored;
  // The write will fail with its own error.
  if (!incoming || records_.load(at, stored) != status::ok || !stored.record)
    return space_use::none;
  if (transfer == nullptr)
    return core::space_use_of_delete(*stored.record);
  core::annul(*incoming, at.keyspace.emptied_us);
  return core::space_use_of_merge(*stored.record, *incoming, at.keyspace.policy,
                                  transfer->uses_reserve,
                                  context_.node->date_us() / core::us_per_ms);
}

void write_gate::log_rejection(status reason) {
  if (reason != logged_)
    context_.node->log->warn(
      "storage-shard {} refuses writes because {}", context_.config.shard,
      reason == status::disk_full
        ? "the disk is full; free some space or add a node"
        : "a transaction failed; check the disk if this recurs");
  logged_ = reason;
}

void write_gate::reject(const std::vector<located_op>& batch, status reason,
                        answer_groups& ready) {
  auto full = reason == status::disk_full;
  context_.node->disk.full = full || disk_full_;
  log_rejection(reason);
  // Repair takes `disk_full` to mean that `admit` has judged the record.
  for (const auto& request : batch)
    ready.add(request.from,
              refusal(request.op.id, full && !request.op.background
                                       ? errc::disk_full
                                       : errc::storage_failed));
}

void write_gate::succeeded() {
  if (!disk_full_)
    logged_ = status::ok;
}

} // namespace covey
