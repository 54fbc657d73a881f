#include "covey/actors/storage/storage_shard.hpp"

#include "covey/actors/node/outbox.hpp"
#include "covey/actors/storage/durability_queue.hpp"
#include "covey/actors/storage/held_writes.hpp"
#include "covey/actors/storage/hint_keeper.hpp"
#include "covey/actors/storage/index_rebuilder.hpp"
#include "covey/actors/storage/local_writer.hpp"
#include "covey/actors/storage/parked_requests.hpp"
#include "covey/actors/storage/range_reads.hpp"
#include "covey/actors/storage/read_queue.hpp"
#include "covey/actors/storage/record_store.hpp"
#include "covey/actors/storage/replica_writer.hpp"
#include "covey/actors/storage/round_scheduler.hpp"
#include "covey/actors/storage/scan_queue.hpp"
#include "covey/actors/storage/shard_metadata.hpp"
#include "covey/actors/storage/shard_transaction.hpp"
#include "covey/actors/storage/shard_versions.hpp"
#include "covey/actors/storage/slot_remover.hpp"
#include "covey/actors/storage/sweeper.hpp"
#include "covey/actors/storage/write_gate.hpp"
#include "covey/actors/storage/write_gatherer.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/core/ring/slot.hpp"
#include "covey/storage/caching_session.hpp"
#include "covey/storage/layout.hpp"

#include <chrono>
#include <set>
#include <utility>
#include <vector>

namespace covey {

using storage::status;

namespace {

/// How soon a shard that holds writes checks the pace again.
constexpr std::chrono::microseconds pace_interval{2'000};

/// The operations of one turn, on their way to a transaction.
struct open_batch {
  std::vector<shard_request> writes;
  size_t bytes = 0;
  answer_groups ready;
};

/// Whether the shard replicates a slot that it did not in `previous`.
bool gains_slots(const shard_context& context,
                 const core::cluster_view& previous) {
  const auto& node = *context.node;
  std::set<uint32_t> checked;
  for (const auto& old : previous.keyspaces()) {
    const auto* current = context.find_group(old.group);
    if (current == nullptr || current->slots == old.slots
        || !checked.insert(old.group).second)
      continue;
    for (uint32_t i = 0; i < core::slot_count; ++i) {
      auto slot = static_cast<uint16_t>(i);
      if (core::shard_of(slot, node.shards) == context.config.shard
          && current->at(slot).is_home(node.self)
          && !old.at(slot).is_home(node.self))
        return true;
    }
  }
  return false;
}

} // namespace

/// Collects operations into batches, and passes operations and other messages
/// to the parts of the shard.
class shard_dispatcher {
public:
  shard_dispatcher(storage_shard_actor::pointer self, shard_context context,
                   const flusher_actor& flusher, shard_readers readers)
    : self_(self), readers_(std::move(readers)), context_(std::move(context)),
      transaction_(storage::remember_rows(
                     context_.config.engine->open_session(),
                     context_.config.shard, context_.config.row_cache_bytes),
                   context_.config.shard),
      durability_(
        context_, transaction_.sequence(),
        [self, flusher, shard = context_.config.shard](uint64_t up_to) {
          self->send(flusher, flush_atom::value, shard, up_to);
        }) {}

