#include "covey/actors/storage/read_queue.hpp"

#include "covey/core/cluster/ring/slot.hpp"

#include <utility>

namespace covey {

using storage::status;

namespace {

constexpr size_t max_slots_per_page = 128;

} // namespace

void read_queue::begin_turn(answer_groups& ready) {
  now_us_ = context_.node->wall_us();
  served_bytes_ = 0;
  if (requests_.empty())
    return;
  while (next_ < requests_.size() && !is_turn_over())
    execute(locate(*context_.view, requests_[next_++], key_buffer_), ready);
  // Each request is moved about once, however long the queue is.
  if (2 * next_ >= requests_.size())
    requests_.erase(requests_.begin(),
                    requests_.begin()
                      + static_cast<ptrdiff_t>(std::exchange(next_, 0)));
  if (requests_.empty())
    recycle(requests_);
}

void read_queue::serve(const located_op& at, answer_groups& ready,
                       std::string_view record) {
  if (is_turn_over())
    push(at.take());
  else
    execute(at, ready, record);
}

void read_queue::execute(const located_op& at, answer_groups& ready,
                         std::string_view record) {
  if (at.op.deadline_us < now_us_)
    ready.add(at.from, refusal(at.op.id, errc::deadline_expired));
  else if (const auto* body = at.op.find<replica_read>())
    read(at, *body, record, ready);
  else
    scan(at.take(), ready);
}

void read_queue::reject_all(errc code, answer_groups& ready) {
  for (auto i = std::exchange(next_, 0); i < requests_.size(); ++i)
    ready.add(requests_[i].from, refusal(requests_[i].op.id, code));
  recycle(requests_);
}

void read_queue::read(const located_op& at, const replica_read& body,
                      std::string_view bytes, answer_groups& ready) {
  auto found = bytes.empty() ? records_.find(at, bytes) : status::ok;
  auto exists = found == status::ok;
  auto sends_digest = exists && body.digest_number == core::version_hash_number
                      && bytes.size() > body.digest_above;
  auto promise = metadata_.promises.find(at.key.bytes);
  auto is_decoded = (sends_digest || (exists && promise.ballot != 0))
                    && core::decode_into(record_, bytes);
  if ((!exists && found != status::not_found)
      || (sends_digest && !is_decoded)) {
    ready.add(at.from, storage::is_damage(found)
                         ? records_.damage_error(at.op.id, errc::storage_failed)
                         : refusal(at.op.id, errc::storage_failed));
    return;
  }
  auto sends_record = exists && !sends_digest;
  if (sends_record && !check_memory(at.from, at.op, bytes.size(), ready))
    return;
  auto waits
    = body.flushed
      && !is_planted(context_.config.planted, planted_bug::read_unflushed);
  auto& answer
    = waits ? durability_.respond(at, ready) : ready.emplace(at.from);
  answer.id = at.op.id;
  answer.kind = sends_digest ? answer_kind::digest : answer_kind::record;
  if (sends_digest)
    answer.digest = core::version_hash(record_);
  if (sends_record) {
    answer.bytes = records_.session().share(bytes);
    answer.charge = {context_.node->worker.answers, bytes.size()};
    served_bytes_ += bytes.size();
  }
  answer.contested = is_decoded && promise.ballot != 0
                     && core::is_contested(record_, record_, promise);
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
  if (body.for_repair)
    query.damage = context_.config.engine->damaged_rows(query.table);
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
  if (const auto& op = request.op; op.as<replica_scan>().for_repair)
    answer.stamp = metadata_.watermarks.of(
      {context_.view->find_keyspace(op.keyspace)->group, op.slot});
  if (request.op.background) {
    node->cluster.moves.carried += answer.bytes.size();
    answer.asked = node->cluster.moves.asked;
    answer.slowed = node->cluster.moves.slowed;
  }
  ready.add(request.from, std::move(answer));
}

void read_queue::reject_for_memory(const replica_asker_actor& from,
                                   const replica_op& op,
                                   answer_groups& ready) const {
  const auto& node = context_.node;
  ++node->worker.counters.answers_refused;
  ready.add(from, refusal(op.id, errc::overloaded,
                          node->me().name
                            + " has reached its memory limit for responses "
                              "(limits.answers-mb); retry later"));
}

} // namespace covey
