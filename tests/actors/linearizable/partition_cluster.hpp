// Partition nodes on a simulated network, disks and clock.

#pragma once

#include "covey/actors/linearizable/partition_node.hpp"
#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/ring/stale_reads.hpp"
#include "covey/core/linearizable/frame_routing.hpp"
#include "covey/core/linearizable/splits/split_driver.hpp"
#include "covey/core/redis/procedures.hpp"
#include "covey/tests/actors/linearizable/simulated_gateway.hpp"
#include "covey/tests/actors/linearizable/simulated_network.hpp"
#include "covey/tests/core/epochs.hpp"
#include "covey/tests/storage/memory_engine.hpp"

namespace covey::test {

/// The members and the only keyspace of a `partition_cluster`.
struct cluster_shape {
  /// One for each member.
  std::vector<std::string> data_centres;
  core::replication_spec replication;
  uint32_t partitions = 1;
  core::partition_layout layout{};
  std::string leaders{};
  uint32_t stale_reads_ms = 0;
};

inline cluster_shape in_one_data_centre(size_t members, uint32_t replicas,
                                        uint32_t partitions) {
  return {std::vector<std::string>(members, "dc1"), {replicas, {}}, partitions};
}

/// Epochs are decided at once, and reach each node after a random delay.
class partition_cluster {
public:
  using index = core::member_index;

  struct worker {
    std::unique_ptr<partition_node> host;
    std::deque<std::pair<index, timed_frame>> mailbox;
    /// What the host's helpers have not run yet, and what they have not
    /// reported.
    std::vector<partition_job> jobs;
    std::vector<uint64_t> finished_jobs;
    uint64_t unflushed = 0;
    uint64_t paused_until_ms = 0;
    uint64_t next_tick_ms = 0;
  };

  struct node {
    std::shared_ptr<storage::memory_disk> disk
      = std::make_shared<storage::memory_disk>();
    std::unique_ptr<storage::memory_engine> engine;
    std::shared_ptr<core::settings_survey> survey;
    std::shared_ptr<node_views> published;
    /// Empty while the node is down.
    std::deque<worker> workers;
    std::unique_ptr<simulated_gateway> gateway;
    /// Takes effect at the next start.
    uint32_t worker_count = 1;
    /// Among `views`.
    size_t view = 0;
    uint64_t run = 0;
    uint64_t batches = 0;
    uint64_t paused_until_ms = 0;
    uint64_t clock_ahead_ms = 0;
    /// The side of the network partition.
    int side = 0;
    bool disk_full = false;
    bool is_sync_stalled = false;
    /// All nodes know it at once.
    core::fitness fitness = core::fitness::fit;
    bool hears_epochs = true;
    bool rows_are_cached = true;
    /// The chance that a job runs in a step, in percent.
    uint64_t upkeep_speed = 50;
    uint64_t helper_speed = 50;
    /// While the node leads the source of the split or merge with this era.
    std::shared_ptr<core::split_driver> driver;
    uint64_t split = 0;
  };

