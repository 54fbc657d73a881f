#include "covey/actors/cluster/peer_requests.hpp"

#include "covey/core/base/spare_batches.hpp"
#include "covey/messages/burst.hpp"
#include "covey/messages/compact_frames.hpp"
#include "covey/messages/convert.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <utility>

namespace covey {

peer_requests::peer_requests(channel_owner self, request_servers servers,
                             uint32_t worker)
  : self_(self), servers_(std::move(servers)), worker_(worker),
    to_replicas_(servers_.replicas.size()),
    to_coordinators_(servers_.coordinators.size()) {}

std::optional<uint64_t>
peer_requests::add_replica_request(const core::shared_bytes& burst,
                                   std::string_view message) {
  raw_field record{wire::ReplicaRequest::kRecordFieldNumber, {}};
  if (!parse(message, request_, record))
    return std::nullopt;
  replica_op op;
  auto is_valid = request_.record().empty()
                    ? from_wire(request_, burst.slice(record.bytes), op)
                    : from_wire(request_, op);
  if (!is_valid || (op.is<replica_cache>() && servers_.caches.empty()))
    return request_.id();
  has_requests_ = true;
  if (op.is<replica_cache>()) {
    add_to_batch(to_cache_, std::move(op));
    return std::nullopt;
  }
  if (auto* transfer = op.find<record_transfer>())
    for (const auto& near : std::exchange(transfer->relay_to, {})) {
      to_neighbours_.push_back(op);
      to_neighbours_.back().id = near.second;
      to_neighbours_.back().as<record_transfer>().relay_to = {near};
    }
  auto& batch = batch_of_slot(op.slot);
  add_to_batch(batch, std::move(op));
  return std::nullopt;
}

bool peer_requests::add_compact_requests(
  const core::shared_bytes& burst, std::string_view message,
  const std::function<void(uint64_t)>& refuse) {
  has_requests_ = true;
  compact_request_reader in{message};
  while (in.next())
    if (in.slot() < core::slot_count)
      in.read(burst, add_to_batch(batch_of_slot(in.slot())));
    else
      refuse(in.id());
  return in.ok();
}

std::vector<replica_op>& peer_requests::batch_of_slot(uint16_t slot) {
  auto shards = static_cast<uint32_t>(to_replicas_.size());
  return to_replicas_[core::shard_of(slot, shards)];
}

std::optional<uint64_t>
peer_requests::add_forward(std::string_view message,
                           const core::cluster_view& view) {
  if (!parse(message, forward_))
    return std::nullopt;
  auto& put = *forward_.mutable_put();
  client_op op;
  auto& write = from_wire(put, op);
  write.forwarded = true;
  write.parked = put.parked();
  write.asked_us = put.asked_us();
  write.begin_by_us = put.begin_by_us();
  if (auto* value = op.find<value_write>())
    value->expires_at_ms = put.expires_at_ms();
  const auto* ks = view.find_keyspace(put.keyspace());
  op.id = forward_.id();
  op.keyspace = core::keyspace_id(put.keyspace());
  op.local = std::move(*put.mutable_local());
  op.epoch = {put.epoch_generation(), put.epoch_number()};
  // A newer epoch may have a keyspace that is not known here yet.
  auto early = ks == nullptr && view.id() < op.epoch;
  if ((ks == nullptr && !early) || op.key.empty() || op.is<client_transact>()
      || op.level.level > core::consistency_level::number
      || write.quorum > core::quorum_kind::strict)
    return op.id;
  // Any coordinator is correct, but the slot's own batches its updates.
  auto slot = core::slot_of(op.key, ks != nullptr && ks->hash_tags);
  auto worker
    = core::shard_of(slot, static_cast<uint32_t>(to_coordinators_.size()));
  has_requests_ = true;
  add_to_batch(to_coordinators_[worker], std::move(op));
  return std::nullopt;
}

void peer_requests::send_partition_frame(partition_frame frame) {
  if (!servers_.partitions.empty())
    self_->send(servers_.partitions[worker_], std::move(frame));
}

void peer_requests::dispatch() {
  if (!std::exchange(has_requests_, false))
    return;
  auto me = caf::actor_cast<replica_asker_actor>(self_);
  for (size_t i = 0; i < to_replicas_.size(); ++i)
    if (!to_replicas_[i].empty())
      self_->send(servers_.replicas[i],
                  replica_ops{me, std::exchange(to_replicas_[i], {})});
  if (!to_cache_.empty())
    self_->send(servers_.caches[worker_],
                replica_ops{me, std::exchange(to_cache_, {})});
  if (!to_neighbours_.empty())
    self_->send(servers_.coordinators[worker_],
                replica_ops{me, std::exchange(to_neighbours_, {})});
  for (size_t i = 0; i < to_coordinators_.size(); ++i)
    if (!to_coordinators_[i].empty())
      self_->send(servers_.coordinators[i],
                  client_ops{caf::actor_cast<client_asker_actor>(self_),
                             std::exchange(to_coordinators_[i], {})});
}

} // namespace covey
