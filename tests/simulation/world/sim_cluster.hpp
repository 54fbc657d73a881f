// Nodes of real actors on a simulated network and simulated disks.

#pragma once

#include "covey/runtime/wiring.hpp"
#include "covey/storage/layout.hpp"
#include "covey/tests/simulation/checks/witness.hpp"
#include "covey/tests/simulation/world/layout.hpp"
#include "covey/tests/simulation/world/sim_net.hpp"
#include "covey/tests/storage/memory_engine.hpp"

#include <memory>
#include <string>
#include <vector>

namespace covey::simulation {

/// The limits of `cluster_options::small_limits`.
inline constexpr size_t small_value_bytes = 16 << 10;
inline constexpr size_t small_record_bytes = 128 << 10;
inline constexpr size_t small_reply_bytes = 64 << 10;
/// Of a disk that `filled_disks` has filled.
inline constexpr uint64_t small_reserve_bytes = 200'000;
inline constexpr uint64_t short_retention_ms = 20'000;
/// Even ordinary transactions are then logged in pieces.
inline constexpr size_t tiny_piece_bytes = 48;

struct cluster_options {
  layout shape;
  uint32_t shards = 1;
  /// Each start of a node takes another number of workers, up to this one.
  uint32_t max_workers = 1;
  planted_bug planted = planted_bug::none;
  /// A flush takes up to so long.
  std::chrono::milliseconds flush_time{12};
  /// Nodes compare their replicas often; otherwise only for marked slots.
  bool exchanges = false;
  /// What is deleted leaves the disks, soon after requests that may last
  /// `request_us`.
  bool purges = false;
  uint64_t request_us = 1'500'000;
  /// Members get other weights, so that slots move.
  bool moves = false;
  /// Keyspaces get other replications.
  bool replicates = false;
  /// Between data centres, one way.
  std::chrono::milliseconds distance{0};
  /// Members join and leave.
  bool joins = false;
  /// Disks are lost: their nodes come back as other members, or never.
  bool losses = false;
  /// New members are given the places of removed ones, however few there are.
  bool reuses = false;
  /// All members are replaced several times over.
  bool replaces = false;
  /// Clocks are off by up to so much, either way.
  uint64_t skew_us = 50'000;
  /// One at a time is far ahead for a while.
  bool wrong_clocks = false;
  /// The engines pose as sorted runs: reads miss the cache and take up to
  /// `read_time`, and writes are slowed down or stopped now and then.
  bool sorted_runs = false;
  std::chrono::milliseconds read_time{4};
  /// Lowers the size limits and the retention of request IDs, so that a short
  /// run with little data reaches them.
  bool small_limits = false;
  /// Not 0: Raft entries are logged in pieces and fragments of this size.
  size_t piece_bytes = 0;
  /// Blocks of the tables are damaged.
  bool has_bad_blocks = false;
};

/// Whether a node's child with this name is a `disk_reader`.
inline bool is_disk_reader(const std::string& name) {
  return name.rfind("key-reader/", 0) == 0
         || name.rfind("range-reader/", 0) == 0;
}

/// A cluster whose nodes crash, losing what was not flushed, and come back.
/// A host is a member, with the number that this one has in its epochs, and
/// another machine once that is another's; several hosts may have had one
/// address, one after the other.
class sim_cluster {
public:
  /// What becomes of a node that is not up.
  enum class fate : uint8_t {
    /// It is started again.
    stays,
    /// Its disk is empty, and its process looks for a place in the cluster.
    seeks_place,
    /// Its member was removed, or is another's, or no process has been it yet.
    ended,
  };

  /// `guard` sees every record that is stored, and outlives this.
  sim_cluster(caf::actor_system& sys, sim_net& net, cluster_options options,
              witness& guard);
  ~sim_cluster();

