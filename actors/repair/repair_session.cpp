#include "covey/actors/repair/repair_session.hpp"

#include "covey/actors/node/disk_trust.hpp"

namespace covey {

namespace {

core::side other(core::side x) {
  return x == core::side::own ? core::side::peer : core::side::own;
}

} // namespace

repair_session::repair_session(repair_context& cx, uint64_t number,
                               core::repair_task work)
  : id(number),
    task(std::move(work)), scope{task.group,
                                 cx.shared_with({task.group, task.peer})},
    began_ms(cx.now_ms()), cx_(cx) {
  exchange_ask ask{id, true, task.group, tree_number, cx_.view->id(), {}};
  if (task.gives) {
    scope.shared = std::make_shared<std::vector<uint16_t>>(task.slots);
    ask.question.ranges = ranges_of(task.slots);
  }
  cx_.send(task.peer, frame_kind::exchange_ask, serialize(ask));
}

errc repair_session::take(exchange_answer& in, size_t bytes) {
  bytes_ += bytes;
  cx_.budget.take(bytes);
  if (!exchange)
    return start(in);
  if (in.code == errc::unavailable)
    return in.code;
  if (in.code != errc::none)
    exchange->failed(core::side::peer, in.answer.id, cx_.now_ms());
  else
    exchange->answered(core::side::peer, std::move(in.answer), cx_.now_ms());
  return errc::none;
}

errc repair_session::start(const exchange_answer& in) {
  const auto& peer = cx_.view->at(task.peer).name;
  if (in.code != errc::none) {
    cx_.node->log->debug("anti-entropy: {} declined a repair: {}", peer,
                         to_string(in.code));
    return in.code;
  }
  if (in.tree_number != tree_number) {
    if (cx_.incompatible.insert(task.peer).second)
      cx_.node->log->warn(
        "anti-entropy: cannot repair with {}: the peer uses Merkle tree format "
        "{}, but this node uses {}; run the same version on all nodes",
        peer, in.tree_number, tree_number);
    return errc::wrong_cluster;
  }
  std::map<uint32_t, core::conflict_policy> policies;
  for (const auto& ks : cx_.view->keyspaces())
    if (ks.group == task.group)
      policies[ks.id] = ks.policy;
  began_ms = cx_.now_ms();
  began_us_ = cx_.node->wall_us();
  auto rules = cx_.config.exchange;
  rules.gives = task.gives;
  exchange.emplace(rules, *scope.shared, task.slots, std::move(policies),
                   began_ms);
  return errc::none;
}

bool repair_session::tick() {
  auto now = cx_.now_ms();
  if (!exchange)
    return now < began_ms + cx_.config.exchange.patience_ms;
  for (auto i = transfers_.begin(); i != transfers_.end();)
    if (auto at = i++;
        now >= at->second.asked_ms + 2 * cx_.config.patience_us / 1000)
      close(at, false);
  exchange->tick(now);
  return true;
}

void repair_session::pump(
  const std::function<void(const core::exchange_question&)>& ask_own) {
  while (cx_.budget.open(cx_.now_ms() * 1000)) {
    auto x = exchange->next_ask(cx_.now_ms());
    if (!x)
      break;
    if (x->whom == core::side::own) {
      ask_own(x->question);
      continue;
    }
    auto bytes
      = serialize(exchange_ask{id, false, 0, 0, {}, std::move(x->question)});
    bytes_ += bytes.size();
    cx_.send(task.peer, frame_kind::exchange_ask, std::move(bytes));
  }
  while (transfers_.size() < cx_.config.max_repairs
         && bytes_in_flight_ < cx_.config.max_repair_bytes
         && cx_.budget.open(cx_.now_ms() * 1000)) {
    auto x = exchange->next_repair();
    if (!x)
      break;
    read(std::move(*x));
  }
}

void repair_session::read(core::exchange_repair what) {
  if (is_planted(cx_.config.planted, planted_bug::repair_backwards))
    what.stale = other(what.stale);
  replica_op op;
  op.id = ++cx_.last_op;
  op.emplace<replica_read>().flushed = true;
  auto& x = transfers_[op.id];
  x = {std::move(what), cx_.now_ms(),
       cx_.node->wall_us() + 2 * cx_.config.patience_us};
  send(other(x.stale), x, std::move(op));
}

void repair_session::write(transfer& x, replica_answer& record) {
  x.bytes = x.key.size() + record.bytes.size();
  x.asked_ms = cx_.now_ms();
  bytes_in_flight_ += x.bytes;
  bytes_ += x.bytes;
  cx_.budget.take(x.bytes);
  replica_op op;
  op.id = record.id;
  auto& body = op.emplace<replica_write>();
  body.record = std::move(record.bytes);
  record.charge = {};
  body.watermark_ms = x.watermark_ms;
  if (x.stale == core::side::peer) {
    cx_.node->worker.counters.exchange_bytes += x.bytes;
    body.watermark_ms = offered_watermark(cx_.node->disk, x.watermark_ms);
  }
  send(x.stale, x, std::move(op));
}

void repair_session::send(core::side to, const transfer& x, replica_op op) {
  op.epoch = cx_.view->id();
  op.deadline_us
    = std::min(x.deadline_us, cx_.node->wall_us() + cx_.config.patience_us);
  op.background = true;
  op.keyspace = x.keyspace;
  op.slot = x.slot;
  op.key = x.key;
  auto shard = core::shard_of(x.slot, cx_.node->shards);
  // The storage shard refuses to read a former slot, or a disk in doubt. Only
  // this node knows that it must mark such records for the receiver.
  auto skips_gate
    = task.gives || (cx_.node->disk.doubt.is_raised() && op.is<replica_read>());
  replica_ops ops{caf::actor_cast<replica_asker_actor>(cx_.self), {}};
  ops.ops.push_back(std::move(op));
  ops.skips_gate = to == core::side::own && skips_gate;
  if (ops.skips_gate)
    cx_.self->send(cx_.with.shards[shard], std::move(ops));
  else if (to == core::side::own)
    cx_.self->send(cx_.with.replicas[shard], std::move(ops));
  else if (cx_.links[task.peer])
    cx_.self->send(cx_.links[task.peer], std::move(ops));
}

void repair_session::take(replica_answers& in) {
  for (auto& a : in.answers) {
    auto i = transfers_.find(a.id);
    if (i == transfers_.end())
      continue;
    if (i->second.bytes != 0) {
      // A handoff need not keep a record that the replica has already purged.
      auto unwanted = task.gives && a.code == errc::outdated;
      // A peer without any reserve left fails the whole transaction. It has not
      // checked the record against its purges, so a doubt here must not end.
      auto is_full = a.code == errc::disk_full;
      if (i->second.stale == core::side::peer)
        is_full = (is_full || a.code == errc::storage_failed)
                  && !cx_.node->disk.doubt.is_raised();
      close(i, a.kind == answer_kind::durable || unwanted, is_full);
    } else if (a.kind == answer_kind::record && !a.bytes.empty()) {
      write(i->second, a);
    } else {
      // A record that has just disappeared is left for a later round.
      close(i, false);
    }
  }
}

void repair_session::close(transfers::iterator i, bool durable, bool refused) {
  const auto& x = i->second;
  bytes_in_flight_ -= x.bytes;
  if (durable && x.stale == core::side::own) {
    ++fetched_;
    ++cx_.node->worker.counters.exchange_fetched;
  } else if (durable) {
    ++sent_;
    ++cx_.node->worker.counters.exchange_sent;
  }
  if (refused)
    exchange->refused(x.id, cx_.now_ms());
  else
    exchange->repaired(x.id, durable, cx_.now_ms());
  transfers_.erase(i);
}

uint64_t repair_session::note_equal(const core::equal_slots& found) {
  auto ago_us = (cx_.now_ms() - found.began_ms) * 1000;
  auto now_us = cx_.node->wall_us();
  // If the two clocks disagree, the earlier time is the safe one.
  auto as_of_us = std::min(now_us - std::min(now_us, ago_us),
                           began_us_ + (found.began_ms - began_ms) * 1000);
  for (auto slot : found.slots)
    cx_.note_equal(task.group, task.peer, slot, as_of_us);
  for (auto slot : found.received) {
    cx_.received.equal(task.group, task.peer, slot, as_of_us);
    cx_.checked.equal(task.group, task.peer, slot, as_of_us);
  }
  for (auto slot : found.checked)
    cx_.checked.equal(task.group, task.peer, slot, as_of_us);
  return as_of_us;
}

void repair_session::tell_equal(const core::equal_slots& found, bool over) {
  const auto& shared = *scope.shared;
  exchange_end out{id, {}, over, found.watermarks};
  // A range stands for the shared slots in it.
  auto next = shared.begin();
  for (auto slot : found.slots) {
    if (next != shared.end() && *next == slot && !out.equal.empty()) {
      out.equal.back().last = slot;
    } else {
      out.equal.push_back({slot, slot});
      next = std::lower_bound(shared.begin(), shared.end(), slot);
    }
    ++next;
  }
  auto bytes = serialize(out);
  bytes_ += bytes.size();
  cx_.send(task.peer, frame_kind::exchange_end, std::move(bytes));
}

void repair_session::finish(bool complete) {
  tell_equal({}, true);
  if (!complete)
    return;
  ++cx_.node->worker.counters.exchanges;
  const auto& p = exchange->progress();
  // The slot mover's requests would flood the log.
  auto is_notable
    = task.why != core::repair_reason::request && sent_ + fetched_ + p.left > 0;
  cx_.node->log->log(
    is_notable ? spdlog::level::info : spdlog::level::debug,
    "anti-entropy: compared {} slots with {} in {} ms: {} differed, {} "
    "records sent, {} fetched, {} kB, {} slots left",
    p.slots, cx_.view->at(task.peer).name, cx_.now_ms() - began_ms, p.differing,
    sent_, fetched_, bytes_ / 1024, p.left);
}

void repair_session::add_progress(wire::RepairReply& out) const {
  if (!exchange)
    return;
  const auto& p = exchange->progress();
  out.set_compared(out.compared() + p.compared);
  out.set_differing(out.differing() + p.differing);
  out.set_left(out.left() + p.left);
  out.set_sent(out.sent() + sent_);
  out.set_fetched(out.fetched() + fetched_);
  out.set_bytes(out.bytes() + bytes_);
}

} // namespace covey