  storage_shard_actor::behavior_type make_behavior();

private:
  void enqueue(replica_ops&& ops);
  void run_batch_when_idle();
  void run_gathered();
  /// Runs the gathered writes if they are overdue, or sets a timer for them.
  void check_gathered();
  /// Runs `writes`, the operations whose wait is over and those that have just
  /// arrived, and sends the responses.
  void run_batch(std::vector<shard_request> writes = {});
  void add_released(open_batch& batch);
  /// Adds an operation to `batch` unless it has to wait.
  void admit(const replica_asker_actor& from, replica_op& op,
             open_batch& batch);
  void add(shard_request&& request, open_batch& batch);
  /// Gives parked keys and the next scan to idle readers.
  void start_disk_reads(answer_groups& ready);
  void send_fetches();
  /// Schedules another batch if reads or held writes are left.
  void schedule_next_batch();
  /// Runs `batch` as one transaction.
  void write_batch(std::vector<shard_request>& batch, answer_groups& ready);
  status write_one(const replica_op& op, uint64_t now_us, write_outcome& out);
  void send(answer_groups& ready);
  void flushed(uint64_t sequence);
  void tick();
  void continue_rebuild();
  /// Whether the sweeper or the slot remover may write now.
  bool may_clean_up();
  void sweep();
  caf::result<bool> remove_slot(const slot_removal& removal);
  caf::result<hint_page> read_hints(const hint_query& query);
  caf::result<versions_page> list_versions(const versions_query& query);
  void adopt(view_ptr next);
  /// Reads and writes rows of the system table for other actors.
  caf::result<kept_rows> read_rows(const kept_rows_query& query);
  bool write_rows(const kept_rows& rows);
  /// Stops serving. True if the shutdown was recorded as clean.
  bool drain();

  void update_pace() {
    held_.set_pace(transaction_.session().pace(context_.config.shard),
                   gate_.disk_is_full());
  }
  /// While false, anti-entropy is told that no slot is ready.
  bool serves_repair() const {
    return !drained_ && !durability_.is_congested();
  }
  /// Delays a response until all commits so far are on disk, because
  /// anti-entropy must compare only durable data.
  template <class Page>
  void deliver_after_flush(caf::typed_response_promise<Page> promise,
                           Page page) {
    durability_.after_flush(transaction_.sequence(),
                            [promise, held = std::move(page)]() mutable {
                              promise.deliver(std::move(held));
                            });
  }
  template <class Page>
  caf::typed_response_promise<Page> after_flush(Page page) {
    auto promise = self_->make_response_promise<Page>();
    deliver_after_flush(promise, std::move(page));
    return promise;
  }

