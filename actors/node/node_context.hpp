// What every actor of a node shares: its identity, its clock, and what they let
// each other know without a message.

#pragma once

#include "covey/actors/node/address_book.hpp"
#include "covey/actors/node/logger.hpp"
#include "covey/actors/node/member_clocks.hpp"
#include "covey/actors/node/node_statistics.hpp"
#include "covey/actors/node/process_time.hpp"
#include "covey/actors/node/scaling_report.hpp"
#include "covey/actors/node/shared_load.hpp"
#include "covey/core/base/check.hpp"
#include "covey/core/flow/answer_budget.hpp"
#include "covey/core/ring/cluster_view.hpp"
#include "covey/core/ring/epoch_history.hpp"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace covey {

/// What actors go by of a peer.
struct peer_state {
  /// There is a session with it.
  std::atomic<bool> up{false};
  std::atomic<uint32_t> round_trip_us{0};
  /// Newest run met.
  std::atomic<uint64_t> run{0};
  /// The most that it has told of core::member_row::written, and in which run.
  std::atomic<uint64_t> written{0};
  std::atomic<uint64_t> written_run{0};
  /// It has met more of this node than the disk here has.
  std::atomic<bool> knows_more{false};
  /// From gossip, also of this node: core::member_row::carriers_ms.
  std::atomic<uint64_t> carriers_ms{0};
  /// From gossip: core::health, newest epochs that it reads, and what it has to
  /// do; of this node the last only.
  std::atomic<uint8_t> health{0};
  std::atomic<uint32_t> epoch_format{0};
  shared_load told;
  std::atomic<uint16_t> redis_port{0};

  /// Another member has its place.
  void forget() {
    up = false;
    round_trip_us = 0;
    run = written = written_run = carriers_ms = 0;
    health = 0;
    epoch_format = 0;
    redis_port = 0;
    told.set({});
    knows_more = false;
  }
};

/// What the shards of a node keep for a member.
struct kept_hints {
  std::atomic<uint64_t> rows{0};
  std::atomic<uint64_t> bytes{0};
  /// None of them was stored before, milliseconds of `wall_us`. 0: there are
  /// none, or the shards have not said yet.
  std::atomic<uint64_t> since_ms{0};
};

/// What actors go by while slots move: shards, replicas, the slot mover and the
/// coordinator here, and by gossip the other members (core::move_state).
struct move_signals {
  /// By shard: the number of the epoch that its replica goes by. A change of
  /// members ends when enough have adopted its epoch.
  std::vector<std::atomic<uint64_t>> adopted;
  /// The number of the epoch whose change this node has done its part of.
  std::atomic<uint64_t> copied{0};
  /// Since when, at least, there are slots that this node is no home of any
  /// more and still has, milliseconds since 1970: old records may come from
  /// them. Zero: there are none.
  std::atomic<uint64_t> left_over_since_ms{1};
  /// At which rate an operator has slots copied; 0: as the configuration says.
  std::atomic<uint32_t> set_mb_per_s{0};
  /// Bytes of slots that were copied from this node and to it.
  std::atomic<uint64_t> carried{0};
  /// What its members are told that copy from here: whether clients ask this
  /// node for something, and how often their requests have become slower.
  std::atomic<bool> asked{false};
  std::atomic<uint32_t> slowed{0};

  explicit move_signals(uint32_t shards) : adopted(shards) {}
};

/// What stays as long as the process does; shared by its actors. Immutable but
/// for the atomics and the newest view, which actors take when they start and
/// then by message.
struct node_context {
  /// There is room for them: members are added while the node runs.
  static constexpr size_t max_members = core::max_members;

  /// Microseconds since 1970, for deadlines and for how long things take: what
  /// the machine's clock said when the process began, and counted on from there
  /// whatever that is set to. Injected, as the next is.
  std::function<uint64_t()> wall_us;
  /// The machine's clock, which may be wrong, and may be set. Empty: the same.
  std::function<uint64_t()> machine_us;
  /// What this process has used so far. Empty: not known.
  std::function<process_time()> process;
  std::shared_ptr<spdlog::logger> log;
  /// Where this node speaks the Redis protocol; 0: nowhere.
  uint16_t redis_port = 0;
  /// Version and commit of this program.
  std::string build;
  core::member_index self = 0;
  /// Number of the epoch that the process began with.
  uint64_t first_epoch = 0;
  size_t members_before_reuse = core::members_before_reuse;
  uint32_t shards = 1;
  uint64_t run = 0;
  uint64_t previous_run = 0;
  /// Runs of this node that its disk remembers, sorted: all since the first of
  /// them. Empty: `previous_run` alone.
  std::vector<uint64_t> earlier_runs;
  /// Commits of all shards that the disk had when this run began.
  uint64_t written_before = 0;
  /// Binds context tokens to the cluster.
  uint64_t token_key = 0;
  /// Of the epoch that the configuration gives.
  uint64_t seed_hash = 0;
  /// Of the epoch that the configuration gives now, which counts only as long
  /// as nothing was decided; 0: it gives none.
  uint64_t configured_hash = 0;
  address_book addresses{max_members};
  /// Counts up when something shows that a later epoch exists than the node
  /// knows: whoever keeps epochs looks for it then.
  mutable std::atomic<uint64_t> epochs_missed{0};