  void start(host n);
  void crash(host n);
  fate fate_of(host n) const {
    return nodes_[n].future;
  }
  /// The member that the node is or was.
  const core::member& member(host n) const {
    return nodes_[n].who;
  }
  /// Crashes the node, whose disk is gone: it stays so, or its process begins
  /// anew with an empty one.
  void lose(host n, bool for_good);
  /// Its process has found a place, or given up looking for one.
  void leave_behind(host n) {
    nodes_[n].future = fate::ended;
  }
  bool has_empty_disk(host n) const {
    return nodes_[n].previous_run == 0;
  }
  /// Starts the node as what it was in the beginning, on an empty disk.
  void begin_anew(host n);
  /// Starts the member `id` of `place` on an empty disk.
  void admit(const core::uuid& id, const core::epoch& place);
  /// Crashes the node and gives it an empty disk: it answers no reads before it
  /// has been given everything.
  void wipe(host n);
  struct disk_copy {
    std::shared_ptr<storage::memory_disk> disk;
    /// What it remembers.
    uint64_t previous_run = 0;
    /// Counts while no other epoch is on it.
    view_ptr first;
  };
  /// What is durable now.
  disk_copy copy_disk(host n) const;
  /// Crashes the node and gives it that disk.
  void put_back(host n, const disk_copy& copy);
  /// Puts the copy back and starts the node as `coveyd --restored` does. With
  /// `same_generation`, the start repeats the boot generation that followed
  /// the copy.
  void restore(host n, const disk_copy& copy, bool same_generation);
  /// Has the node, which is down, listen there from its next start on.
  void move(host n, uint16_t port);
  /// A node of another cluster of the same name is where `n` was, until it is
  /// turned out. Gives the disk of `n`.
  disk_copy let_stranger_in(host n);
  void turn_stranger_out(host n, const disk_copy& own);
  /// Whether it answers no reads, since its disk may lack something.
  bool is_in_doubt(host n) const {
    return nodes_[n].lost;
  }
  /// Drains the node as SIGTERM does; it crashes once that is done, or later.
  void stop(host n);
  /// Crashes those whose supervisor has given up or that have stopped.
  void bury();
  /// Restarts the nodes whose boot generation a peer refuses, as their log
  /// advises.
  void restart_outdated();
  /// Kills one of its actors, drawn at random, as an exception would.
  void crash_child(host n);
  /// Fails the next commits of a node, as an I/O error would.
  void fail_commits(host n, uint32_t count);
  void fail_reads(host n, uint32_t count);
  void fill_disk(host n, bool full);
  /// False for a new node until it has been admitted.
  bool has_disk(host n) const {
    return nodes_[n].disk != nullptr;
  }
  /// The disk is where a test sets a capacity; it outlasts restarts.
  storage::memory_disk& disk(host n) {
    return *nodes_[n].disk;
  }
  /// These two need a node that is up.
  storage::memory_engine& engine(host n) {
    return *nodes_[n].engine;
  }
  const node_context& context(host n) const {
    return *nodes_[n].context;
  }
  /// No flush, and perhaps no read and no commit, ends for so long.
  void stall_disk(host n, std::chrono::milliseconds how_long);
  /// Asks the keeper of a node that is up for a change.
  void propose(host n, const core::epoch_change& what);
  /// What a node that is up goes by.
  view_ptr view_of(host n) const;
  /// The newest that any of them does.
  view_ptr newest_view() const;
  /// The same, also of nodes that are down now.
  view_ptr newest_ever() const;
  /// Whether the key has other homes by now than the node knows.
  bool was_left_behind(host n, const std::string& keyspace,
                       const std::string& key) const;
  /// True when that says so of the member that the node is or was.
  bool was_removed(host n) const;
  /// True when all nodes that are up go by one epoch in which no change is
  /// under way, and none has slots that it is no home of.
  bool agrees() const;
  /// True when `n` has all slots that it gains by the change under way.
  bool has_copied(host n) const;
  /// Requests planned anew so far.
  uint64_t replanned() const;
  /// Draws a new error for the clock of its machine.
  void skew_clock(host n);
  /// Sets that an hour or a year ahead, unless another one's is or nobody could
  /// tell.
  void set_ahead(host n);
  /// Unless a clock is wrong already: restarts the machine with its clock an
  /// hour behind. It stays behind until `set_clocks_right`.
  void set_behind(host n);
  void set_clocks_right();
  /// A node has started with a slow clock, and has not heard of another yet.
  bool has_unnoticed_slow_clock() const;

