#include "covey/actors/storage/read_queue.hpp"

#include "covey/core/base/hash.hpp"
#include "covey/core/cluster/ring/slot.hpp"

#include <utility>

namespace covey {

using storage::status;

namespace {

constexpr size_t max_slots_per_page = 128;

} // namespace

void read_queue::serve(answer_groups& ready) {
  if (requests_.empty())
    return;
  auto now_us = context_.node->wall_us();
  served_bytes_ = 0;
  while (next_ < requests_.size()
         && served_bytes_ < context_.config.read_bytes_per_turn) {
    const auto& request = requests_[next_++];
    if (request.op.deadline_us < now_us)
      ready.add(request.from, refusal(request.op.id, errc::deadline_expired));
    else if (request.op.is<replica_scan>())
      scan(request, ready);
    else
      read(request, request.op.as<replica_read>(), ready);
  }
  // Each request is moved about once, however long the queue is.
  if (2 * next_ >= requests_.size())
    requests_.erase(requests_.begin(),
                    requests_.begin()
                      + static_cast<ptrdiff_t>(std::exchange(next_, 0)));
  if (requests_.empty())
    recycle(requests_);
}

void read_queue::reject_all(errc code, answer_groups& ready) {
  for (auto i = std::exchange(next_, 0); i < requests_.size(); ++i)
    ready.add(requests_[i].from, refusal(requests_[i].op.id, code));
  recycle(requests_);
}

void read_queue::read(const shard_request& request, const replica_read& body,
                      answer_groups& ready) {
  auto at = locate(*context_.view, request.op, key_buffer_);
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
    answer.bytes = core::shared_bytes::copy_of(bytes);
    answer.charge = {context_.node->worker.answers, bytes.size()};
    served_bytes_ += bytes.size();
  }
  if (auto promise = metadata_.promises.find(at.key);
      exists && promise.ballot != 0)
    if (auto record = core::decode_record(bytes))
      answer.contested = core::is_contested(*record, *record, promise);
  if (body.flushed
      && !is_planted(context_.config.planted, planted_bug::read_unflushed))
    durability_.respond(core::hash64(at.key), request, std::move(answer),
                        ready);
  else
    ready.add(request.from, std::move(answer));
}

void read_queue::scan(const shard_request& request, answer_groups& ready) {
  if (!has_memory_for_scan(request, ready))
    return;
  auto page = read_page(records_.session(), plan_scan(request.op));
  served_bytes_ += page.read_bytes;
  answer_scan(request, std::move(page), ready);
}

page_query read_queue::plan_scan(const replica_op& op) const {
  const auto& body = op.as<replica_scan>();
  page_query query;
  query.table = context_.config.shard;
  query.group = context_.view->find_keyspace(op.keyspace)->group;
  query.keyspace = op.keyspace;
  query.prefix = body.prefix.view();
  query.max_bytes = body.max_bytes;
  query.types_only = body.types_only;
  for (query.end_slot = op.slot; query.end_slot <= body.last_slot
                                 && query.slots.size() < max_slots_per_page;
       ++query.end_slot) {
    auto slot = static_cast<uint16_t>(query.end_slot);
    if (core::shard_of(slot, context_.node->shards) != context_.config.shard)
      break;
    if (!metadata_.trees.is_empty(query.group, slot))
      query.slots.push_back(slot);
  }
  auto skips_first = query.slots.empty() ? query.end_slot != op.slot
                                         : query.slots.front() != op.slot;
  if (!skips_first)
    query.after = op.key.view();
  return query;
}

void read_queue::answer_scan(const shard_request& request, page_result result,
                             answer_groups& ready) const {
  const auto& node = context_.node;
  replica_answer answer;
  answer.id = request.op.id;
  if (!result.ok) {
    answer.code = errc::storage_failed;
  } else {
    answer.kind = answer_kind::page;
    answer.bytes = std::move(result.page);
    answer.charge = {node->worker.answers, answer.bytes.size()};
  }
  if (request.op.background) {
    node->cluster.moves.carried += answer.bytes.size();
    answer.asked = node->cluster.moves.asked;
    answer.slowed = node->cluster.moves.slowed;
  }
  ready.add(request.from, std::move(answer));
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
