#include "covey/actors/storage/batch_scheduler.hpp"

#include "covey/actors/node/outbox.hpp"

#include <chrono>
#include <utility>

namespace covey {

namespace {

/// How soon a shard checks again whether its waiting writes may run.
constexpr std::chrono::microseconds pace_interval{2'000};

} // namespace

void batch_scheduler::enqueue(replica_ops&& ops) {
  answer_groups rejected;
  gate_.admit(ops, rejected);
  if (closed_)
    for (const auto& op : ops.ops)
      rejected.add(ops.from, refusal(op.id, errc::shutting_down));
  if (!rejected.empty())
    send_answers(rejected);
  if (closed_ || ops.ops.empty())
    return;
  arrivals_.add(std::move(ops));
  if (arrivals_.is_full())
    run_batch();
  else if (arrivals_.has_reads() || !writes_wait())
    run_batch_when_idle();
  else
    schedule_next_batch();
}

void batch_scheduler::run_arrivals() {
  arrivals_.hurry();
  run_batch();
}

void batch_scheduler::view_changed() {
  for (auto& ops : gate_.view_changed())
    enqueue(std::move(ops));
}

bool batch_scheduler::writes_wait() const {
  // Behind a slow disk, a put must still reach the other replicas.
  auto since_us = durability_.oldest_flush_us();
  return since_us != 0 && arrivals_.writes_can_wait()
         && context_.node->wall_us() - since_us
              < context_.config.max_flush_wait_us;
}

void batch_scheduler::run_batch_when_idle() {
  flush_when_idle(self_, armed_, [this] {
    run_batch();
  });
}

void batch_scheduler::run_batch() {
  open_batch batch;
  execute(batch);
  send_answers(batch.ready);
  schedule_next_batch();
}

void batch_scheduler::execute(open_batch& batch) {
  auto takes_writes = arrivals_.has_writes() && !writes_wait();
  if (!takes_writes && !arrivals_.has_reads() && reads_.empty()
      && batch.writes.empty() && held_.empty() && backlog_.empty()
      && !parked_.has_fetched())
    return;
  ++context_.node->worker.counters.batches;
  auto& ready = batch.ready;
  update_pace();
  continue_backlog(ready);
  add_released(batch);
  if (takes_writes || !batch.writes.empty()) {
    auto writes = arrivals_.take_writes();
    prefetch(writes);
    for (auto& at : writes)
      admit_write(at, batch);
    recycle(writes);
    write(batch.writes, ready);
  }
  recycle(batch.writes);
  // Reads run after the commit, so they never see a write that is rolled back.
  read(ready);
  arrivals_.release();
  start_disk_reads(ready);
  durability_.request_flush(transaction_.sequence());
}

void batch_scheduler::prefetch(const std::vector<located_op>& ops) {
  if (ops.size() < 2)
    return;
  auto hashes = spare_batch<uint64_t>();
  for (const auto& at : ops)
    hashes.push_back(at.key.hash);
  transaction_.session().prefetch(context_.config.shard, hashes);
  recycle(hashes);
}

void batch_scheduler::add_released(open_batch& batch) {
  if (parked_.has_fetched()) {
    std::vector<shard_request> stopped;
    for (auto& request : parked_.release(batch.ready))
      if (!is_write(request.op))
        reads_.push(std::move(request));
      else if (held_.stopped())
        stopped.push_back(std::move(request));
      else
        add_write(arrivals_.keep(std::move(request)), batch);
    held_.hold_again(std::move(stopped), batch.ready);
  }
  while (auto request = held_.release(batch.ready))
    if (auto at = arrivals_.keep(std::move(*request));
        !parked_.park(at, batch.ready))
      add_write(at, batch);
}

void batch_scheduler::admit_write(located_op& at, open_batch& batch) {
  if (!held_.hold(at.from, at.op, batch.ready)
      && !parked_.park(at, batch.ready))
    add_write(at, batch);
}

void batch_scheduler::add_write(const located_op& at, open_batch& batch) {
  batch.bytes += at.op.payload().size();
  if (at.op.is<round_step>()) {
    std::vector<shard_request> runnable;
    rounds_.submit(at.take(), runnable, batch.ready);
    for (auto& request : runnable)
      add_to_batch(batch.writes, arrivals_.keep(std::move(request)));
  } else {
    add_to_batch(batch.writes, at);
  }
  // A transaction must fit into the engine's cache.
  if (batch.bytes >= context_.config.max_batch_bytes) {
    write(batch.writes, batch.ready);
    batch.bytes = 0;
    update_pace();
  }
}

void batch_scheduler::read(answer_groups& ready) {
  if (closed_)
    reads_.reject_all(errc::shutting_down, ready);
  reads_.begin_turn(ready);
  auto reads = arrivals_.take_reads();
  prefetch(reads);
  for (auto& at : reads) {
    auto is_scan = at.op.is<replica_scan>();
    std::string_view record;
    if (is_scan && readers_.ranges)
      scans_.push(at.take(), ready);
    else if (is_scan || !parked_.park(at, ready, &record))
      reads_.serve(at, ready, record);
  }
  recycle(reads);
}

void batch_scheduler::write(std::vector<located_op>& writes,
                            answer_groups& ready) {
  std::vector<shard_request> unwritten;
  if (backlog_.empty())
    unwritten = writer_.write_batch(writes, ready);
  else
    for (const auto& at : writes)
      unwritten.push_back(at.take());
  writes.clear();
  backlog_.append(unwritten, ready);
}

void batch_scheduler::continue_backlog(answer_groups& ready) {
  if (backlog_.empty() || held_.stopped())
    return;
  std::vector<located_op> writes;
  for (auto& request : backlog_.take(ready))
    writes.push_back(arrivals_.keep(std::move(request)));
  backlog_.put_back(writer_.write_batch(writes, ready), ready);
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
  if (held_.empty() && !arrivals_.has_writes()
      && (backlog_.empty() || can_write))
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
  arrivals_.hurry();
  // The new commit comes first. Its coordinator then runs before the links, and
  // each link sends the new records and the acknowledgements together.
  auto commits = arrivals_.has_writes() && self_->mailbox().empty();
  open_batch batch;
  if (commits)
    execute(batch);
  durability_.flushed(sequence, batch.ready);
  send_answers(batch.ready);
  if (commits)
    schedule_next_batch();
  else if (arrivals_.has_writes())
    run_batch_when_idle();
}

void batch_scheduler::tick() {
  writer_.gate().tick();
  transaction_.session().release_files();
  if (closed_)
    return;
  open_batch batch;
  auto& ready = batch.ready;
  held_.prune(ready);
  backlog_.prune(ready);
  parked_.prune(ready);
  scans_.prune(ready);
  for (auto& prepare : rounds_.expire())
    batch.writes.push_back(arrivals_.keep(std::move(prepare)));
  auto has_writes = !batch.writes.empty() || !held_.empty() || !backlog_.empty()
                    || arrivals_.has_writes();
  if (has_writes)
    execute(batch);
  // A scan may have been waiting for a write that has just expired.
  start_disk_reads(ready);
  send_answers(ready);
  if (has_writes)
    schedule_next_batch();
}

bool batch_scheduler::admits_background(uint64_t rows, uint64_t bytes) {
  update_pace();
  held_.charge_background(rows, bytes);
  return !closed_ && held_.admits_background();
}

void batch_scheduler::close() {
  run_arrivals();
  answer_groups ready;
  held_.close(ready);
  backlog_.close(ready);
  parked_.close(ready);
  scans_.close(ready);
  send_answers(ready);
  closed_ = true;
}

} // namespace covey
