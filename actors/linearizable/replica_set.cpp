#include "covey/actors/linearizable/replica_set.hpp"

#include "covey/actors/node/quota_gate.hpp"
#include "covey/core/base/spare_batches.hpp"
#include "covey/core/cluster/ring/key_limits.hpp"
#include "covey/core/cluster/ring/stale_reads.hpp"
#include "covey/core/values/value_limits.hpp"

namespace covey {

namespace {

constexpr size_t chores_per_tick = 2000;
/// Of all hosts together, unless there are more hosts.
constexpr size_t max_pages_per_turn = 16;

bool involves(const core::raft::group_state& group, core::raft::voter_id id) {
  return group.entries.config().has_voter(id) || group.wanted.includes(id);
}

/// The first configuration of a partition's Raft group.
core::raft::configuration founding_config(const core::keyspace& ks,
                                          uint32_t id) {
  const auto* added = core::find_added_partition(ks, id);
  return added != nullptr
           ? core::raft::configuration{added->era, 0, added->founders, {}}
           : core::raft::configuration{ks.instance, 0, ks.founders, {}};
}

bool lags_behind(const core::raft::node& raft, core::raft::voter_id id) {
  const auto* leader = raft.as_leader();
  if (leader == nullptr)
    return false;
  auto i = leader->replicas().find(id);
  return i == leader->replicas().end() || i->second.is_lost()
         || i->second.match() < raft.group().entries.last_index();
}

/// The part of the eviction settings that is not logged.
core::eviction_settings room_of(const core::placed_keyspace& ks,
                                const core::partition_id& id,
                                const node_conditions& now) {
  core::eviction_settings result;
  if (ks.evicts() && now.quotas != nullptr)
    now.quotas->add_room(ks, id.index, result);
  return result;
}

core::host_context context_of(const core::placed_keyspace& ks,
                              const core::partition_id& id,
                              const replica_set_options& options,
                              const node_conditions& now) {
  core::host_context result;
  result.now_ms = now.date_ms;
  result.clock_doubt_ms = now.clock_doubt_ms;
  result.logs_expiry = !is_planted(options.raft.planted,
                                   core::raft::planted_bug::expire_unlogged);
  result.features = now.features;
  result.keyspace = ks.id;
  result.audience = options.audience.get();
  result.hash_tags = ks.hash_tags;
  const auto* added = core::find_added_partition(ks, id.index);
  result.root_slot = core::first_slot_of_partition(
    ks, added != nullptr ? core::initial_partition_of(ks, added->first_slot)
                         : id.index);
  result.initial_range
    = {result.root_slot, added != nullptr
                           ? result.root_slot
                           : core::first_slot_of_partition(ks, id.index + 1)};
  result.limits = options.limits;
  result.limits.key_bytes = core::key_limit(options.key_bytes, ks);
  result.limits.value_bytes = options.value_bytes;
  result.limits.bytes_written = core::with_room_for_value(
    result.limits.bytes_written, result.limits.value_bytes);
  result.limits.bytes_returned = options.bytes_returned;
  // An element is held twice: as it was read, and in the result.
  result.limits.bytes_held
    = std::max(result.limits.bytes_held, 2 * result.limits.bytes_returned);
  result.eviction = room_of(ks, id, now);
  if (now.quotas != nullptr) {
    result.over_quota = now.quotas->size_rejections(ks);
    result.is_far_over_quota
      = result.over_quota != nullptr && now.quotas->is_far_over(ks);
  }
  return result;
}

/// Whether the default size limit applies to the feed of this partition.
bool has_cramped_feed(const core::keyspace& ks, const core::raft::node& raft,
                      const core::cluster_view& view,
                      const quota_gate* quotas) {
  if (!ks.feed.is_on() || quotas == nullptr)
    return false;
  for (core::member_index m = 0; m < view.members(); ++m)
    if (raft.group().entries.config().has_voter(core::voter_of(view.at(m)))
        && quotas->is_short_of_room(m))
      return true;
  return ks.quota.max_mb != 0;
}

template <class ReplicaMap>
void share_retained_bytes(ReplicaMap& replicas, core::log_retention& retention,
                          bool has_grown) {
  uint64_t total = 0;
  for (const auto& [id, x] : replicas) {
    const auto& group = x.replica->raft().group();
    total += group.entries.bytes_between(0, group.applied);
  }
  retention.report(total);
  if (has_grown && retention.adjust())
    for (auto& [id, x] : replicas)
      x.replica->raft().set_retained_bytes(retention.per_replica());
}

std::string interrupt_result(bool has_killed) {
  auto replies = core::reply::array({core::reply::integer(has_killed ? 1 : 0)});
  std::string result;
  core::byte_writer out{result};
  core::write_result(out,
                     {core::operation_status::ok, {}, core::encode(replies)});
  return result;
}

} // namespace

replica_set::replica_set(storage::engine& engine, job_queue& jobs,
                         const replica_set_options& options, view_handle view,
                         core::member_index self, uint64_t seed)
  : options_(options), voter_(core::voter_of(view->at(self))), random_(seed),
    store_(engine, options.share, options.rows),
    services_{store_,
              *options_.copied_bytes,
              jobs,
              options.execution,
              [this](core::partition_id id, bool was_long) {
                budget_.long_operations += was_long ? 1 : 0;
                waiting_.insert(id);
              },
              [this](core::raft::voter_id to, core::batch_response x) {
                if (auto member = members_.of(to))
                  reports_.emplace_back(*member, std::move(x));
              },
              options.changes,
              [this](core::partition_id id) {
                return keyspace_of(id)->id;
              },
              options.large_queue,
              options.large_operations,
              options.views->by_worker.at(options.share.worker)},
    published_rows_(services_.views, store_.rows(), options.execution.planted),
    retention_(*options.budget, options.retained_bytes),
    reserve_(options.reserve_bytes / options.share.workers) {
  budget_.long_operations = options.long_operations;
  auto stored = store_.load();
  if (!store_.failed()) {
    store_.load_settings(jobs);
    for (auto& x : stored)
      add(std::move(x));
  }
  // The set needs the view even if the store has failed, because events reach
  // it until the next turn stops it.
  adopt(std::move(view));
}

const core::placed_keyspace*
replica_set::keyspace_of(const core::partition_id& id) const {
  auto i = instances_.find(id.instance);
  return i != instances_.end() && core::has_partition(*i->second, id.index)
           ? i->second
           : nullptr;
}

replica_set::hosted& replica_set::add(partition_store::stored_replica stored) {
  auto disk = reserve_.state_of(stored.id);
  auto& x = replicas_[stored.id];
  x.replica = std::make_unique<partition_replica>(
    services_, std::move(stored), voter_, options_.raft, random_());
  x.replica->raft().set_retained_bytes(retention_.per_replica());
  x.replica->raft().set_disk(disk);
  x.replica->raft().set_unfit(unfit_);
  if (draining_)
    x.replica->raft().drain();
  return x;
}

replica_set::hosted& replica_set::create(const core::partition_id& id,
                                         const core::placed_keyspace& ks) {
  partition_store::stored_replica stored{id, store_.new_space(id), {}, {}};
  if (auto config = founding_config(ks, id.index); config.has_voter(voter_)) {
    stored.state.missing.reset();
    stored.state.base.config = std::move(config);
  }
  auto& x = add(std::move(stored));
  x.replica->raft().set_target(placement_->target(ks, id.index));
  x.epoch = placement_->changed_in(ks, id.index);
  dirty_.insert(id);
  return x;
}

void replica_set::adopt(view_handle view) {
  view_ = std::move(view);
  changed_ = true;
  placement_.emplace(*view_);
  members_.by_voter.clear();
  std::vector<core::uuid> ids;
  for (core::member_index m = 0; m < view_->members(); ++m)
    if (view_->at(m).state != core::member_state::removed) {
      members_.by_voter.emplace(core::voter_of(view_->at(m)), m);
      ids.push_back(view_->at(m).id);
    }
  std::sort(ids.begin(), ids.end());
  member_ids_ = std::make_shared<const std::vector<core::uuid>>(std::move(ids));
  instances_.clear();
  for (const auto& ks : view_->keyspaces())
    if (ks.instance != 0)
      instances_.emplace(ks.instance, &ks);
  for (auto i = replicas_.begin(); i != replicas_.end();) {
    auto& [id, x] = *i;
    if (const auto* ks = keyspace_of(id)) {
      auto target = placement_->target(*ks, id.index);
      auto epoch = placement_->changed_in(*ks, id.index);
      auto& raft = x.replica->raft();
      // The groups that the epoch does not concern stay asleep.
      if (std::exchange(x.epoch, epoch) != epoch
          || !(target == raft.group().wanted)) {
        raft.set_target(std::move(target));
        dirty_.insert(id);
      }
      ++i;
    } else {
      store_.remove(x.replica->space());
      dirty_.erase(id);
      i = replicas_.erase(i);
    }
  }
  store_.commit();
  // After a failed load, a missing replica may exist on disk.
  if (store_.failed())
    return;
  for (auto [instance, ks] : instances_)
    for (auto index : core::group_ids(*ks))
      if (options_.share.has({instance, index})
          && replicas_.count({instance, index}) == 0
          && (founding_config(*ks, index).has_voter(voter_)
              || placement_->target(*ks, index).includes(voter_)))
        create({instance, index}, *ks);
}

void replica_set::receive(core::member_index from, core::group_message x,
                          const core::host_monitor& hosts) {
  const auto* ks = keyspace_of(x.partition);
  // A replaced voter id belongs to a disk that may have forgotten its votes.
  if (ks == nullptr || x.body.to != voter_ || members_.of(x.body.from) != from
      || !reserve_.admits(x.partition, x.body))
    return;
  // The leader repeats the step. Other entries are slowed down by `resume`.
  if (const auto* step = std::get_if<core::raft::snapshot_step>(&x.body.body))
    if ((!step->entries.empty() && store_.rows().is_stopped())
        || store_.session().pace(storage::partition_rows_table).stopped)
      return;
  auto i = replicas_.find(x.partition);
  auto& to = i != replicas_.end() ? i->second : create(x.partition, *ks);
  auto exhausted = reserve_.note_received(x.partition, x.body);
  if (const auto* append
      = std::get_if<core::raft::append_request>(&x.body.body);
      append != nullptr && x.body.term >= to.replica->raft().group().term)
    if (auto at_ms = hosts.majority_ms(from, x.partition); at_ms != 0)
      to.replica->freshness().note_commit(x.body.term, append->commit, at_ms);
  to.replica->raft().receive(std::move(x.body));
  dirty_.insert(x.partition);
  if (exhausted) {
    report_disk(*exhausted);
    newly_exhausted_.push_back(*exhausted);
  }
}

void replica_set::report_disk(const core::partition_id& id) {
  if (auto i = replicas_.find(id); i != replicas_.end()) {
    i->second.replica->raft().set_disk(reserve_.state_of(id));
    dirty_.insert(id);
  }
}

partition_replica* replica_set::find(const core::partition_id& id) {
  auto i = replicas_.find(id);
  return i != replicas_.end() ? i->second.replica.get() : nullptr;
}

void replica_set::submit(core::member_index from, core::batch x) {
  using kind = core::batch_response::kind;
  auto* replica = find(x.partition);
  auto report = [&](kind what, std::string results) {
    reports_.push_back(
      {from, {x.partition, x.lane, x.number, what, 0, {}, std::move(results)}});
  };
  if (replica == nullptr) {
    report(x.items.empty() ? kind::leader_report : kind::refused, {});
  } else if (x.items.empty() && x.writes) {
    // That is the query of a `settings_survey`.
    report(
      kind::leader_report,
      core::encode_logged_epoch(store_.settings().of(replica->space()).epoch));
  } else if (x.items.empty()) {
    report(kind::leader_report, {});
    if (replica->is_busy())
      report(kind::leader_report, std::string{core::notice::busy});
  } else if (core::has_mode(x.items.front().operation.view(),
                            core::command_mode::interrupt)
             && replica->raft().as_leader() != nullptr) {
    report(kind::executed, interrupt_result(replica->kill_script()));
  } else {
    // A replaced voter id belongs to a disk that may have forgotten its votes.
    if (x.witness.voter != 0 && members_.of(x.witness.voter) != from)
      x.witness = {};
    dirty_.insert(x.partition);
    replica->submit({from, view_->at(from).id, std::move(x)});
  }
}

std::optional<uint64_t> replica_set::request_round(const core::partition_id& id,
                                                   uint64_t leadership) {
  auto* replica = find(id);
  if (replica == nullptr || replica->leadership() != leadership)
    return std::nullopt;
  dirty_.insert(id);
  return replica->raft().as_leader()->request_round({});
}

void replica_set::peer_changed(const core::peer_host& peer,
                               core::host_monitor::news what) {
  using news = core::host_monitor::news;
  auto id = core::voter_of(view_->at(peer.member));
  for (auto& [partition, x] : replicas_) {
    auto& raft = x.replica->raft();
    if (!peer.share.has(partition)
        || (!involves(raft.group(), id) && raft.leader_id() != id))
      continue;
    if (what == news::lost)
      raft.peer_lost(id);
    else if (what == news::changed || lags_behind(raft, id))
      raft.wake();
  }
}

void replica_set::force_trim(const core::partition_id& id, uint64_t index) {
  auto* replica = find(id);
  if (replica == nullptr)
    return;
  auto& raft = replica->raft();
  const auto& group = raft.group();
  raft.set_retained_bytes(index > group.entries.base().index
                              && index <= group.applied
                            ? group.entries.bytes_between(index, group.applied)
                            : retention_.per_replica());
  dirty_.insert(id);
}

uint64_t replica_set::tick_replica(const core::partition_id& id, hosted& x,
                                   const node_conditions& now,
                                   const core::host_monitor& hosts) {
  auto& raft = x.replica->raft();
  const auto& group = raft.group();
  auto& freshness = x.replica->freshness();
  auto is_alive = [&](core::raft::voter_id voter) {
    auto member = members_.of(voter);
    return voter == voter_ || (member && hosts.is_alive(*member, id));
  };
  auto heard_ms = [&](core::raft::voter_id voter) -> uint64_t {
    if (voter == voter_)
      return hosts.own_ms();
    auto member = members_.of(voter);
    return member ? hosts.heard_ms(*member, id) : 0;
  };
  if (raft.as_leader() != nullptr)
    x.replica->tick(trusts_clock(x, now));
  if (!raft.is_asleep()) {
    auto excuses = [&](core::raft::voter_id voter) {
      auto member = members_.of(voter);
      return member && hosts.excuses_silence(*member, id);
    };
    raft.tick(round_trip_ms_, std::ref(excuses));
    if (raft.leader_id() == 0 && group.entries.config().has_voter(voter_)
        && !group.entries.config().has_quorum(is_alive))
      budget_.activity.is_isolated = true;
    dirty_.insert(id);
  } else if (raft.as_leader() != nullptr) {
    // Only a leader that is awake can resign.
    if (!group.entries.config().has_quorum(is_alive))
      raft.wake();
    if (x.replica->has_batches()
        || x.replica->has_chores(now.date_ms, trusts_clock(x, now),
                                 room_of(*keyspace_of(id), id, now).limits))
      dirty_.insert(id);
  } else if (raft.leader_id() != 0) {
    // The leader's voter id may have been replaced, or its member removed.
    auto leader = members_.of(raft.leader_id());
    if (!leader || !hosts.is_alive(*leader, id))
      raft.peer_lost(raft.leader_id());
    // A full disk may drop the message that would wake this replica.
    else if (!now.disk_full)
      freshness.renew(hosts.majority_ms(*leader, id));
  }
  auto majority_ms = UINT64_MAX;
  if (raft.as_leader() != nullptr) {
    majority_ms = group.entries.config().agreed(heard_ms);
    freshness.note_commit(group.term, group.commit, majority_ms);
  }
  // A turn does this for the others, once their rows are written.
  if (raft.is_asleep() && group.applied == group.commit)
    freshness.note_applied(group);
  return group.wanted.announces_commits ? majority_ms : UINT64_MAX;
}

uint64_t
replica_set::tick(const node_conditions& now, const core::host_monitor& hosts,
                  const std::vector<core::frame_outbox::transit>& in_transit) {
  for (const auto& x : in_transit)
    if (auto i = replicas_.find(x.partition); i != replicas_.end())
      if (auto* leader = i->second.replica->raft().as_leader())
        leader->note_transit(x.replica);
  auto now_us = options_.execution.now_us();
  round_trip_ms_ = hosts.round_trip_ms();
  budget_.chores = chores_per_tick;
  share_retained_bytes(replicas_, retention_,
                       std::exchange(log_has_grown_, false));
  services_.ticked_us = now_us;
  services_.members = member_ids_;
  services_.cramped_feeds.clear();
  reserve_.set_low(now.reserve_is_low);
  auto disk_has_changed = reserve_.set_full(now.disk_full);
  core::raft::unfit_voters unfit;
  for (auto [member, fitness] : hosts.unfit())
    unfit.emplace(core::voter_of(view_->at(member)), fitness);
  if (unfit != *unfit_)
    unfit_ = std::make_shared<const core::raft::unfit_voters>(std::move(unfit));
  auto majority_ms = UINT64_MAX;
  for (auto& [id, x] : replicas_) {
    if (x.replica->raft().group().unfit != unfit_)
      x.replica->raft().set_unfit(unfit_);
    if (disk_has_changed)
      report_disk(id);
    if (x.replica->raft().as_leader() != nullptr
        && has_cramped_feed(*keyspace_of(id), x.replica->raft(), *view_,
                            now.quotas))
      services_.cramped_feeds.insert(id);
    auto& lag_ms = budget_.activity.expiry_lag_ms;
    lag_ms = std::max(lag_ms, x.replica->expiry_lag_ms(now.date_ms));
    majority_ms = std::min(majority_ms, tick_replica(id, x, now, hosts));
    auto& load = x.replica->stale_load();
    changed_ = changed_ || load.affects_report();
    if (load.tick())
      if (auto leader = members_.of(x.replica->raft().leader_id()))
        reports_.emplace_back(*leader, notice_of(id, core::notice::stale_load));
  }
  // A full disk gets its space back only from the table.
  store_.rows().tick(
    now_us, now.disk_full || draining_,
    std::any_of(instances_.begin(), instances_.end(), [](const auto& x) {
      return x.second->quota.max_mb != 0 || !x.second->table_max_mb.empty();
    }));
  resume();
  published_rows_.publish();
  budget_.activity.slowed_ticks += budget_.may_write ? 0 : 1;
  return majority_ms;
}

void replica_set::flushed(uint64_t sequence) {
  for (; !unflushed_.empty() && unflushed_.front().sequence <= sequence;
       unflushed_.pop_front()) {
    const auto& done = unflushed_.front();
    if (auto i = replicas_.find(done.partition); i != replicas_.end()) {
      i->second.withheld_write = done.write;
      waiting_.insert(done.partition);
    }
  }
  resume();
}

void replica_set::resume() {
  budget_.may_write = store_.rows().may_write(options_.execution.now_us());
  for (const auto& id : waiting_)
    if (replicas_.count(id) != 0)
      dirty_.insert(id);
  waiting_.clear();
  for (const auto& id : dirty_) {
    auto& x = replicas_.at(id);
    auto& raft = x.replica->raft();
    // Late acknowledgements slow the leader down. Votes must not wait.
    auto follows = raft.leader_id() != 0 && raft.as_leader() == nullptr;
    if (x.withheld_write != 0 && follows
        && (!budget_.may_write || x.has_unapplied_pieces))
      waiting_.insert(id);
    else if (x.withheld_write != 0)
      raft.flushed(std::exchange(x.withheld_write, 0));
  }
  store_.schedule_upkeep(services_.jobs);
}

void replica_set::drain() {
  draining_ = true;
  for (auto& [id, x] : replicas_) {
    x.replica->raft().drain();
    dirty_.insert(id);
  }
}

void replica_set::hurry() {
  for (const auto& id : deferring_) {
    auto* replica = find(id);
    if (auto* leader
        = replica != nullptr ? replica->raft().as_leader() : nullptr) {
      leader->hurry();
      dirty_.insert(id);
    }
  }
  deferring_.clear();
}

bool replica_set::trusts_clock(const hosted& x,
                               const node_conditions& now) const {
  auto vouches = [&](core::raft::voter_id voter) {
    auto member = members_.of(voter);
    return member && now.vouches_for_clock && now.vouches_for_clock(*member);
  };
  return now.clock_is_trusted
         || x.replica->raft().group().entries.config().has_quorum(vouches);
}

void replica_set::send_page(uint32_t space, core::member_index to,
                            core::group_message x) {
  auto page = std::make_shared<std::pair<replica_rows, core::group_message>>(
    space, std::move(x));
  auto read
    = [page, view = store_.rows().view(), bytes = options_.snapshot_page_bytes](
        storage::session& session) mutable {
        auto& [rows, message] = *page;
        rows.open(session, std::move(view));
        rows.fill_page(std::get<core::raft::snapshot_step>(message.body.body),
                       bytes);
        rows.close();
      };
  auto send = [this, page, space, to, hold = store_.rows().hold_write_out()] {
    auto& [rows, message] = *page;
    // The leader repeats the step, which succeeds after the repair.
    if (storage::is_damage(rows.failure()))
      return;
    store_.check(rows.failure());
    // The rows of a discarded copy may have been deleted during the read.
    auto i = replicas_.find(message.partition);
    if (i == replicas_.end() || i->second.replica->space() != space)
      return;
    auto bytes
      = std::get<core::raft::snapshot_step>(message.body.body).page.size();
    options_.budget->note_snapshot_page(bytes, options_.snapshot_bytes_per_s,
                                        options_.execution.now_us());
    budget_.activity.snapshot_bytes += bytes;
    pages_.emplace_back(to, std::move(message));
  };
  if (!budget_.rows_are_cached)
    return services_.jobs.add({0, false, std::move(read)}, std::move(send));
  read(store_.session());
  send();
}

void replica_set::finish(const core::partition_id& id, hosted& x,
                         turn_output& out) {
  auto& rest = x.replica->finish(out.responses, budget_);
  if (rest.write != 0)
    unflushed_.push_back({store_.sequence(), id, rest.write});
  // The end of the pieces releases a withheld acknowledgement.
  auto had_pieces
    = std::exchange(x.has_unapplied_pieces, rest.has_unapplied_pieces);
  if (rest.has_postponed || rest.has_unapplied_pieces || had_pieces)
    waiting_.insert(id);
  if (rest.has_unstored_pieces
      || (rest.has_unapplied_pieces && !rest.has_postponed
          && store_.rows().request_room_for_piece()))
    dirty_.insert(id);
  if (rest.needs_hurry) {
    deferring_.insert(id);
    out.needs_hurry = true;
  }
  for (auto& message : rest.messages) {
    auto to = members_.of(message.to);
    const auto* step = std::get_if<core::raft::snapshot_step>(&message.body);
    if (to && step != nullptr && step->has_page)
      send_page(x.replica->space(), *to, {id, std::move(message)});
    else if (to)
      add_to_batch(out.messages, {*to, {id, std::move(message)}});
  }
  recycle(rest.messages);
  const auto& raft = x.replica->raft();
  budget_.activity.elections
    += raft.elections() - std::exchange(x.elections, raft.elections());
  budget_.activity.lost_leaderships
    += raft.lost_leaderships()
       - std::exchange(x.lost_leaderships, raft.lost_leaderships());
  std::pair now{raft.leader_id(), raft.group().term};
  if (std::exchange(x.reported, now) != now)
    if (auto leader = members_.of(now.first))
      out.leaders.push_back({id, *leader, now.second});
}

turn_output replica_set::run_turn(const node_conditions& now) {
  turn_output out;
  out.exhausted.swap(newly_exhausted_);
  std::vector<std::pair<core::partition_id, hosted*>> active;
  for (const auto& id : dirty_)
    add_to_batch(active, {id, &replicas_.at(id)});
  dirty_.clear();
  changed_ = true;
  // No partition is always last when a turn runs out of time or chores.
  std::shuffle(active.begin(), active.end(), random_);
  auto start_us = options_.execution.now_us();
  budget_.end_us = start_us + options_.turn_us;
  budget_.may_write = store_.rows().may_write(start_us);
  budget_.rows_are_cached = now.rows_are_cached;
  budget_.may_await_sync = !now.shares_flusher;
  budget_.bulk_batches = 1;
  for (auto [id, x] : active) {
    auto& replica = *x->replica;
    auto leads = replica.raft().as_leader() != nullptr;
    if (!leads && !replica.has_stale_reads())
      continue;
    // An unchecked clock could end a time to live early, or start it early.
    auto has_date = trusts_clock(*x, now);
    const auto& ks = *keyspace_of(id);
    auto context = context_of(ks, id, options_, now);
    context.round_trip_ms = round_trip_ms_;
    context.random = random_();
    auto serve_stale_reads = [&] {
      replica.serve_stale_reads(has_date ? core::staleness_limit_ms(*view_, ks)
                                         : 0,
                                start_us / 1000, context, budget_);
    };
    // The order is random, so that stale reads cannot starve strong ones.
    auto serves_last = replica.has_stale_reads() && context.random % 2 == 0;
    if (replica.has_stale_reads() && !serves_last)
      serve_stale_reads();
    if (leads && has_date)
      replica.execute(core::settings_of(ks, id.index, x->epoch), context,
                      budget_);
    if (serves_last)
      serve_stale_reads();
  }
  out.has_run_bulk = budget_.bulk_batches == 0;
  out.responses.swap(reports_);
  auto may_send_pages = options_.budget->may_send_snapshot_page(start_us)
                        && !store_.rows().awaits_write_out();
  // A page for each of many partitions at once would exceed the budget.
  auto max_senders
    = std::max<size_t>(1, max_pages_per_turn / options_.share.workers);
  size_t senders = 0;
  // If a second sync has been asked for, new entries may still be part of it.
  auto awaits_one_sync = [this] {
    return !unflushed_.empty()
           && unflushed_.front().sequence == unflushed_.back().sequence;
  };
  auto may_postpone = budget_.may_await_sync && awaits_one_sync();
  for (auto [id, x] : active) {
    const auto& raft = x->replica->raft();
    const auto* leader = raft.as_leader();
    senders += leader != nullptr && leader->has_snapshot_step_due() ? 1 : 0;
    auto applied = raft.group().applied;
    x->replica->write(may_send_pages && senders <= max_senders, may_postpone);
    log_has_grown_ = log_has_grown_ || raft.group().applied > applied;
  }
  store_.commit();
  published_rows_.publish();
  for (auto [id, x] : active) {
    finish(id, *x, out);
    if (x->replica->has_work(budget_) && trusts_clock(*x, now))
      dirty_.insert(id);
    else if (x->replica->has_batches())
      waiting_.insert(id);
  }
  if (may_postpone && !awaits_one_sync())
    resume();
  for (auto& page : pages_)
    add_to_batch(out.messages, std::move(page));
  pages_.clear();
  store_.schedule_upkeep(services_.jobs);
  for (auto& [member, response] : out.responses)
    if (const auto* replica = find(response.partition)) {
      response.term = replica->raft().group().term;
      // Routers then keep their requests, instead of sending them again at
      // once.
      if (!replica->is_closed())
        response.leader = members_.of(replica->raft().leader_id());
    }
  recycle(active);
  return out;
}

bool replica_set::is_configured() const {
  if (store_.failed())
    return false;
  return std::all_of(replicas_.begin(), replicas_.end(), [this](const auto& x) {
    const auto& group = x.second.replica->raft().group();
    const auto& applied = group.entries.config_at(group.applied);
    return !core::raft::contains(group.wanted.voters, voter_)
           || (!applied.is_joint() && applied.epoch >= group.wanted.epoch);
  });
}

bool replica_set::must_hand_over() const {
  return std::any_of(replicas_.begin(), replicas_.end(), [](const auto& x) {
    const auto* leader = x.second.replica->raft().as_leader();
    return leader != nullptr && !leader->replicas().empty();
  });
}

std::set<core::member_index> replica_set::peers() const {
  std::set<core::member_index> result;
  for (const auto& [id, x] : replicas_) {
    const auto& raft = x.replica->raft();
    const auto& group = raft.group();
    const auto& config = group.entries.config();
    if (raft.as_follower().missing() && !group.wanted.includes(voter_))
      continue;
    for (const auto* ids : {&config.voters, &config.outgoing,
                            &group.wanted.voters, &group.wanted.learners})
      for (auto voter : *ids)
        if (auto member = members_.of(voter); member && voter != voter_)
          result.insert(*member);
  }
  return result;
}

std::vector<replica_report> replica_set::report() const {
  std::vector<replica_report> result;
  for (const auto& [id, x] : replicas_) {
    const auto& raft = x.replica->raft();
    const auto& group = raft.group();
    const auto& config = group.entries.config();
    auto has_copy = !raft.as_follower().missing();
    if (!has_copy && !group.wanted.includes(voter_))
      continue;
    auto& row = result.emplace_back();
    row.keyspace = keyspace_of(id)->id;
    row.partition = id.index;
    row.space = x.replica->space();
    row.term = group.term;
    row.applied = group.applied;
    row.leader = members_.of(raft.leader_id());
    row.has_copy = has_copy;
    row.splits = x.replica->splits();
    // A follower that lags may have measured a range that has split since.
    if (store_.settings().of(row.space).epoch < x.epoch)
      row.splits.stale_load = {};
    row.locks = x.replica->locks();
    row.room = x.replica->room();
    row.overdue_parts = x.replica->overdue_parts();
    row.is_reconfiguring
      = config.is_joint() || config.epoch < group.wanted.epoch;
    row.voter_count = static_cast<uint32_t>(config.voters.size());
    for (auto voter : config.voters)
      if (auto member = members_.of(voter))
        row.voters.push_back(*member);
    if (const auto* leader = raft.as_leader())
      for (const auto& [voter, stream] : leader->replicas())
        if (auto member = members_.of(voter))
          row.followers.push_back(
            {*member, group.commit - std::min(group.commit, stream.match()),
             stream.is_responsive(group.settings), stream.sends_snapshot()});
  }
  return result;
}

partition_activity replica_set::take_activity() {
  return std::exchange(budget_.activity, {});
}

} // namespace covey