  partition_cluster(uint64_t seed, const cluster_shape& shape,
                    partition_node_options options)
    : random(seed), options_(std::move(options)) {
    if (options_.replicas.execution.procedures == nullptr)
      options_.replicas.execution.procedures = &core::redis_data_procedures();
    options_.replicas.execution.now_us = [this] {
      return now_ms * 1000 + (executed_us += us_per_reading);
    };
    options_.replicas.execution.work.cpu_us = [this] {
      return cpu_us_ += cpu_us_per_check;
    };
    auto& rows = options_.replicas.rows;
    rows.memtable_bytes = std::min<uint64_t>(rows.memtable_bytes, 256 << 10);
    rows.cache_bytes = 2000;
    rows.max_age_us = std::min<uint64_t>(rows.max_age_us, 200'000);
    core::epoch first;
    first.id = {1, 1};
    first.cluster = "test";
    for (const auto& data_centre : shape.data_centres)
      first.members.push_back(core::test::make_member(
        "n" + std::to_string(first.members.size()), data_centre));
    auto& ks = first.keyspaces.emplace_back();
    ks.name = "default";
    ks.replication = shape.replication;
    ks.policy = core::conflict_policy::linearizable;
    ks.partitions = shape.partitions;
    ks.hash_tags = true;
    ks.layout = shape.layout;
    ks.leaders = shape.leaders;
    ks.stale_reads_ms = shape.stale_reads_ms;
    views.push_back(std::make_shared<const core::cluster_view>(
      std::make_shared<const core::epoch>(
        core::make_next(first, core::found_keyspace{}).next.value())));
    add_nodes();
  }

  const core::cluster_view& newest() const {
    return *views.back();
  }
  bool is_up(index i) const {
    return !nodes[i].workers.empty();
  }
  bool is_member(index i) const {
    return newest().at(i).state != core::member_state::removed;
  }
  core::partition_id partition_of(std::string_view key) const {
    const auto& ks = newest().keyspaces().front();
    return {ks.instance, core::partition_with_key(ks, key).id};
  }
  /// The worker of a running node that has the key's partition.
  worker& worker_of(index i, std::string_view key) {
    return host_of(i, partition_of(key));
  }
  std::optional<index> leader_of(std::string_view key) {
    for (index i = 0; i < nodes.size(); ++i)
      if (auto* replicas
          = is_up(i) ? worker_of(i, key).host->replicas() : nullptr)
        for (const auto& x : replicas->report())
          if (x.partition == partition_of(key).index && x.leader == i)
            return i;
    return std::nullopt;
  }
  /// By partition: the report of its leader with the highest term.
  std::map<uint32_t, replica_report> leader_reports() {
    std::map<uint32_t, replica_report> result;
    for (index i = 0; i < nodes.size(); ++i)
      for (auto& w : nodes[i].workers)
        if (auto* replicas = w.host->replicas())
          for (const auto& x : replicas->report())
            if (x.leader == i && result[x.partition].term < x.term)
              result[x.partition] = x;
    return result;
  }
  /// A stale read that began at `began_ms`, and has just ended, must reflect
  /// the writes that were acknowledged before the result.
  uint64_t stale_horizon_ms(uint64_t began_ms) const {
    auto since_ms
      = began_ms
        - core::staleness_limit_ms(newest(), newest().keyspaces().front());
    // One frame has travelled to the leader, and another from there.
    since_ms -= network.longest_transit_ms(since_ms);
    return since_ms - network.longest_transit_ms(since_ms);
  }

  void start(index i) {
    auto& x = nodes[i];
    x.engine = std::make_unique<storage::memory_engine>(x.disk);
    x.paused_until_ms = x.batches = 0;
    ++x.run;
    x.gateway = make_gateway(i);
    auto options = options_;
    options.replicas.budget = std::make_shared<core::replica_budget>();
    options.replicas.large_queue = std::make_shared<operation_queue>();
    options.replicas.views = x.published = std::make_shared<node_views>();
    options.survey = x.survey = std::make_shared<core::settings_survey>();
    for (uint32_t w = 0; w < x.worker_count; ++w) {
      options.replicas.share = {w, x.worker_count};
      x.workers.emplace_back().host = std::make_unique<partition_node>(
        *x.engine, options, views[x.view], i,
        [&x] {
          return core::batch_number{x.run, ++x.batches};
        },
        random());
      x.workers.back().host->start_replicas();
    }
  }
  /// Loses everything that is not flushed.
  void crash(index i) {
    nodes[i].workers.clear();
    nodes[i].engine.reset();
    nodes[i].driver.reset();
    nodes[i].gateway.reset();
    for (index other = 0; other < nodes.size(); ++other)
      disconnect(i, other);
  }
  /// Drops the frames in flight, as the end of a link's session does.
  void disconnect(index x, index y) {
    for (auto [from, to] : {std::pair{x, y}, std::pair{y, x}}) {
      network.reset(from, to);
      if (from != to)
        for (auto& w : nodes[from].workers)
          w.host->disconnected(to);
    }
  }
  /// Returns false if the change is not valid now.
  bool decide(const core::epoch_change& change) {
    auto made = core::make_next(newest().epoch(), change);
    if (!made.next)
      return false;
    views.push_back(std::make_shared<const core::cluster_view>(
      newest(), std::make_shared<const core::epoch>(std::move(*made.next))));
    decided_ms_ = now_ms;
    add_nodes();
    return true;
  }
  bool is_configured() {
    return core::partition_placement{newest()}.all_partitions_have(
      [&](index i) {
        auto& all = nodes[i].workers;
        return nodes[i].view + 1 == views.size() && is_up(i)
               && std::all_of(all.begin(), all.end(), [](worker& w) {
                    auto* replicas = w.host->replicas();
                    return replicas != nullptr && replicas->is_configured();
                  });
      });
  }

  /// Each partition has the leader that the epoch prefers, and no move is due.
  bool is_as_placed() {
    const auto& ks = newest().keyspaces().front();
    core::partition_placement placement{newest()};
    auto reports = leader_reports();
    auto ids = core::group_ids(ks);
    return std::all_of(ids.begin(), ids.end(), [&](uint32_t id) {
      return !reports[id].is_reconfiguring
             && reports[id].leader == placement.members(ks, id).voters.front();
    });
  }

  /// Whether a running node has heard that all partitions have logged `epoch`.
  bool is_logged(index i, const core::epoch_id& epoch) {
    return nodes[i].survey->count_missing(newest().keyspaces().front(), epoch,
                                          now_ms)
           == 0;
  }

  using callback = simulated_gateway::callback;
  /// `done` is never called if the node crashes.
  void submit(index i, std::string_view key, const core::operation& operation,
              bool writes, core::request_id id, const callback& done) {
    submit(i, core::slot_of(key, true), operation, writes, id, done);
  }
  void submit(index i, uint16_t slot, const core::operation& operation,
              bool writes, core::request_id id, const callback& done) {
    core::routed_request x{
      0, writes, now_ms + 3000, {id, encode_operation(operation)}, is_patient};
    x.may_go_unlogged = std::holds_alternative<core::command_list>(operation);
    const auto& ks = newest().keyspaces().front();
    if (ks.layout.may_split)
      nodes[i].gateway->route({{slot}}, x, done);
    else
      nodes[i].gateway->submit({ks.instance, core::partition_of(ks, slot)},
                               std::move(x), done);
  }

  /// As a port does for the replies that it has read from a view.
  void check_leader(index i, const core::partition_id& partition,
                    uint64_t leadership, const callback& done) {
    host_of(i, partition)
      .host->check_leader(
        {nodes[i].gateway->expect(done), partition, leadership, now_ms + 3000});
  }

  void step() {
    now_ms += step_ms;
    for (index i = 0; i < nodes.size(); ++i)
      if (is_up(i) && nodes[i].paused_until_ms <= now_ms)
        run_node(i);
    const auto* change = newest().change();
    if (change != nullptr && now_ms % 100 == 0
        && (finishes_early || is_configured()))
      decide(core::finish_change{change->member, change->since});
    const auto& ks = newest().keyspaces().front();
    if (ks.is_closing() && is_up(0) && is_logged(0, ks.closing_since))
      decide(core::finish_closing{ks.name, ks.closing_since, now_ms * 1000});
    if (const auto& merge = ks.layout.merge;
        merge && merge->retired && now_ms >= decided_ms_ + retirement_delay_ms
        && now_ms % 100 == 0 && chance(10))
      decide(
        core::end_split{ks.name, merge->era, core::end_split::outcome::retire});
  }
  void run(uint64_t ms) {
    for (auto end = now_ms + ms; now_ms < end;)
      step();
  }
  bool chance(uint64_t percent) {
    return random() % 100 < percent;
  }

  std::mt19937_64 random;
  uint64_t now_ms = 1'000'000;
  /// Must divide 50.
  uint64_t step_ms = 5;
  simulated_network network;
  std::deque<node> nodes;
  std::vector<replica_set::view_handle> views;
  /// Pairs of nodes between which nothing passes, in either direction.
  std::set<std::pair<index, index>> broken_lines;
  /// This node sees a large transfer advance on each of its links.
  std::optional<index> always_transfers;
  uint64_t loss_percent = 0;
  uint64_t bytes_sent = 0;
  std::function<void(const core::host_frame&)> on_frame;
  uint64_t cpu_us_per_check = 0;
  /// The executors' clock advances by this much whenever it is read.
  uint64_t us_per_reading = 0;
  uint64_t executed_us = 0;
  /// Real nodes keep the source of a merge for 3 s. Without a delay, more
  /// requests meet its deletion.
  uint64_t retirement_delay_ms = 0;
  /// Frames, flushes and jobs have no random delays.
  bool is_prompt = false;
  /// As in `cluster_shape`. It may only become true.
  /// Of the requests that are submitted.
  bool is_patient = false;
  /// A planted bug: membership changes do not wait for the partitions.
  bool finishes_early = false;

private:
  bool is_done_now(uint64_t percent) {
    return is_prompt || chance(percent);
  }

  bool is_linked(index x, index y) const {
    return nodes[x].side == nodes[y].side
           && broken_lines.count({x, y}) + broken_lines.count({y, x}) == 0;
  }

  void add_nodes() {
    while (nodes.size() < newest().members()) {
      auto i = static_cast<index>(nodes.size());
      network.add_node(newest().at(i).data_centre);
      nodes.emplace_back().view = views.size() - 1;
      start(i);
    }
  }

  core::link_state link_state(index self, index peer) {
    auto result = network.state(self, peer);
    result.is_down = !is_up(peer);
    result.as_leader = nodes[peer].fitness;
    if (always_transfers == self)
      result.transfer_progress = static_cast<uint32_t>(now_ms);
    return result;
  }
  uint32_t longest_round_trip_ms(index self) {
    uint32_t result = 0;
    for (index peer = 0; peer < nodes.size(); ++peer)
      if (is_up(peer))
        result = std::max(result, link_state(self, peer).round_trip_ms);
    return result;
  }

  worker& host_of(index i, const core::partition_id& partition) {
    auto& all = nodes[i].workers;
    return all[core::worker_of(partition, static_cast<uint32_t>(all.size()))];
  }

  std::unique_ptr<simulated_gateway> make_gateway(index i) {
    simulated_gateway::node_hooks hooks;
    hooks.keyspace = [this, i]() -> const core::keyspace& {
      return views[nodes[i].view]->keyspaces().front();
    };
    hooks.now_ms = [this] {
      return now_ms;
    };
    hooks.random = std::ref(random);
    hooks.submit
      = [this, i](const core::partition_id& partition, core::routed_request x) {
          host_of(i, partition).host->submit(partition, std::move(x));
        };
    return std::make_unique<simulated_gateway>(
      std::move(hooks), options_.replicas.execution.planted);
  }

  bool leads(index i, const core::partition_id& partition) {
    if (auto* replicas = host_of(i, partition).host->replicas())
      for (const auto& x : replicas->report())
        if (x.partition == partition.index && x.leader == i)
          return true;
    return false;
  }

  /// The source and era of the split or merge; the era is 0 if there is none.
  static std::pair<uint32_t, uint64_t>
  undecided_change(const core::partition_layout& x) {
    if (x.pending)
      return {x.pending->source, x.pending->target.era};
    if (x.merge && !x.merge->retired)
      return {x.merge->source, x.merge->era};
    return {};
  }

  /// As a real host, it reads a report only after a change.
  static void resolve_parts(node& x, worker& w) {
    auto* replicas = w.host->replicas();
    if (replicas != nullptr && replicas->take_changed())
      for (const auto& report : replicas->report())
        for (const auto& part : report.overdue_parts)
          x.gateway->resolve(part);
  }

  void drive_split(index i) {
    auto& x = nodes[i];
    const auto& ks = views[x.view]->keyspaces().front();
    auto [source, era] = undecided_change(ks.layout);
    // As on a real node, only a tick notices a change of the leader.
    auto is_tick = now_ms % 50 == 0;
    if (std::exchange(x.split, era) != era || era == 0)
      x.driver.reset();
    if (era != 0 && is_tick && !leads(i, {ks.instance, source}))
      x.driver.reset();
    else if (era != 0 && is_tick && !x.driver)
      x.driver = std::make_shared<core::split_driver>(ks);
    if (!x.driver)
      return;
    if (const auto& decision = x.driver->decision(); decision && chance(20))
      decide(*decision);
    if (auto next = x.driver->next_request(now_ms))
      x.gateway->submit(
        {ks.instance, next->partition},
        {0, next->writes, now_ms + 5000, {{}, std::move(next->operation)}},
        [this, driver = x.driver](const core::routed_completion& outcome) {
          if (outcome.what == core::routed_completion::kind::done
              && outcome.result.status == core::operation_status::ok)
            driver->on_result(outcome.result.bytes.view(), now_ms, 0);
          else
            driver->on_failure(false, now_ms);
        });
  }

  void adopt_next_view(index i) {
    auto& x = nodes[i];
    const auto& next = views[++x.view];
    for (auto& w : x.workers) {
      if (next->at(i).voter != views[x.view - 1]->at(i).voter)
        w.host->stop_replicas();
      w.host->adopt(next);
    }
  }

  void receive_frames(index from, index to) {
    auto& workers = nodes[to].workers;
    auto& link = network.link(from, to);
    link.run_receiver(now_ms);
    for (; !link.arrived.empty() && is_done_now(80); link.arrived.pop_front()) {
      auto& frame = link.arrived.front();
      for (auto& part : core::route_frame(
             std::move(frame.bytes), static_cast<uint32_t>(workers.size())))
        workers.at(part.worker)
          .mailbox.emplace_back(
            from, timed_frame{std::move(part.bytes), frame.sent_ms});
    }
  }

  void run_node(index i) {
    auto& x = nodes[i];
    if (x.view + 1 < views.size() && chance(5) && x.hears_epochs)
      adopt_next_view(i);
    if (views[x.view]->at(i).state == core::member_state::removed) {
      crash(i);
      return;
    }
    for (index from = 0; from < nodes.size(); ++from)
      receive_frames(from, i);
    drive_split(i);
    if (now_ms % 50 == 0)
      x.gateway->tick(longest_round_trip_ms(i));
    for (auto& w : x.workers)
      if (w.paused_until_ms <= now_ms)
        run_worker(i, w);
    // Transfers stall during a network partition, and continue after it.
    for (index to = 0; to < nodes.size(); ++to)
      if (is_linked(i, to))
        network.link(i, to).run_sender(now_ms);
  }

  void run_jobs(node& x, worker& w) {
    if (!w.finished_jobs.empty() && is_done_now(70))
      for (auto id : std::exchange(w.finished_jobs, {}))
        w.host->job_done(id);
    for (auto& job : std::exchange(w.jobs, {})) {
      if (!is_done_now(job.is_upkeep ? x.upkeep_speed : x.helper_speed)) {
        w.jobs.push_back(std::move(job));
        continue;
      }
      job.run(*x.engine->open_session());
      w.finished_jobs.push_back(job.id);
    }
  }

  void run_worker(index i, worker& w) {
    auto& x = nodes[i];
    node_conditions conditions{now_ms + x.clock_ahead_ms, true, x.disk_full};
    conditions.rows_are_cached = x.rows_are_cached;
    conditions.shares_flusher = x.workers.size() > 2;
    run_jobs(x, w);
    for (; !w.mailbox.empty(); w.mailbox.pop_front()) {
      auto& [from, frame] = w.mailbox.front();
      network.note_delivery(frame.sent_ms, now_ms);
      COVEY_CHECK(w.host->receive(from, frame.bytes));
    }
    if (w.unflushed != 0 && !x.is_sync_stalled && is_done_now(50)) {
      x.engine->sync();
      w.host->flushed(std::exchange(w.unflushed, 0));
    }
    if (now_ms >= w.next_tick_ms) {
      w.next_tick_ms = now_ms + 50;
      if (w.host->replicas() == nullptr && chance(20)) {
        w.host->start_replicas();
        w.unflushed = 0;
      }
      conditions.link_to = [this, i](index peer) {
        return link_state(i, peer);
      };
      w.host->tick(conditions);
      if (views[x.view]->keyspaces().front().layout.has_transactions)
        resolve_parts(x, w);
    }
    auto out = w.host->run_turn(conditions);
    w.unflushed = std::max(w.unflushed, out.flush);
    for (auto& job : out.jobs)
      w.jobs.push_back(std::move(job));
    for (auto& frame : out.frames) {
      auto to = frame.peer;
      bytes_sent += frame.bytes.size();
      if (on_frame)
        on_frame(core::decode_host_frame(frame.bytes).value());
      if (is_up(to) && is_linked(i, to) && !chance(loss_percent))
        network.link(i, to).send(std::move(frame), now_ms);
    }
    for (auto& done : out.completions)
      x.gateway->complete(std::move(done));
  }

  partition_node_options options_;
  /// Of the newest epoch.
  uint64_t decided_ms_ = 0;
  uint64_t cpu_us_ = 0;
};

} // namespace covey::test
