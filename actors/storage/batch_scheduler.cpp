#include "covey/actors/storage/batch_scheduler.hpp"

#include "covey/actors/node/outbox.hpp"
#include "covey/core/base/hash.hpp"

#include <chrono>
#include <utility>

namespace covey {

namespace {

/// How soon a shard that holds writes checks the pace again.
constexpr std::chrono::microseconds pace_interval{2'000};

} // namespace

void batch_scheduler::enqueue(replica_ops&& ops) {
  queued_ops_ += ops.ops.size();
  add_to_batch(queue_, std::move(ops));
  if (queued_ops_ >= context_.config.max_batch)
    run_batch();
  else
    run_batch_when_idle();
}

void batch_scheduler::run_batch_when_idle() {
  flush_when_idle(self_, armed_, [this] {
    run_batch();
  });
}

void batch_scheduler::run_batch(std::vector<shard_request> writes) {
  if (queue_.empty() && reads_.empty() && writes.empty() && held_.empty()
      && backlog_.empty() && !parked_.has_fetched())
    return;
  ++context_.node->worker.counters.batches;
  open_batch batch;
  batch.writes
    = writes.empty() ? spare_batch<shard_request>() : std::move(writes);
  auto& ready = batch.ready;
  update_pace();
  continue_backlog(ready);
  add_released(batch);
  for (auto& ops : queue_) {
    prefetch(ops.ops);
    for (auto& op : ops.ops)
      admit(ops.from, op, batch);
    recycle(ops.ops);
  }
  recycle(queue_);
  queued_ops_ = 0;
  write(batch.writes, ready);
  recycle(batch.writes);
  if (closed_)
    reads_.reject_all(errc::shutting_down, ready);
  // Reads run after the commit, so they never see a write that is rolled back.
  reads_.serve(ready);
  start_disk_reads(ready);
  send_answers(ready);
  durability_.request_flush(transaction_.sequence());
  schedule_next_batch();
}

void batch_scheduler::prefetch(const std::vector<replica_op>& ops) {
  if (ops.size() < 2 || closed_)
    return;
  auto hashes = spare_batch<uint64_t>();
  for (const auto& op : ops)
    if (context_.view->find_keyspace(op.keyspace) != nullptr)
      hashes.push_back(
        core::hash64(locate(*context_.view, op, key_buffer_).key));
  transaction_.session().prefetch(context_.config.shard, hashes);
  recycle(hashes);
}

void batch_scheduler::add_released(open_batch& batch) {
  std::vector<shard_request> stopped;
  for (auto& request : parked_.release(batch.ready))
    if (held_.stopped() && is_write(request.op))
      stopped.push_back(std::move(request));
    else
      add(std::move(request), batch);
  held_.hold_again(std::move(stopped), batch.ready);
  while (auto request = held_.release(batch.ready))
    if (!parked_.park(request->from, request->op, batch.ready))
      add(std::move(*request), batch);
}

void batch_scheduler::admit(const replica_asker_actor& from, replica_op& op,
                            open_batch& batch) {
  auto& ready = batch.ready;
  auto waits = [&] {
    return (is_write(op) && held_.hold(from, op, ready))
           || (!op.is<replica_scan>() && parked_.park(from, op, ready));
  };
  if (closed_)
    ready.add(from, refusal(op.id, errc::shutting_down));
  else if (readers_.ranges && op.is<replica_scan>())
    scans_.push({from, std::move(op)}, ready);
  else if (!waits())
    add({from, std::move(op)}, batch);
}

void batch_scheduler::add(shard_request&& request, open_batch& batch) {
  if (!is_write(request.op)) {
    reads_.push(std::move(request));
    return;
  }
  batch.bytes += request.op.payload().size();
  if (request.op.is<round_step>())
    rounds_.submit(std::move(request), batch.writes, batch.ready);
  else
    add_to_batch(batch.writes, std::move(request));
  // A transaction must fit into the engine's cache.
  if (batch.bytes >= context_.config.max_batch_bytes) {
    write(batch.writes, batch.ready);
    batch.bytes = 0;
    update_pace();
  }
}

void batch_scheduler::write(std::vector<shard_request>& writes,
                            answer_groups& ready) {
  if (backlog_.empty())
    writer_.write_batch(writes, ready);
  backlog_.append(writes, ready);
}

void batch_scheduler::continue_backlog(answer_groups& ready) {
  if (backlog_.empty() || held_.stopped())
    return;
  auto writes = backlog_.take(ready);
  writer_.write_batch(writes, ready);
  backlog_.put_back(std::move(writes), ready);
  update_pace();
}

void batch_scheduler::start_disk_reads(answer_groups& ready) {
  send_fetches();
  auto scan = scans_.start(ready);
  // Copying a sparse keyspace asks for thousands of pages of empty slots.
  for (; scan && scan->slots.empty(); scan = scans_.start(ready))
    scans_.finish(read_page(transaction_.session(), *scan), ready);
  if (!scan)
    return;
  self_->request(readers_.ranges, caf::infinite, std::move(*scan))
    .then(
      [this](page_result& page) {
        answer_groups answers;
        scans_.finish(std::move(page), answers);
        start_disk_reads(answers);
        send_answers(answers);
      },
      ignore_reader_exit);
}

void batch_scheduler::send_fetches() {
  const auto& readers = readers_.keys;
  // Each shard starts at another reader, or all would queue at the first.
  auto first = context_.config.shard * readers.size() / context_.node->shards;
  while (auto fetch = parked_.next_fetch())
    self_
      ->request(readers[(first + fetch->reader) % readers.size()],
                caf::infinite, std::move(fetch->query))
      .then(
        [this, reader = fetch->reader](uint64_t count) {
          parked_.fetched(reader, count);
          send_fetches();
          run_batch_when_idle();
        },
        ignore_reader_exit);
}

void batch_scheduler::schedule_next_batch() {
  auto can_write = !backlog_.empty() && !held_.stopped();
  if ((!reads_.empty() || can_write) && !armed_) {
    armed_ = true;
    // The delay lets other actors on this thread run first.
    self_->delayed_send(self_, std::chrono::microseconds{1}, go_atom::value);
  }
  if (held_.empty() && (backlog_.empty() || can_write))
    return;
  // Does not set `armed_`, which would make reads wait for this message.
  if (auto now_us = context_.node->wall_us(); now_us >= pace_check_us_) {
    pace_check_us_ = now_us + pace_interval.count();
    self_->delayed_send(self_, pace_interval, go_atom::value);
  }
}

void batch_scheduler::send_answers(answer_groups& ready) {
  ready.take_all([this](const auto& to, auto answers) {
    self_->send(to, replica_answers{context_.node->self, std::move(answers)});
  });
}

void batch_scheduler::update_pace() {
  held_.set_pace(transaction_.session().pace(context_.config.shard),
                 writer_.gate().disk_is_full());
}

void batch_scheduler::resume() {
  armed_ = false;
  run_batch();
}

void batch_scheduler::flushed(uint64_t sequence) {
  answer_groups ready;
  durability_.flushed(sequence, ready);
  send_answers(ready);
}

void batch_scheduler::tick() {
  writer_.gate().tick();
  if (closed_)
    return;
  answer_groups ready;
  held_.prune(ready);
  backlog_.prune(ready);
  parked_.prune(ready);
  scans_.prune(ready);
  if (auto prepares = rounds_.expire();
      !prepares.empty() || !held_.empty() || !backlog_.empty())
    run_batch(std::move(prepares));
  // A scan may have been waiting for a write that has just expired.
  start_disk_reads(ready);
  send_answers(ready);
}

bool batch_scheduler::admits_background(uint64_t rows, uint64_t bytes) {
  update_pace();
  held_.charge_background(rows, bytes);
  return !closed_ && held_.admits_background();
}

void batch_scheduler::close() {
  run_batch();
  answer_groups ready;
  held_.close(ready);
  backlog_.close(ready);
  parked_.close(ready);
  scans_.close(ready);
  send_answers(ready);
  closed_ = true;
}

} // namespace covey