  uint32_t size() const {
    return static_cast<uint32_t>(nodes_.size());
  }
  bool is_up(host n) const {
    return nodes_[n].engine != nullptr;
  }
  /// True once its gateway has been started.
  bool serves(host n) const {
    return !nodes_[n].gateways.empty();
  }
  /// A random node that serves clients, if there is one.
  std::optional<host> pick_serving();
  /// True when every node that has not ended is up to stay, and has a link to
  /// every other.
  bool connected() const;
  /// True when no node that is up has a link to `n`.
  bool missed(host n) const;
  /// True when every hint was handed over.
  bool no_hints() const;
  bool has_hints(host n, host target) const;
  /// True when every node that is up has a purge watermark for some slot.
  bool all_have_watermarks() const;
  /// Who keeps how many for whom.
  std::string hints() const;
  bool is_home(host n, const std::string& key) const;
  /// True if any node that is up stores something for the key.
  bool has_record(const std::string& keyspace, const std::string& key);
  /// The gateway of `n` as a client on `from` sees it.
  gateway_actor gateway(host from, host n);
  /// The first gateway of `n` as a port of that node sees it.
  caf::actor local_gateway(host n) const {
    return caf::actor_cast<caf::actor>(nodes_[n].gateways.front());
  }
  /// The date that `n` goes by.
  uint64_t date_us(host n) const {
    const auto& context = nodes_[n].context;
    return context ? context->date_us() : machine_us(n);
  }
  const layout& shape() const {
    return options_.shape;
  }
  const cluster_options& options() const {
    return options_;
  }
  uint64_t token_key() const;
  /// What the node's disk and memory hold, by key of the store.
  std::map<std::string, std::string> records(host n);
  /// Keys whose homes do not all have the same.
  std::vector<std::string> divergence();
  /// Of a record, by its key in the store.
  uint32_t homes_of(const std::string& row) const;
  /// Restarts of single actors so far.
  uint32_t restarts() const {
    return restarts_;
  }

private:
  struct child {
    std::string name;
    caf::strong_actor_ptr actor;
  };
  struct sim_node {
    std::shared_ptr<storage::memory_disk> disk;
    std::unique_ptr<storage::memory_engine> engine;
    std::unique_ptr<observed_engine> observed;
    std::shared_ptr<node_context> context;
    local_supervisor_actor supervisor;
    /// The supervisor first, then every child ever started.
    std::vector<caf::strong_actor_ptr> actors;
    /// Those that run now, in the supervisor's order.
    std::vector<child> children;
    /// By worker.
    std::vector<gateway_actor> gateways;
    core::member who;
    fate future = fate::ended;
    /// The epoch that gave it its place.
    view_ptr first;
    /// Of what its cluster began with.
    uint64_t seed_hash = 0;
    int64_t skew_us = 0;
    /// As it was when the node began.
    int64_t first_skew_us = 0;
    uint64_t ahead_us = 0;
    int64_t behind_us = 0;
    uint64_t run = 0;
    /// What its disk remembers.
    uint64_t previous_run = 0;
    /// Of the disk, sorted.
    std::vector<uint64_t> runs;
    /// A later boot generation than `run`, if a peer has reported one.
    uint64_t reported_run = 0;
    bool stopping = false;
    bool done = false;
    bool lost = false;
    bool is_stranger = false;
  };

  /// Who is up at an address; size() if nobody is.
  host at_port(uint16_t port) const;
  connector_actor spawn_connector(host from);
  storage::simulated_runs simulate_runs();
  runtime::wiring_options wiring_of(host n);
  void watch_child(host n, child_spec& spec);
  /// Whether the row is a record outside the scratch keyspaces.
  bool is_watched(const storage::record_position& at) const;
  /// Whether `n` is a home of a record, as it sees it.
  bool holds(host n, const storage::record_position& at) const;
  int64_t draw_skew();
  /// What `n` goes by for deadlines, and the clock of its machine.
  uint64_t wall_us(host n) const;
  uint64_t machine_us(host n) const;
  /// Part of the trace, if there is one.
  std::shared_ptr<spdlog::logger> log_of(host n) const;
  /// Of the epoch on the node's disk, or else the first.
  view_ptr stored_view(host n);
  view_ptr make_view(const view_ptr& before, const epoch_ptr& next);
  void make_disk(host n);
  /// As coveyd does, which ends or begins anew.
  void watch_membership(host n);
  /// What the node knows of itself and its cluster when it starts.
  void tell_who(host n);
  /// Commits of all its shards.
  uint64_t written_by(host n);
  knocker_actor spawn_knocker(host from);
  /// `n` removes the record `gone`.
  void check_purge(host n, storage::table_id table, std::string_view key,
                   const core::record& gone);

  caf::actor_system& sys_;
  sim_net& net_;
  cluster_options options_;
  witness& guard_;
  std::vector<sim_node> nodes_;
  uint32_t restarts_ = 0;
  /// Views take milliseconds, and all nodes come by the same: by the number of
  /// the epoch before, or zero, and their own.
  std::map<std::pair<uint64_t, uint64_t>, view_ptr> views_;
  /// By number, of every epoch that a node has gone by.
  std::map<uint64_t, uint64_t> hashes_;
  /// Of nodes that have ended.
  uint64_t replanned_ = 0;
};

} // namespace covey::simulation
