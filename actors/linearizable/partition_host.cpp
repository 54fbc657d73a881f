#include "covey/actors/linearizable/partition_host.hpp"

#include "covey/actors/node/clients/audience_slot.hpp"
#include "covey/actors/node/member_features.hpp"
#include "covey/actors/node/outbox.hpp"
#include "covey/actors/node/ttl_clock.hpp"
#include "covey/core/base/spare_batches.hpp"
#include "covey/core/linearizable/frame_routing.hpp"

namespace covey {

namespace {

constexpr uint64_t report_period_ms = 250;
/// Replicas that were reloaded after a storage error may fail again so soon.
constexpr uint64_t failing_period_ms = 10'000;
/// On a full disk, every reload fails.
constexpr uint64_t failure_log_period_ms = 60'000;
constexpr uint64_t proposal_turn_ms = 2000;
constexpr auto proposal_timeout = std::chrono::seconds{10};
/// After a turn this long, other actors and the sockets get time first.
constexpr auto yield_delay = std::chrono::milliseconds{1};

uint64_t read_us(const caf::actor_clock& clock) {
  return static_cast<uint64_t>(clock.now().time_since_epoch()
                               / std::chrono::microseconds{1});
}

} // namespace

uint64_t partition_host_state::now_us() const {
  return read_us(self_->clock());
}

const node_conditions& partition_host_state::conditions() {
  auto& result = conditions_;
  // Read first: the times then include the clocks that have made it true.
  result.clock_is_trusted = node_->cluster.clocks.known();
  result.date_ms = node_->expired_us() / 1000;
  result.clock_doubt_ms = clock_doubt_ms(*node_);
  result.disk_full = node_->disk.full;
  result.reserve_is_low = config_.engine->reserve_is_low();
  result.rows_are_cached = config_.engine->partition_tables_are_cached();
  result.features = features_;
  return result;
}

void partition_host_state::adopt(view_ptr next) {
  if (next->at(node_->self).voter != view_->at(node_->self).voter)
    partitions_->stop_replicas();
  view_ = std::move(next);
  features_ = allowed_features(*node_);
  has_partitions_ = core::has_had_partitions(view_->epoch());
  for (auto m : view_->renewed()) {
    links_.erase(m);
    partitions_->disconnected(m);
  }
  partitions_->adopt(view_);
  steps_->adopt(view_);
  supervise_replicas();
  clients_->retry_waiting(*view_, now_us() / 1000);
  times_.next_proposal = times_.next_report = 0;
  if (splits_)
    splits_->update(*view_, now_us() / 1000);
}

bool partition_host_state::awaits_greetings() const {
  if (now_us() / 1000 >= times_.started + config_.greeting_ms)
    return false;
  for (core::member_index m = 0; m < view_->members(); ++m)
    if (m != node_->self && core::votes(view_->at(m)) && links_.count(m) == 0)
      return true;
  return false;
}

void partition_host_state::supervise_replicas() {
  // No replica has started yet. A copy that is confirmed keeps its voter ID.
  if (node_->disk.doubt.is_unconfirmed_copy())
    return;
  const auto& me = view_->at(node_->self);
  auto& permit = node_->cluster.partition_hosts.permit;
  auto doubts = node_->disk.doubt.times_raised();
  auto may_vote
    = identity_ ? identity_->update(
        {me.voter, doubts, node_->disk.doubt.is_raised(), has_partitions_},
        random_())
                : permit.allows(me.voter, node_->disk.doubt);
  if (!may_vote || me.state == core::member_state::removed) {
    if (identity_)
      permit.revoke();
    partitions_->stop_replicas();
    return;
  }
  if (has_partitions_ && partitions_->replicas() == nullptr
      && now_us() / 1000 >= times_.next_load && !drained_.pending()
      && !(identity_ && awaits_greetings()))
    partitions_->start_replicas();
  if (identity_ && partitions_->replicas() != nullptr)
    permit.grant(me.voter, doubts);
}

std::optional<core::epoch_change> partition_host_state::due_change() {
  if (auto voter = identity_ ? identity_->unlisted() : std::nullopt)
    return core::replace_voter{node_->me().id, *voter};
  if (auto change = splits_ ? splits_->due_change() : std::nullopt)
    return change;
  const auto& keyspaces = view_->epoch().keyspaces;
  auto is_pending = [](const core::keyspace& ks) {
    return core::awaits_founding(ks) || ks.is_closing();
  };
  if (!core::votes(view_->at(node_->self))
      || std::none_of(keyspaces.begin(), keyspaces.end(), is_pending)) {
    times_.change_pending.reset();
    return splits_ ? splits_->advised_split(*view_) : std::nullopt;
  }
  auto now_ms = now_us() / 1000;
  times_.change_pending = times_.change_pending.value_or(now_ms);
  // Members take turns, so that they do not preempt each other's proposals. A
  // turn is limited, because a connected member may have no majority.
  auto goes_first = [this](const auto& link) {
    return link.first < node_->self && core::votes(view_->at(link.first));
  };
  auto earlier = static_cast<uint64_t>(
    std::count_if(links_.begin(), links_.end(), goes_first));
  if (now_ms < *times_.change_pending + earlier * proposal_turn_ms)
    return std::nullopt;
  auto& survey = *config_.partitions.survey;
  for (const auto& ks : keyspaces) {
    if (core::awaits_founding(ks))
      return core::found_keyspace{};
    if (ks.is_closing()
        && survey.count_missing(ks, ks.closing_since, now_ms) == 0)
      return core::finish_closing{ks.name, ks.closing_since, node_->date_us()};
  }
  return std::nullopt;
}

void partition_host_state::propose_changes() {
  auto now_ms = now_us() / 1000;
  if (!identity_ || !has_partitions_ || is_proposing_
      || now_ms < times_.next_proposal)
    return;
  auto change = due_change();
  if (!change)
    return;
  epoch_proposal proposal;
  proposal.change = std::move(*change);
  is_proposing_ = true;
  auto done = [this](bool committed) {
    is_proposing_ = false;
    times_.next_proposal
      = committed ? 0 : now_us() / 1000 + config_.retry_ms / 4;
  };
  self_->request(keeper_, proposal_timeout, std::move(proposal))
    .then(
      [done](const epoch_outcome& outcome) {
        done(outcome.code == errc::none);
      },
      [done](const caf::error&) {
        done(false);
      });
}

void partition_host_state::advance_splits() {
  if (splits_ && !hosts_.empty())
    for (auto& [worker, op] : splits_->take_ops(now_us() / 1000))
      self_->send(hosts_.at(worker),
                  client_ops{caf::actor_cast<client_asker_actor>(self_),
                             {std::move(op)}});
  propose_changes();
}

void partition_host_state::send_steps() {
  if (!hosts_.empty())
    for (auto& [worker, ops] : steps_->take_ops())
      self_->send(
        hosts_.at(worker),
        client_ops{caf::actor_cast<client_asker_actor>(self_), std::move(ops)});
}

void partition_host_state::publish() {
  auto* replicas = partitions_->replicas();
  auto& signals = node_->cluster.partition_hosts;
  auto& worker = node_->worker;
  if (replicas != nullptr) {
    auto activity = replicas->take_activity();
    worker.counters.raft_elections += activity.elections;
    worker.counters.raft_lost_leaderships += activity.lost_leaderships;
    worker.counters.raft_isolated_ticks += activity.is_isolated ? 1 : 0;
    worker.counters.raft_long_operations += activity.long_operations;
    worker.counters.raft_slowed_ticks += activity.slowed_ticks;
    worker.counters.raft_expiry_lag_ms = activity.expiry_lag_ms;
    worker.counters.raft_snapshot_bytes += activity.snapshot_bytes;
    worker.counters.raft_evictions += activity.evictions;
    worker.counters.raft_stale_reads += activity.stale_reads;
    worker.counters.raft_refused_stale_reads += activity.refused_stale_reads;
    worker.counters.raft_transaction_aborts += activity.aborts;
    auto epoch = view_->id().number;
    auto& configured = node_->cluster.moves.configured;
    if (configured != epoch && replicas->is_configured()
        && signals.note_configured(worker.index, worker.count(), epoch))
      configured = epoch;
  }
  auto now_ms = now_us() / 1000;
  if (now_ms < times_.next_report)
    return;
  times_.next_report = now_ms + report_period_ms;
  signals.replace_stranded(worker.index, partitions_->router().stranded());
  if (replicas != nullptr && !replicas->take_changed())
    return;
  auto report
    = replicas != nullptr ? replicas->report() : std::vector<replica_report>{};
  steps_->resolve(report);
  signals.replace_replicas(worker.index, std::move(report),
                           node_->wall_us() + 2 * report_period_ms * 1000);
}

void partition_host_state::report_repairs(const repair_news& news) {
  auto& counters = node_->worker.counters;
  counters.damage_fetched_bytes += news.fetched_bytes;
  for (const auto& x : news.ranges)
    for (const auto& ks : view_->keyspaces()) {
      if (ks.instance != x.partition.instance)
        continue;
      counters.damage_repaired_ranges += x.is_lost ? 0 : 1;
      if (x.is_lost)
        node_->log->error(
          "partition-host: partition {} of keyspace {} cannot read {}, and no "
          "reachable replica has a good copy; start any replica that is down, "
          "or restore the keyspace from a backup: see docs/how-to/recover.md",
          x.partition.index, ks.name, x.keys);
      else
        node_->log->info(
          "partition-host: repaired a damaged range of partition "
          "{} of keyspace {} from another replica",
          x.partition.index, ks.name);
    }
}

void partition_host_state::prepare_erasure(uint64_t now_ms) {
  auto worker = node_->worker.index;
  auto round = node_->cluster.partition_hosts.erasure.lock();
  auto is_open = round->number != 0 && round->prepared.count(worker) == 0;
  const auto* work = partitions_->prepare_erasure(is_open ? round->number : 0,
                                                  round->is_patient);
  if (!is_open)
    return;
  // Stopped replicas cannot delete anything.
  auto is_stuck = work == nullptr && has_partitions_;
  // They may still be starting. The round's number is the time of its start.
  constexpr uint64_t start_patience_ms = 10'000;
  auto waits = round->is_patient || now_ms < round->number + start_patience_ms;
  if (work != nullptr ? !work->has_ended() : is_stuck && waits)
    return;
  round->prepared.insert(worker);
  round->is_incomplete = round->is_incomplete || is_stuck
                         || (work != nullptr && work->is_incomplete());
}

void partition_host_state::receive(partition_frame frame) {
  auto size = frame.bytes.size();
  auto is_valid = true;
  auto is_sender = [this](const auto& x) {
    return self_->current_sender().get()
           == caf::actor_cast<caf::actor_control_block*>(x);
  };
  if (node_->worker.count() == 1
      || std::any_of(hosts_.begin(), hosts_.end(), is_sender)) {
    is_valid = partitions_->receive(frame.peer, frame.bytes);
  } else {
    auto parts
      = core::route_frame(std::move(frame.bytes), node_->worker.count());
    is_valid = !parts.empty();
    for (auto& [worker, bytes] : parts)
      if (worker == node_->worker.index)
        is_valid = partitions_->receive(frame.peer, bytes);
      else
        self_->send(hosts_.at(worker),
                    partition_frame{frame.peer, std::move(bytes)});
    recycle(parts);
  }
  if (!is_valid)
    node_->log->warn(
      "partition-host: dropped a malformed frame of {} bytes from {}", size,
      view_->at(frame.peer).name);
}

void partition_host_state::flushed(uint64_t sequence) {
  // The total may not include this sync yet, so only a new maximum counts.
  auto others = static_cast<int64_t>(node_->disk.written - sequence);
  conditions_.shares_flusher = others > other_commits_;
  other_commits_ = std::max(other_commits_, others);
  partitions_->flushed(sequence);
}

void partition_host_state::tick() {
  auto now_ms = now_us() / 1000;
  if (now_ms < times_.last_tick + config_.min_tick_ms)
    return;
  times_.last_tick = now_ms;
  node_->worker.counters.raft_failing_workers
    = now_ms < times_.failing_until ? 1 : 0;
  supervise_replicas();
  prepare_erasure(now_ms);
  helpers_->stop_idle(now_ms);
  if (!has_partitions_ && partitions_->replicas() == nullptr)
    return;
  features_ = allowed_features(*node_);
  if (splits_)
    splits_->update(*view_, now_ms);
  advance_splits();
  clients_->retry_waiting(*view_, now_ms);
  clients_->expire_feed_waits(now_ms);
  steps_->tick();
  report_repairs(partitions_->tick(conditions()));
  publish();
  schedule_turn();
}

void partition_host_state::schedule_turn() {
  flush_when_idle(self_, turn_scheduled_, [this] {
    run_turn();
  });
}

void partition_host_state::dispatch_jobs() {
  while (auto next = helpers_->next())
    self_->request(next->helper, caf::infinite, std::move(next->job))
      .then(
        [this, helper = next->helper](uint64_t id) {
          helpers_->release(helper, now_us() / 1000);
          partitions_->job_done(id);
          schedule_turn();
        },
        // The job is lost, so the supervisor must load the replicas again.
        [this](caf::error& why) {
          self_->quit(std::move(why));
        });
}

void partition_host_state::run_turn() {
  // Nothing may leave a disk that has just come into doubt.
  supervise_replicas();
  auto start_us = now_us();
  auto out = partitions_->run_turn(conditions());
  if (out.flush != 0)
    self_->send(flusher_, flush_atom::value,
                node_->shards + node_->worker.index, out.flush);
  for (auto& job : out.jobs)
    helpers_->add(std::move(job));
  dispatch_jobs();
  for (auto& [peer, bytes, stream] : out.frames)
    if (auto link = links_.find(peer); link != links_.end())
      self_->send(link->second,
                  partition_frame{peer, std::move(bytes), stream});
  if (out.needs_timer)
    self_->delayed_send(self_,
                        std::chrono::milliseconds{core::raft::max_deferral_ms},
                        hurry_atom::value);
  for (auto& x : out.completions)
    clients_->complete(std::move(x), *view_, start_us / 1000);
  for (const auto& partition : out.feed_notices)
    clients_->wake_feed_waits(partition);
  send_steps();
  recycle(out.frames);
  recycle(out.completions);
  clients_->responses.take_all([this](const auto& to, auto responses) {
    self_->send(to, client_answers{std::move(responses)});
  });
  for (auto& [worker, ops] : std::exchange(clients_->misdirected, {}))
    ops.take_all(
      [this, &host = hosts_.at(worker)](const auto& from, auto batch) {
        self_->send(host, client_ops{from, std::move(batch)});
      });
  for (const auto& id : out.exhausted)
    for (const auto& ks : view_->keyspaces())
      if (ks.instance == id.instance)
        node_->log->warn(
          "partition-host: the disk is full, so this node gives up its copy of "
          "partition {} of keyspace {} if a majority with room has it; free "
          "space or add a node, and the copy returns",
          id.index, ks.name);
  if (out.failure != storage::status::ok)
    times_.next_load = now_us() / 1000 + config_.retry_ms;
  if (out.failure != storage::status::ok
      && start_us / 1000 >= times_.next_failure_log) {
    node_->log->error(
      "partition-host: a storage operation failed ({}); the Raft replicas of "
      "worker {} are stopped and will be reloaded; check the disk",
      to_string(out.failure), node_->worker.index);
    times_.next_failure_log = start_us / 1000 + failure_log_period_ms;
  }
  if (out.failure == storage::status::failed)
    times_.failing_until = now_us() / 1000 + failing_period_ms;
  const auto* replicas = partitions_->replicas();
  if (drained_.pending()
      && (replicas == nullptr || !replicas->must_hand_over()))
    drained_.deliver(true);
  if (!partitions_->has_work() || std::exchange(turn_scheduled_, true))
    return;
  if (now_us() - start_us >= config_.partitions.replicas.turn_us)
    self_->delayed_send(self_, yield_delay, go_atom::value);
  else if (out.has_run_bulk && loop_ != nullptr)
    // The loop polls its sockets before it runs a posted function.
    loop_->post([host = caf::actor_cast<caf::actor>(self_)] {
      caf::anon_send(host, go_atom::value);
    });
  else
    self_->send(self_, go_atom::value);
}

partition_host_actor::behavior_type partition_host_state::handlers() {
  return {
    [this](client_ops& batch) {
      auto now_ms = now_us() / 1000;
      for (auto& op : batch.ops)
        clients_->add(batch.from, std::move(op), *view_, now_ms);
      recycle(batch.ops);
      send_steps();
      schedule_turn();
    },
    [this](partition_frame& frame) {
      receive(std::move(frame));
      schedule_turn();
    },
    [this](const client_answers& batch) {
      for (const auto& x : batch.answers)
        if (x.id >= step_sender::first_op_id) {
          steps_->on_answer(x);
        } else if (splits_) {
          splits_->on_answer(x, now_us() / 1000);
          advance_splits();
        }
      send_steps();
      schedule_turn();
    },
    [this](flushed_atom, uint64_t sequence) {
      flushed(sequence);
      schedule_turn();
    },
    [this](const worker_actors& all) {
      for (const auto& host : all.by_worker)
        hosts_.push_back(caf::actor_cast<partition_host_actor>(host));
    },
    [this](peer_up_atom, uint16_t peer, const partition_link_actor& link) {
      links_[peer] = link;
    },
    [this](peer_down_atom, uint16_t peer) {
      links_.erase(peer);
      partitions_->disconnected(peer);
    },
    [this](view_atom, view_ptr& next) {
      adopt(std::move(next));
      schedule_turn();
    },
    [this](go_atom) {
      turn_scheduled_ = false;
      run_turn();
    },
    [this](hurry_atom) {
      schedule_turn();
    },
    [this](tick_atom) {
      tick();
    },
    [this](drain_atom) {
      drained_ = self_->make_response_promise<bool>();
      if (auto* replicas = partitions_->replicas())
        replicas->drain();
      auto promise = drained_;
      schedule_turn();
      return promise;
    },
  };
}

partition_host_actor::behavior_type partition_host_state::start(
  const partition_host_config& config, const node_context_ptr& node,
  const flusher_actor& flusher, const epoch_keeper_actor& keeper,
  event_loop* loop) {
  loop_ = loop;
  config_ = config;
  node_ = node;
  quotas_ = std::make_unique<quota_gate>(node);
  conditions_.quotas = quotas_.get();
  conditions_.vouches_for_clock = [node = node_.get()](core::member_index m) {
    return node->cluster.clocks.vouches(m, node->self);
  };
  conditions_.link_to = [node = node_.get()](core::member_index m) {
    const auto& peer = node->cluster.peers[m];
    uint32_t round_trip_us = peer.distance_us;
    // The distance rises too slowly for a handover through a sick network.
    if (node->cluster.peers[node->self].sickness == core::sickness::network)
      round_trip_us = std::max<uint32_t>(round_trip_us, peer.round_trip_us);
    return core::link_state{
      round_trip_us / 1000, peer.transfer_progress, !peer.up, peer.fitness,
      !peer.up && peer.health != static_cast<uint8_t>(core::health::down)};
  };
  flusher_ = flusher;
  keeper_ = keeper;
  view_ = node->newest_view();
  random_.seed(config.seed);
  auto& replicas = config_.partitions.replicas;
  replicas.share = {node->worker.index, node->worker.count()};
  replicas.budget = node->cluster.partition_hosts.budget;
  replicas.large_queue = node->cluster.partition_hosts.large_queue;
  replicas.changes = node->cluster.partition_hosts.changes;
  replicas.views = node->cluster.partition_hosts.views;
  replicas.audience = node->cluster.partition_hosts.audience;
  config_.partitions.survey = node->cluster.partition_hosts.survey;
  auto& execution = replicas.execution;
  execution.procedures = node->procedures;
  // Helpers call it too, and may outlive this actor.
  execution.now_us = [&clock = self_->clock()] {
    return read_us(clock);
  };
  if (is_planted(config.planted, planted_bug::keep_effects_at_limit))
    execution.planted = core::raft::planted_bug::keep_effects_at_limit;
  if (is_planted(config.planted, planted_bug::abort_parts_after_damage))
    execution.planted = core::raft::planted_bug::abort_parts_after_damage;
  if (is_planted(config.planted, planted_bug::reuse_stale_term))
    replicas.raft.planted = core::raft::planted_bug::reuse_stale_term;
  if (is_planted(config.planted, planted_bug::ignore_fitness))
    replicas.raft.planted = core::raft::planted_bug::ignore_fitness;
  replicas.copied_bytes = {node, &node->cluster.moves.partition_bytes};
  // The first host that this process starts chooses for all.
  uint64_t unset = 0;
  if (!is_planted(config.planted, planted_bug::share_boot_generation))
    node->cluster.partition_hosts.last_batch.compare_exchange_strong(
      unset, core::first_batch_sequence(config.seed));
  times_.started = now_us() / 1000;
  if (node->worker.index == 0) {
    identity_.emplace(*config.engine);
    splits_.emplace(node, replicas.snapshot_bytes_per_s);
  }
  partitions_.emplace(
    *config.engine, config_.partitions, view_, node->self,
    [node] {
      return core::batch_number{node->run,
                                ++node->cluster.partition_hosts.last_batch};
    },
    random_());
  helpers_.emplace(config_.start_helper);
  steps_.emplace(
    node,
    [this] {
      return now_us() / 1000;
    },
    random_());
  clients_.emplace(node, execution.request_retention_ms * 1000 / 2, *steps_,
                   *partitions_);
  adopt(view_);
  return handlers();
}

partition_host_actor::behavior_type
partition_host(loop_pointer<partition_host_actor, partition_host_state> self,
               const partition_host_config& config,
               const node_context_ptr& node, const flusher_actor& flusher,
               const epoch_keeper_actor& keeper) {
  return self->state.start(config, node, flusher, keeper, self->loop());
}

} // namespace covey