  mutable node_counters counters;
  mutable node_statistics statistics;
  /// Answers of replicas and coordinators in memory; reads beyond are refused.
  std::shared_ptr<core::answer_budget> answers
    = std::make_shared<core::answer_budget>(256ull << 20);
  /// Answers sent to clients and not taken.
  std::shared_ptr<core::answer_budget> answers_under_way
    = std::make_shared<core::answer_budget>(256ull << 20);
  /// Sent to other nodes and not taken.
  std::shared_ptr<core::answer_budget> links_under_way
    = std::make_shared<core::answer_budget>(512ull << 20);
  /// Writes are refused here; other homes may take them.
  mutable std::atomic<bool> disk_full{false};
  /// Commits of all shards that are on the disk.
  mutable std::atomic<uint64_t> written{0};
  /// The disk lacks data that it once held: no reads are answered.
  mutable std::atomic<bool> disk_lost{false};
  /// Since when that is so, and what it lacks may be copied from the others;
  /// microseconds since 1970, 0: it is not.
  mutable std::atomic<uint64_t> doubted_since_us{0};
  /// Number of an epoch that has to be adopted first: who has it knows members
  /// that this node has not heard of.
  mutable std::atomic<uint64_t> doubted_before_epoch{0};
  /// It is being given what it missed; others are told by gossip.
  mutable std::atomic<bool> catching_up{false};
  /// Remember that beyond this run; may be empty. Doubted: a peer says so.
  /// Lost: a majority does, and what is there is to make room for what they
  /// have.
  std::function<void(const std::string& why)> on_disk_doubted;
  std::function<void(const std::string& why)> on_disk_lost;
  /// It has all again; may be empty.
  std::function<void()> on_disk_whole;
  /// A later run of a peer was met than before; may be empty.
  std::function<void(const core::uuid& peer, uint64_t run)> on_run_met;
  /// A peer reports another epoch format than before; may be empty.
  std::function<void(const core::uuid& peer, uint32_t format)>
    on_epoch_format_met;
  /// A peer has told now and then how much it has written; may be empty.
  std::function<void(const core::uuid& peer, uint64_t run, uint64_t written)>
    on_written_met;
  /// Newest format of contexts that all members read, as far as is known.
  mutable std::atomic<uint32_t> token_format{0};
  /// It has changed; may be empty.
  std::function<void(uint32_t format)> on_token_format;
  /// An epoch has been adopted in which this node is removed; may be empty.
  std::function<void()> on_removed;
  /// What is known of the machines' clocks.
  mutable member_clocks clocks;
  /// By member.
  mutable std::vector<peer_state> peers;
  mutable std::vector<kept_hints> hints;
  /// Slots of which a member misses something that no hint tells.
  mutable std::atomic<uint64_t> repair_marks{0};
  mutable move_signals moves;
  /// Incarnation of each shard.
  mutable std::vector<std::atomic<uint64_t>> incarnations;
  /// When each shard committed what it has longest not on its disk; 0: nothing.
  mutable std::vector<std::atomic<uint64_t>> unflushed_since_us;
  /// By shard: when the oldest hint that it keeps was stored, or that it had
  /// none; milliseconds since 1970, 0 until it says so. It outlives a crash.
  mutable std::vector<std::atomic<uint64_t>> oldest_hint_ms;

  node_context(std::shared_ptr<const core::cluster_view> first,
               core::member_index me, uint32_t shards_)
    : self(me), first_epoch(first->id().number), shards(shards_),
      statistics(max_members, shards_), clocks(max_members), peers(max_members),
      hints(max_members), moves(shards_), incarnations(shards_),
      unflushed_since_us(shards_), oldest_hint_ms(shards_), me_(first->at(me)),
      newest_(std::move(first)) {
    COVEY_CHECK(newest_->members() <= max_members);
  }

