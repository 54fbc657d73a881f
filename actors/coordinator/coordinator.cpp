#include "covey/actors/coordinator/coordinator.hpp"

#include "covey/actors/node/disk_trust.hpp"
#include "covey/actors/node/outbox.hpp"

#include <algorithm>
#include <utility>

namespace covey {

namespace {

/// Whether the failure `a` reports a newer epoch for which `r` must wait.
bool needs_newer_epoch(const pending_request& r, const ticket& sent,
                       const replica_answer& a) {
  if (a.code != errc::stale_epoch || sent.purpose == op_purpose::local_hint)
    return false;
  if (r.is<pending_put>())
    return r.as<pending_put>().committed() && !r.as<pending_put>().parked;
  if (r.is<pending_get>())
    return !r.as<pending_get>().progress.answered();
  return r.is<pending_scan>() || r.is<reading_put>();
}

/// Adds a failure for each operation that `r` may have sent to `place`.
void add_lost_operations(const pending_request& r, uint8_t place,
                         std::vector<replica_answer>& out) {
  auto add = [&](op_purpose::type why) {
    out.push_back(
      refusal(r.ticket_for(place, why).pack(), errc::connection_lost));
  };
  if (r.is<pending_put>() && r.as<pending_put>().committed())
    add(place < r.home_count() ? op_purpose::request : op_purpose::remote_hint);
  if (r.is<reading_put>())
    add(op_purpose::prior_read);
  if (r.is<forwarded_put>())
    add(op_purpose::forward);
  if (r.is<pending_get>() || r.is<pending_scan>())
    add(op_purpose::request);
  if (r.is<pending_get>())
    add(op_purpose::repair);
}

/// Takes the operation out of a write that this node has not executed.
std::unique_ptr<client_op> take_unexecuted_write(pending_request& r) {
  if (r.is<early_put>())
    return std::move(r.as<early_put>().op);
  if (r.is<reading_put>())
    return std::move(r.as<reading_put>().op);
  auto& put = r.as<forwarded_put>();
  r.maybe_written = r.maybe_written || put.awaited != 0;
  return std::move(put.op);
}

/// Most steps only wait, and need not be carried out.
bool needs_action(const pending_request& r, next_step step) {
  return step != next_step::wait || r.is<pending_scan>();
}

} // namespace

coordinator_state::coordinator_state(coordinator_actor::pointer self,
                                     const coordinator_config& config,
                                     const node_context_ptr& node,
                                     const std::vector<replica_actor>& replicas)
  : self_(self), cx_(node, config, replicas) {}

void coordinator_state::admit(const client_asker_actor& from, client_op& op) {
  auto* write = op.find<client_write>();
  auto reject = [&](errc code) {
    auto maybe_written = write != nullptr && write->repeated;
    cx_.responses.add(from, op.id, op.verb(),
                      error_response(code, {}, maybe_written));
  };
  if (op.deadline_us < cx_.now_us)
    return reject(errc::deadline_expired);
  if (cx_.router.view()->id() < op.epoch) {
    ++cx_.node->worker.counters.waited_for_epoch;
    ++cx_.node->cluster.epochs_missed;
    if (!early_.admit(from, op, op.size(), cx_.now_us))
      reject(errc::behind);
    return;
  }
  if (write != nullptr
      && (write->asked_us == 0 || write->asked_us > cx_.now_us))
    write->asked_us = cx_.now_us;
  ticket t;
  auto* r = requests_.add(t);
  if (r == nullptr)
    return reject(errc::overloaded);
  r->own = t;
  r->from = from;
  if (auto step = begin(*r, op); needs_action(*r, step))
    advance(*r, step);
}

next_step coordinator_state::begin(pending_request& r, client_op& op) {
  auto reject = [&](errc code, std::string text = {}) {
    cx_.responses.reject(r, code, std::move(text));
    return next_step::finish;
  };
  r.id = op.id;
  r.verb = op.verb();
  if (!op.local.empty())
    r.local = op.local;
  r.key = op.key;
  r.latest_only = op.latest_only;
  r.started_us = cx_.now_us;
  r.deadline_us = op.deadline_us;
  auto* write = op.find<client_write>();
  if (write != nullptr)
    r.maybe_written = write->repeated = r.maybe_written || write->repeated;
  else
    r.records = op.as<client_read>().records;
  const auto* scan = op.find<client_scan>();
  if (const auto* get = op.find<client_get>())
    r.accepts_plain = get->accepts_plain && r.latest_only && !r.records;
  auto slot = scan != nullptr ? scan->slot : op.key_slot;
  if (!cx_.planner.locate(r, op.keyspace, slot))
    return reject(errc::unknown_keyspace);
  r.level = op.level;
  if (r.level.level == core::consistency_level::keyspace_default)
    r.level
      = write != nullptr ? r.keyspace->default_write : r.keyspace->default_read;
  const auto* need = cx_.planner.requirement(r);
  if (need == nullptr)
    return reject(errc::unknown_level,
                  core::to_string(r.level) + " cannot be met by the "
                    + std::to_string(r.home_count()) + " replicas of keyspace "
                    + r.keyspace->name);
  if (write == nullptr)
    return scan != nullptr ? scans_.start(r, *scan, *need)
                           : reads_.start(r, *need);
  auto mergeable = r.keyspace->is_mergeable();
  if (auto* mutation = op.find<client_mutate>();
      mutation != nullptr && !mergeable) {
    updates_.start(r, *mutation);
    return next_step::finish;
  }
  // Clients retry neither this error nor its Redis form.
  if (write->repeated && !cx_.may_repeat(r, op))
    return reject(errc::timed_out,
                  "an earlier attempt of this write may have been applied, and "
                  "a mergeable keyspace never repeats one; read the key");
  const auto& disk = cx_.node->disk;
  if (!may_build_on_disk(disk, cx_.config.planted))
    return write->forwarded ? reject(errc::disk_lost) : forwards_.start(r, op);
  auto executes_here
    = cx_.router.is_replica(r.list)
        ? write->forwarded || !disk.full || may_use_reserve(*cx_.node, op)
        : write->forwarded && write->parked && !mergeable
            && cx_.router.own_place(r.list);
  if (executes_here)
    return writes_.start(r, op, *need);
  return write->forwarded ? reject(errc::not_owner) : forwards_.start(r, op);
}

void coordinator_state::advance(pending_request& r, next_step step) {
  switch (step) {
    case next_step::wait:
      if (r.is<pending_scan>())
        for (auto& read : scans_.take_reads())
          admit(caf::actor_cast<client_asker_actor>(self_), read);
      return;
    case next_step::finish:
      // The copy outlives the request.
      return requests_.remove(ticket{r.own});
    case next_step::await_replicas:
      r.awaits_epoch = true;
      return awaiting_replicas_.push_back(r.own);
    case next_step::await_epoch:
      r.awaits_epoch = true;
      // The epoch may already be here and show no change for this slot: a
      // replica that has skipped epochs cannot know that.
      if (cx_.planner.is_outdated(r))
        advance(r, replan(r));
      return;
    case next_step::replan:
      return advance(r, replan(r));
    case next_step::forward:
      return advance(r, forwards_.start(r, *take_unexecuted_write(r)));
    case next_step::execute_as_fallback:
      return advance(r, writes_.start(r, *take_unexecuted_write(r),
                                      *cx_.planner.requirement(r)));
  }
}

void coordinator_state::on_response(core::member_index from,
                                    replica_answer& a) {
  if (update_runner::owns(a.id))
    return updates_.runner().on_answer(from, a);
  auto sent = ticket::unpack(a.id);
  auto* r = requests_.find(sent);
  if (r == nullptr || r->is<joined_get>())
    return;
  r->contested = r->contested || a.contested;
  auto step = next_step::wait;
  if (sent.plan == r->plan)
    step = dispatch(*r, sent, a);
  // A durable write counts under any plan, unless `from` was only its relay.
  else if (r->is<pending_put>() && sent.purpose == op_purpose::request
           && a.kind == answer_kind::durable)
    step = writes_.on_earlier_ack(*r, from);
  if (needs_action(*r, step))
    advance(*r, step);
}

next_step coordinator_state::dispatch(pending_request& r, const ticket& sent,
                                      replica_answer& a) {
  // While a request waits for a new plan, only writes in flight continue.
  if (sent.place >= r.list.size
      || (r.awaits_epoch && !r.is<pending_put>() && !r.is<forwarded_put>()))
    return next_step::wait;
  if (a.kind == answer_kind::failed) {
    if (needs_newer_epoch(r, sent, a)) {
      ++cx_.node->cluster.epochs_missed;
      return next_step::await_epoch;
    }
    if (a.code != errc::none && sent.place < r.home_count()
        && sent.purpose != op_purpose::local_hint)
      r.failures[sent.place] = a.code;
  }
  if (r.is<pending_put>() || r.is<reading_put>())
    return writes_.on_response(r, sent, a);
  if (r.is<pending_get>())
    return reads_.on_response(r, sent, a);
  if (r.is<forwarded_put>())
    return forwards_.on_response(r, sent, a);
  return r.is<pending_scan>() ? scans_.on_response(r, sent, a)
                              : next_step::wait;
}

void coordinator_state::tick() {
  cx_.router.latencies().tick(cx_.now_us);
  updates_.runner().tick();
  release_unused_views();
  if (requests_.size() == 0)
    return;
  resume_waiting(std::nullopt);
  requests_.each([this](const ticket&, pending_request& r) {
    advance(r, tick_request(r));
  });
}

next_step coordinator_state::tick_request(pending_request& r) {
  r.check_invariants();
  if (cx_.now_us >= r.deadline_us)
    return expire(r);
  if (r.is<pending_put>())
    return writes_.on_tick(r);
  if (r.awaits_epoch
      || cx_.elapsed_us(r) < cx_.config.patience_us * (r.impatient + 1))
    return next_step::wait;
  ++r.impatient;
  if (r.is<pending_get>())
    return reads_.hedge(r);
  if (r.is<reading_put>())
    return writes_.hedge(r);
  if (r.is<forwarded_put>())
    return forwards_.hedge(r);
  return r.is<pending_scan>() ? scans_.hedge(r) : next_step::wait;
}

next_step coordinator_state::expire(pending_request& r) {
  for (uint8_t i = 0; i < r.home_count(); ++i)
    if (r.failures[i] == errc::none && cx_.router.reachable(r.list[i]))
      r.failures[i] = errc::timed_out;
  if (r.is<pending_put>() || r.is<reading_put>())
    return writes_.on_deadline(r);
  if (r.is<pending_scan>())
    return scans_.fail(r, errc::timed_out);
  if (r.verb == client_verb::put) {
    cx_.respond(r, error_response(errc::timed_out, {},
                                  r.maybe_written || r.is<forwarded_put>()));
    return next_step::finish;
  }
  for (const auto& t : reads_.on_deadline(r)) {
    auto* get = requests_.find(t);
    if (get == nullptr || get->deadline_us <= cx_.now_us)
      continue;
    get->started_us = cx_.now_us;
    get->impatient = 0;
    advance(*get, cx_.planner.is_outdated(*get)
                    ? next_step::replan
                    : reads_.read(*get, *cx_.planner.requirement(*get)));
  }
  return next_step::finish;
}

next_step coordinator_state::replan(pending_request& r) {
  // A write that a shard may be executing is planned again when it responds. A
  // request that has used up its plans ends at its deadline.
  if ((r.is<pending_put>() && !r.as<pending_put>().committed())
      || r.plan == ticket::max_plan
      || (r.is<forwarded_put>() && forwards_.must_await_response(r)))
    return next_step::wait;
  ++cx_.node->worker.counters.replanned;
  if (r.is<pending_put>()) {
    auto step = writes_.replan(r);
    return step ? *step : expire(r);
  }
  if (r.verb != client_verb::put)
    return r.is<pending_scan>() ? scans_.replan(r) : reads_.replan(r);
  r.next_plan();
  auto op = take_unexecuted_write(r);
  auto& write = op->as<client_write>();
  write.parked = write.parked && write.forwarded;
  return begin(r, *op);
}

void coordinator_state::adopt(view_ptr next) {
  old_views_.push_back(cx_.router.view());
  cx_.router.set_view(std::move(next));
  // Requests move to their new replicas before removed members fail them.
  requests_.each([this](const ticket&, pending_request& r) {
    if (!r.is<joined_get>() && cx_.planner.is_outdated(r))
      advance(r, next_step::replan);
  });
  const auto& view = *cx_.router.view();
  for (core::member_index m = 0; m < view.members(); ++m)
    if (cx_.router.link(m) != nullptr
        && view.at(m).state == core::member_state::removed)
      on_disconnect(m);
  for (auto& x : early_.leave())
    admit(x.from, x.op);
}

void coordinator_state::release_unused_views() {
  auto unused = [this](const view_ptr& view) {
    auto used = false;
    requests_.each([&](const ticket&, const pending_request& r) {
      used = used || r.view == view.get();
    });
    return !used;
  };
  old_views_.erase(std::remove_if(old_views_.begin(), old_views_.end(), unused),
                   old_views_.end());
}

void coordinator_state::resume_waiting(
  std::optional<core::member_index> connected) {
  for (const auto& t : std::exchange(awaiting_replicas_, {})) {
    auto* r = requests_.find(t);
    if (r == nullptr || !r->awaits_epoch)
      continue;
    if ((connected && r->list.is_home(*connected))
        || !cx_.router.expects_replica(r->list, cx_.now_us))
      advance(*r, next_step::replan);
    else
      awaiting_replicas_.push_back(t);
  }
}

void coordinator_state::on_disconnect(core::member_index m) {
  cx_.router.set_link(m, replica_actor{});
  updates_.runner().on_disconnect(m);
  std::vector<replica_answer> lost;
  requests_.each([&](const ticket&, const pending_request& r) {
    for (uint8_t i = 0; i < r.list.size; ++i)
      if (r.list[i] == m)
        add_lost_operations(r, i, lost);
  });
  for (auto& a : lost)
    on_response(m, a);
}

void coordinator_state::relay(replica_ops& ops) {
  std::map<core::member_index, std::vector<replica_op>> batches;
  replica_answers refused{cx_.node->self, {}};
  for (auto& op : ops.ops) {
    auto targets = std::exchange(op.as<record_transfer>().relay_to, {});
    auto m = cx_.router.view()->member_of(targets.front().first);
    if (m && *m != cx_.node->self && cx_.router.reachable(*m))
      batches[*m].push_back(std::move(op));
    else
      refused.answers.push_back(refusal(op.id, errc::unavailable));
  }
  for (auto& [m, batch] : batches)
    self_->send(cx_.router.link(m), replica_ops{ops.from, std::move(batch)});
  if (!refused.answers.empty())
    self_->send(ops.from, std::move(refused));
}

void coordinator_state::flush() {
  using std::chrono::microseconds;
  if (cx_.new_gets != 0)
    cx_.node->worker.counters.gets += std::exchange(cx_.new_gets, 0);
  if (cx_.new_puts != 0)
    cx_.node->worker.counters.puts += std::exchange(cx_.new_puts, 0);
  if (!updates_.runner().is_idle() && updates_.advance())
    self_->delayed_send(self_, microseconds{update_runner::pause_us},
                        go_atom::value);
  reads_.on_flush();
  if (auto due_us = reads_.next_hedge_us(); due_us && !hedge_scheduled_) {
    hedge_scheduled_ = true;
    auto wait_us = std::min(*due_us - std::min(*due_us, cx_.now_us),
                            cx_.config.patience_us.get());
    self_->delayed_send(self_,
                        microseconds(std::max(wait_us, cx_.config.hurry_us)),
                        hurry_atom::value);
  }
  cx_.router.take_batches([&](core::member_index m, const replica_actor& to,
                              std::vector<replica_op> ops) {
    if (to != nullptr) {
      self_->send(to, replica_ops{caf::actor_cast<replica_asker_actor>(self_),
                                  std::move(ops)});
      return;
    }
    replica_answers lost{m, {}};
    for (const auto& op : ops)
      lost.answers.push_back(refusal(op.id, errc::connection_lost));
    self_->send(self_, std::move(lost));
  });
  cx_.responses.take_batches([this](const auto& to, auto responses) {
    self_->send(to, client_answers{std::move(responses)});
  });
}

template <class Work>
void coordinator_state::handle(Work work) {
  cx_.read_clock();
  work();
  flush_when_idle(self_, flush_scheduled_, [this] {
    flush();
  });
}

coordinator_actor::behavior_type coordinator_state::make_behavior() {
  return {
    [this](client_ops& batch) {
      handle([&] {
        for (auto& op : batch.ops)
          admit(batch.from, op);
        recycle(batch.ops);
      });
    },
    [this](replica_answers& batch) {
      handle([&] {
        for (auto& a : batch.answers)
          on_response(batch.from, a);
        recycle(batch.answers);
      });
    },
    [this](replica_ops& batch) {
      relay(batch);
    },
    [this](client_answers& batch) {
      handle([&] {
        for (auto& a : batch.answers)
          scans_.on_read_response(a);
        for (auto& read : scans_.take_reads())
          admit(caf::actor_cast<client_asker_actor>(self_), read);
      });
    },
    [this](peer_up_atom, uint16_t member, const replica_actor& link) {
      handle([&] {
        cx_.router.set_link(member, link);
        resume_waiting(member);
      });
    },
    [this](peer_down_atom, uint16_t member) {
      handle([&] {
        on_disconnect(member);
      });
    },
    [this](liveness_atom, liveness_ptr& liveness) {
      cx_.router.set_liveness(std::move(liveness));
    },
    [this](view_atom, view_ptr& next) {
      handle([&] {
        adopt(std::move(next));
      });
    },
    [this](go_atom) {
      flush_scheduled_ = false;
      cx_.read_clock();
      flush();
    },
    [this](hurry_atom) {
      hedge_scheduled_ = false;
      handle([&] {
        reads_.hedge_due();
      });
    },
    [this](tick_atom) {
      handle([&] {
        tick();
      });
    },
  };
}

coordinator_actor::behavior_type
coordinator(loop_pointer<coordinator_actor, coordinator_holder> self,
            const coordinator_config& config, const node_context_ptr& node,
            const std::vector<replica_actor>& replicas) {
  return self->state.value.emplace(self, config, node, replicas)
    .make_behavior();
}

} // namespace covey