  storage_shard_actor::pointer self_;
  shard_readers readers_;
  shard_context context_;
  shard_transaction transaction_;
  durability_queue durability_;
  shard_metadata metadata_{context_, transaction_};
  record_store records_{context_, transaction_, metadata_};
  hint_keeper hints_{context_, transaction_, metadata_, records_};
  local_writer local_{context_, metadata_, records_, hints_};
  replica_writer replicated_{context_, transaction_, metadata_, records_};
  read_queue reads_{context_, metadata_, records_, durability_};
  round_scheduler rounds_{context_};
  write_gate gate_{context_};
  write_gatherer gatherer_{context_, durability_};
  held_writes held_{context_};
  parked_requests parked_{context_, transaction_.session(),
                          readers_.keys.size()};
  scan_queue scans_{context_, reads_, parked_};
  range_reads ranges_{self_, readers_.ranges};
  sweeper sweeper_{context_, transaction_, metadata_.watermarks, records_};
  slot_remover remover_{context_, transaction_, records_, durability_};
  index_rebuilder rebuilder_{context_.config.shard, metadata_.filter,
                             metadata_.trees};
  std::vector<replica_ops> queue_;
  size_t queued_ops_ = 0;
  /// A `go` message to this actor is in flight.
  bool armed_ = false;
  /// When the next `go` message for held writes is due.
  uint64_t pace_check_us_ = 0;
  /// The reader is scanning the sweeper's next slots.
  bool sweep_pending_ = false;
  bool drained_ = false;
  bool closed_cleanly_ = false;
};

void shard_dispatcher::enqueue(replica_ops&& ops) {
  auto known = queue_.size();
  gatherer_.submit(std::move(ops), queue_);
  for (auto i = known; i < queue_.size(); ++i)
    queued_ops_ += queue_[i].ops.size();
  if (queued_ops_ >= context_.config.max_batch)
    run_batch();
  else if (!queue_.empty())
    run_batch_when_idle();
  check_gathered();
}

void shard_dispatcher::run_gathered() {
  if (gatherer_.release(queue_))
    run_batch();
}

void shard_dispatcher::check_gathered() {
  if (gatherer_.is_overdue())
    run_gathered();
  else if (auto delay = gatherer_.start_timer())
    self_->delayed_send(self_, *delay, go_atom::value);
}

void shard_dispatcher::run_batch_when_idle() {
  flush_when_idle(self_, armed_, [this] {
    run_batch();
  });
}

void shard_dispatcher::run_batch(std::vector<shard_request> writes) {
  if (queue_.empty() && reads_.empty() && writes.empty() && held_.empty()
      && !parked_.has_fetched())
    return;
  ++context_.node->worker.counters.batches;
  open_batch batch;
  batch.writes = std::move(writes);
  auto& ready = batch.ready;
  update_pace();
  add_released(batch);
  for (auto& ops : std::exchange(queue_, {}))
    for (auto& op : ops.ops)
      admit(ops.from, op, batch);
  queued_ops_ = 0;
  write_batch(batch.writes, ready);
  if (drained_)
    reads_.reject_all(errc::shutting_down, ready);
  // Reads run after the commit, so they never see a write that is rolled back.
  reads_.serve(ready);
  start_disk_reads(ready);
  send(ready);
  durability_.request_flush(transaction_.sequence());
  schedule_next_batch();
}

void shard_dispatcher::add_released(open_batch& batch) {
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

void shard_dispatcher::admit(const replica_asker_actor& from, replica_op& op,
                             open_batch& batch) {
  auto& ready = batch.ready;
  auto waits = [&] {
    return (is_write(op) && held_.hold(from, op, ready))
           || (!op.is<replica_scan>() && parked_.park(from, op, ready));
  };
  if (drained_)
    ready.add(from, refusal(op.id, errc::shutting_down));
  else if (readers_.ranges && op.is<replica_scan>())
    scans_.push({from, std::move(op)}, ready);
  else if (!waits())
    add({from, std::move(op)}, batch);
}

void shard_dispatcher::add(shard_request&& request, open_batch& batch) {
  if (!is_write(request.op)) {
    reads_.push(std::move(request));
    return;
  }
  batch.bytes += request.op.payload().size();
  if (request.op.is<round_step>())
    rounds_.submit(std::move(request), batch.writes, batch.ready);
  else
    batch.writes.push_back(std::move(request));
  // A transaction must fit into the engine's cache.
  if (batch.bytes >= context_.config.max_batch_bytes) {
    write_batch(batch.writes, batch.ready);
    batch.writes.clear();
    batch.bytes = 0;
    update_pace();
  }
}

void shard_dispatcher::start_disk_reads(answer_groups& ready) {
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
        send(answers);
      },
      ignore_reader_exit);
}

void shard_dispatcher::send_fetches() {
  while (auto fetch = parked_.next_fetch())
    self_
      ->request(readers_.keys[fetch->reader], caf::infinite,
                std::move(fetch->query))
      .then(
        [this, reader = fetch->reader](uint64_t count) {
          parked_.fetched(reader, count);
          send_fetches();
          run_batch_when_idle();
        },
        ignore_reader_exit);
}

void shard_dispatcher::schedule_next_batch() {
  if (!reads_.empty() && !armed_) {
    armed_ = true;
    // The delay lets other actors on this thread run first.
    self_->delayed_send(self_, std::chrono::microseconds{1}, go_atom::value);
  }
  if (held_.empty())
    return;
  // Does not set `armed_`, which would make reads wait for this message.
  if (auto now_us = context_.node->wall_us(); now_us >= pace_check_us_) {
    pace_check_us_ = now_us + pace_interval.count();
    self_->delayed_send(self_, pace_interval, go_atom::value);
  }
}

void shard_dispatcher::write_batch(std::vector<shard_request>& batch,
                                   answer_groups& ready) {
  gate_.admit(batch, durability_.unflushed_bytes(), ready);
  if (batch.empty())
    return;
  auto planted = context_.config.planted;
  auto now_us = context_.node->wall_us();
  auto old_sequence = transaction_.sequence();
  std::vector<write_outcome> outcomes(batch.size());
  auto report_committed = [&] {
    for (size_t i = 0; i < batch.size(); ++i)
      if (outcomes[i].committed.kind == answer_kind::committed)
        ready.add(batch[i].from, std::move(outcomes[i].committed));
  };
  auto lost_dots = false;
  auto write_all = [&] {
    if (gate_.disk_is_full())
      transaction_.session().make_room();
    auto result = status::ok;
    for (size_t i = 0; i < batch.size() && result == status::ok; ++i) {
      result = write_one(batch[i].op, now_us, outcomes[i]);
      lost_dots = outcomes[i].lost_dots;
    }
    if (planted == planted_bug::send_before_commit) {
      report_committed();
      send(ready);
    }
    return result;
  };
  if (auto result = transaction_.run_counted(write_all); result != status::ok) {
    // No dot of the failed batch has left the shard.
    if (lost_dots)
      metadata_.renew_incarnation(
        "a request refers to writes that this shard has no record of");
    gate_.reject(batch, result, ready);
    return;
  }
  gate_.succeeded();
  if (planted != planted_bug::send_before_commit)
    report_committed();
  auto sequence = transaction_.sequence();
  for (size_t i = 0; i < batch.size(); ++i) {
    auto& out = outcomes[i];
    if (out.durable.kind == answer_kind::failed) {
      ready.add(batch[i].from, std::move(out.durable));
      continue;
    }
    if (sequence > old_sequence && planted != planted_bug::ack_before_flush)
      durability_.written(sequence, out.key_hash, batch[i].op.payload().size());
    durability_.respond(out.key_hash, batch[i], std::move(out.durable), ready);
  }
}

status shard_dispatcher::write_one(const replica_op& op, uint64_t now_us,
                                   write_outcome& out) {
  auto at = locate(*context_.view, op);
  out.key_hash = core::hash64(at.key);
  metadata_.trees.prefetch(at.key);
  // Checked just before a dot is assigned: a node that was paused must not
  // execute a write that its client has abandoned.
  if (op.deadline_us < now_us
      && context_.config.planted != planted_bug::ignore_deadline)
    return out.reject(refusal(op.id, errc::deadline_expired));
  if (const auto* body = op.find<replica_put>())
    return local_.put(at, *body, out);
  if (const auto* body = op.find<replica_write>())
    return replicated_.merge(at, *body, {}, out);
  if (const auto* body = op.find<replica_prepare>())
    return replicated_.prepare(at, *body, out);
  if (const auto* body = op.find<replica_accept>())
    return replicated_.merge(at, *body, *body, out);
  if (const auto* body = op.find<replica_release>())
    return replicated_.release(at, *body, out);
  if (const auto* body = op.find<replica_hint>())
    return hints_.store(at, *body, out);
  if (const auto* body = op.find<replica_mark>())
    return hints_.mark(at, *body, out);
  if (const auto* body = op.find<replica_restore>())
    return local_.restore(at, *body, out);
  return out.reject(
    refusal(op.id, errc::bad_message, "a shard cannot execute this operation"));
}

void shard_dispatcher::send(answer_groups& ready) {
  ready.take_all([this](const auto& to, auto answers) {
    self_->send(to, replica_answers{context_.node->self, std::move(answers)});
  });
}

void shard_dispatcher::flushed(uint64_t sequence) {
  answer_groups ready;
  durability_.flushed(sequence, ready);
  send(ready);
}

void shard_dispatcher::tick() {
  gate_.tick();
  if (drained_)
    return;
  answer_groups ready;
  held_.prune(ready);
  parked_.prune(ready);
  scans_.prune(ready);
  if (auto prepares = rounds_.expire(); !prepares.empty() || !held_.empty())
    run_batch(std::move(prepares));
  // A scan may have been waiting for a write that has just expired.
  start_disk_reads(ready);
  send(ready);
  replicated_.remove_obsolete_promises();
  continue_rebuild();
  hints_.publish_oldest(durability_);
  sweep();
  if (auto records = metadata_.trees.records())
    metadata_.filter.rebuild_if_stale(*records);
}

void shard_dispatcher::continue_rebuild() {
  auto query = rebuilder_.next_query();
  if (!query)
    return;
  self_->request(readers_.table, caf::infinite, std::move(*query))
    .then(
      [this](rows_page& page) {
        rebuilder_.take(page);
        // A failed scan is retried at the next tick.
        if (page.ok && !drained_)
          continue_rebuild();
      },
      ignore_reader_exit);
}

bool shard_dispatcher::may_clean_up() {
  update_pace();
  auto [rows, bytes] = records_.take_cleanup_size();
  held_.charge_background(rows, bytes);
  return !drained_ && held_.admits_background();
}

void shard_dispatcher::sweep() {
  if (!ranges_.has_reader()) {
    if (may_clean_up())
      sweeper_.tick();
    return;
  }
  if (sweep_pending_)
    return;
  auto reads = sweeper_.plan();
  if (!may_clean_up())
    return;
  sweep_pending_ = true;
  ranges_.prefetch(std::move(reads), [this] {
    sweep_pending_ = false;
    if (may_clean_up())
      sweeper_.sweep_planned();
  });
}

caf::result<bool> shard_dispatcher::remove_slot(const slot_removal& removal) {
  if (ranges_.is_full() || !may_clean_up())
    return false;
  auto promise = self_->make_response_promise<bool>();
  ranges_.prefetch(remover_.reads_of(removal),
                   [this, promise, removal]() mutable {
                     promise.deliver(may_clean_up() && remover_.step(removal));
                   });
  return promise;
}

caf::result<hint_page> shard_dispatcher::read_hints(const hint_query& query) {
  if (ranges_.is_full())
    return caf::make_error(errc::overloaded);
  auto promise = self_->make_response_promise<hint_page>();
  ranges_.prefetch(
    metadata_.hints.reads_of(query), [this, promise, query]() mutable {
      promise.deliver(drained_ ? hint_page{} : hints_.read(query));
    });
  return promise;
}

caf::result<versions_page>
shard_dispatcher::list_versions(const versions_query& query) {
  auto promise = self_->make_response_promise<versions_page>();
  // The watermark must not be newer than the records that it is sent with.
  auto respond = [this, promise,
                  watermark_ms = metadata_.watermarks.of(
                    {query.group, query.slot})](versions_page page) {
    if (!serves_repair())
      page = {};
    page.watermark_ms = watermark_ms;
    deliver_after_flush(promise, std::move(page));
  };
  auto table = context_.config.shard;
  if (!serves_repair() || ranges_.is_full())
    respond({});
  else if (ranges_.has_reader())
    ranges_.read_versions(table, query, respond);
  else
    respond(read_versions(transaction_.session(), table, query));
  return promise;
}

void shard_dispatcher::adopt(view_ptr next) {
  auto previous = std::exchange(context_.view, std::move(next));
  if (drained_)
    return;
  // The records of a returning slot may contain dots of this incarnation that
  // the shard no longer stores.
  if (gains_slots(context_, *previous))
    metadata_.renew_incarnation("it was assigned new slots");
  sweeper_.view_changed(*previous);
  remover_.view_changed();
}

caf::result<kept_rows>
shard_dispatcher::read_rows(const kept_rows_query& query) {
  kept_rows result;
  for (const auto& name : query.names) {
    std::string_view bytes;
    auto found = transaction_.session().get(storage::system_table,
                                            storage::kept_row(name), bytes);
    if (found == status::ok)
      result.rows.emplace_back(name, bytes);
    else if (found != status::not_found)
      return caf::make_error(errc::storage_failed);
  }
  return result;
}

bool shard_dispatcher::write_rows(const kept_rows& rows) {
  auto write_all = [&] {
    transaction_.advance();
    auto result = status::ok;
    for (const auto& [name, bytes] : rows.rows)
      if (result == status::ok)
        result = transaction_.session().put(storage::system_table,
                                            storage::kept_row(name), bytes);
    return result;
  };
  if (transaction_.run(write_all) != status::ok)
    return false;
  // The rows hold votes, which must be durable even if fsync is disabled.
  context_.config.engine->sync();
  durability_.request_flush(transaction_.sequence());
  return true;
}

bool shard_dispatcher::drain() {
  gatherer_.release(queue_);
  run_batch();
  answer_groups ready;
  held_.close(ready);
  parked_.close(ready);
  scans_.close(ready);
  send(ready);
  if (!std::exchange(drained_, true) && metadata_.close()) {
    flushed(transaction_.sequence());
    closed_cleanly_ = true;
  }
  return closed_cleanly_;
}

storage_shard_actor::behavior_type shard_dispatcher::make_behavior() {
  return {
    [this](const kept_rows_query& query) {
      return read_rows(query);
    },
    [this](const kept_rows& rows) {
      return !drained_ && write_rows(rows);
    },
    [this](replica_ops& ops) {
      enqueue(std::move(ops));
    },
    [this](view_atom, view_ptr& next) {
      run_gathered();
      adopt(std::move(next));
    },
    [this](flushed_atom, uint64_t sequence) {
      // Committing first lets one message carry both the new writes and the
      // acknowledgements to each peer.
      gatherer_.on_flush();
      run_gathered();
      flushed(sequence);
    },
    [this](renew_atom) {
      metadata_.renew_incarnation(
        "a peer has seen a later boot generation of this node");
    },
    [this](known_atom, const known_counters& known) {
      for (const auto& dot : known.dots)
        if (dot.inc == metadata_.identity.incarnation()
            && dot.counter > metadata_.identity.counter())
          metadata_.renew_incarnation(
            "a peer has seen writes that this shard has no record of");
    },
    [this](known_atom, const incarnation_list& list) {
      return metadata_.peers.find(list);
    },
    [this](go_atom) {
      armed_ = false;
      check_gathered();
      run_batch();
    },
    [this](tick_atom) {
      check_gathered();
      tick();
    },
    [this](const hint_query& query) {
      return read_hints(query);
    },
    [this](const hint_removal& removal) {
      if (!drained_)
        metadata_.hints.remove(transaction_, removal);
    },
    [this](const repair_mark_query&) {
      return drained_ ? repair_mark_list{}
                      : metadata_.hints.marks(transaction_.session());
    },
    [this](const repair_mark_removal& removal) {
      if (!drained_)
        metadata_.hints.unmark(transaction_, removal);
    },
    [this](const held_slots_query&) {
      return drained_ ? held_slots{} : metadata_.trees.held();
    },
    [this](const slot_removal& removal) {
      return remove_slot(removal);
    },
    [this](const watermark_list& proven) {
      sweeper_.raise_watermarks(proven);
    },
    [this](const roots_query& query) {
      return after_flush(serves_repair() ? metadata_.trees.roots(query)
                                         : roots_page{});
    },
    [this](const leaves_query& query) {
      return after_flush(serves_repair() ? metadata_.trees.leaves(query)
                                         : leaves_page{});
    },
    [this](const versions_query& query) {
      return list_versions(query);
    },
    [this](drain_atom) {
      return drain();
    },
  };
}

storage_shard_state::storage_shard_state() = default;
storage_shard_state::~storage_shard_state() = default;

storage_shard_actor::behavior_type
storage_shard(loop_pointer<storage_shard_actor, storage_shard_state> self,
              const storage_shard_config& config, const node_context_ptr& node,
              const flusher_actor& flusher, const shard_readers& readers) {
  self->state.dispatcher = std::make_unique<shard_dispatcher>(
    self, shard_context{config, node, node->newest_view()}, flusher, readers);
  return self->state.dispatcher->make_behavior();
}

} // namespace covey
