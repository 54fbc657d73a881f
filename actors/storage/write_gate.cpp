#include "covey/actors/storage/write_gate.hpp"

#include "covey/core/versions/record.hpp"

#include <algorithm>
#include <utility>

namespace covey {

using storage::status;

namespace {

/// Whether a nearly full disk accepts `op`. Deleting is how users free space.
bool may_use_reserve(const replica_op& op) {
  if (const auto* put = op.find<replica_put>())
    return put->tombstone;
  if (const auto* edit = op.find<replica_edit>())
    return core::only_deletes(edit->form, edit->payload.view());
  if (const auto* accept = op.find<replica_accept>())
    return accept->uses_reserve;
  if (const auto* write = op.find<replica_write>()) {
    auto record = core::decode_record(write->record.view());
    return record
           && std::all_of(record->siblings.begin(), record->siblings.end(),
                          [](const core::sibling& sibling) {
                            return sibling.tombstone;
                          });
  }
  return op.is<replica_prepare>() || op.is<replica_release>();
}

} // namespace

write_gate::write_gate(const shard_context& context)
  : context_(context), disk_full_(context.config.engine->disk_is_full()) {
  context_.node->disk.full = disk_full_;
}

void write_gate::tick() {
  if (ticks_++ % ticks_per_disk_check != 0)
    return;
  auto full = context_.config.engine->disk_is_full();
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
}

void write_gate::admit(std::vector<shard_request>& batch,
                       uint64_t unflushed_bytes, answer_groups& ready) {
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
    std::vector<shard_request> rejected;
    for (auto& request : std::exchange(batch, {})) {
      auto& list = may_use_reserve(request.op) ? batch : rejected;
      list.push_back(std::move(request));
    }
    if (!rejected.empty())
      reject(rejected, status::disk_full, ready);
  }
}

void write_gate::reject(const std::vector<shard_request>& batch, status reason,
                        answer_groups& ready) {
  auto full = reason == status::disk_full;
  context_.node->disk.full = full || disk_full_;
  if (reason != logged_)
    context_.node->log->warn(
      "storage-shard {} refuses writes because {}", context_.config.shard,
      full ? "the disk is full; free some space or add a node"
           : "a transaction failed; check the disk if this recurs");
  logged_ = reason;
  for (const auto& request : batch)
    ready.add(
      request.from,
      refusal(request.op.id, full ? errc::disk_full : errc::storage_failed));
}

void write_gate::succeeded() {
  if (!disk_full_)
    logged_ = status::ok;
}

} // namespace covey