  /// As of the first view; a name, an id and a data centre never change.
  const core::member& me() const {
    return me_;
  }
  /// By how much the machine's clock is ahead of `wall_us`.
  int64_t machine_ahead_us() const {
    return machine_us ? static_cast<int64_t>(machine_us() - wall_us()) : 0;
  }
  /// The date, for stamps and whatever else is compared across machines or kept
  /// over restarts, microseconds since 1970.
  uint64_t date_us() const {
    auto ours = machine_ahead_us();
    return wall_us() + static_cast<uint64_t>(clocks.time(ours));
  }
  /// What expires before this has expired.
  uint64_t expired_us() const {
    auto ours = machine_ahead_us();
    return wall_us() + static_cast<uint64_t>(clocks.passed(ours));
  }
  /// How far the clock of a member, or of this node, is ahead of the date.
  int64_t clock_ahead_us(core::member_index m) const {
    auto ours = machine_ahead_us();
    return m == self ? clocks.ahead(ours)
                     : clocks.ahead_of(clocks.time(ours), m);
  }
  /// Of any thread. On the data path, actors use the view that they hold.
  std::shared_ptr<const core::cluster_view> newest_view() const {
    return std::atomic_load(&newest_);
  }
  /// What led to the newest epoch on disk. Of any thread.
  std::shared_ptr<const core::epoch_history> history() const {
    return std::atomic_load(&history_);
  }
  void replace_history(core::epoch_history next) const {
    std::atomic_store(
      &history_, std::make_shared<const core::epoch_history>(std::move(next)));
  }
  /// What the autoscaler tells. Of any thread.
  std::shared_ptr<const scaling_report> scaling() const {
    return std::atomic_load(&scaling_);
  }
  void replace_scaling(scaling_report next) const {
    std::atomic_store(&scaling_,
                      std::make_shared<const scaling_report>(std::move(next)));
  }
  /// What was done for clients so far, here or for requests of other nodes.
  uint64_t operations() const {
    return counters.puts + counters.gets + counters.replica_operations;
  }
  /// Called by one thread at a time, with views of ever later epochs.
  void replace_view(std::shared_ptr<const core::cluster_view> next) const {
    for (auto m : next->renewed()) {
      peers[m].forget();
      hints[m].rows = hints[m].bytes = hints[m].since_ms = 0;
      statistics.peers[m].forget();
    }
    std::atomic_store(&newest_, std::move(next));
  }
  /// Whether a peer has met a run of this node that its disk does not remember.
  bool has_forgotten(uint64_t met_run) const {
    const auto& known = earlier_runs;
    auto first = known.empty() ? previous_run : known.front();
    return met_run > first && met_run != run
           && !std::binary_search(known.begin(), known.end(), met_run);
  }
  /// `witness` has met more of this node than its disk has; nobody: one whom we
  /// do not know yet. One may be wrong: so the node stops answering reads, and
  /// keeps its data until a majority of the others says the same.
  void doubt_disk(std::optional<core::member_index> witness,
                  const std::string& why) const {
    auto news = witness && !peers[*witness].knows_more.exchange(true);
    if (!disk_lost.exchange(true)) {
      doubted_since_us = wall_us();
      if (on_disk_doubted)
        on_disk_doubted(why);
    }
    if (news && is_outvoted() && on_disk_lost)
      on_disk_lost(why);
  }
  /// All that the others had when the doubt arose is here.
  void trust_disk() const {
    for (auto& peer : peers)
      peer.knows_more = false;
    doubted_since_us = 0;
    disk_lost = false;
    if (on_disk_whole)
      on_disk_whole();
  }
  /// Nothing if `id` is of no member.
  std::optional<core::member_index> member_of(const core::uuid& id) const {
    return newest_view()->member_of(id);
  }

private:
  bool is_outvoted() const {
    auto view = newest_view();
    size_t others = 0;
    size_t witnesses = 0;
    for (core::member_index m = 0; m < view->members(); ++m)
      if (m != self && core::votes(view->at(m))) {
        ++others;
        witnesses += peers[m].knows_more ? 1 : 0;
      }
    return witnesses > others / 2;
  }

  core::member me_;
  mutable std::shared_ptr<const core::cluster_view> newest_;
  mutable std::shared_ptr<const scaling_report> scaling_
    = std::make_shared<const scaling_report>();
  mutable std::shared_ptr<const core::epoch_history> history_
    = std::make_shared<const core::epoch_history>();
};

using node_context_ptr = std::shared_ptr<const node_context>;

} // namespace covey
