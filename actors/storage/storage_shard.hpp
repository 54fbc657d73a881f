// The storage shard: the only place where versions meet, and the only actor
// that touches the records of its slots.

#pragma once

#include "covey/actors/node/grouped.hpp"
#include "covey/actors/node/node_context.hpp"
#include "covey/actors/node/planted_bug.hpp"
#include "covey/actors/storage/promise_table.hpp"
#include "covey/actors/storage/shard_identity.hpp"
#include "covey/actors/storage/shard_trees.hpp"
#include "covey/actors/storage/slot_watermarks.hpp"
#include "covey/actors/storage/storage_shard_hints.hpp"
#include "covey/actors/storage/table_reader.hpp"
#include "covey/core/base/bloom_filter.hpp"
#include "covey/core/updates/turn_queue.hpp"
#include "covey/core/versions/forgotten_requests.hpp"
#include "covey/core/versions/hybrid_clock.hpp"
#include "covey/core/versions/record.hpp"
#include "covey/messages/handles.hpp"
#include "covey/messages/loop_actor.hpp"
#include "covey/storage/engine.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace covey {

struct storage_shard_config {
  uint32_t shard = 0;
  /// Outlives the actor.
  storage::engine* engine = nullptr;
  /// For the records that were used last.
  size_t row_cache_bytes = 0;
  /// Operations in one transaction at most, and about how many bytes of them.
  size_t max_batch = 1024;
  size_t max_batch_bytes = 4 << 20;
  /// Bytes of records read in one turn, about; the other reads wait until the
  /// answers were taken further.
  size_t read_bytes_per_turn = 4 << 20;
  uint32_t max_siblings = 64;
  /// Of a key with several values, all of them together.
  size_t max_record_bytes = 4 << 20;
  /// Whoever asked for a put may have gone elsewhere with it after so long.
  uint64_t put_patience_us = 100'000;
  /// Records committed and not on disk yet; beyond it writes are refused.
  uint64_t max_unflushed_bytes = 256ull << 20;
  uint64_t max_drift_us = 60'000'000;
  /// Of hints for one member in all shards, and how old they may get.
  uint64_t hint_bytes = 1ull << 30;
  uint64_t hint_age_ms = 24ull * 3600 * 1000;
  /// Source of incarnations.
  uint64_t seed = 0;
  /// False: no Merkle trees, to measure what they cost. Anti-entropy then finds
  /// no slot ready; the next start with trees reads all records.
  bool trees = true;
  /// Records per tick that are looked at for what has expired or is gone; 0:
  /// none, and none is purged.
  size_t purge_rows_per_tick = 500;
  /// Once that has not been enough for some time, as many as this allows.
  uint64_t purge_us_per_tick = 5'000;
  /// After its expiry by this node's clock a value is kept for so long: clocks
  /// that are behind still read it.
  uint64_t expiry_delay_ms = 120'000;
  planted_bug planted = planted_bug::none;
};

using answer_groups = grouped<replica_asker_actor, replica_answer>;

struct storage_shard_state {
  explicit storage_shard_state(storage_shard_actor::pointer ptr) : self(ptr) {}

  /// Loads what the shard remembers; ends the process when it cannot.
  void start(storage_shard_config cfg, node_context_ptr ctx, flusher_actor f,
             table_reader_actor r);
  /// Gives no more dots of this incarnation: somebody knows more of them.
  void renew(const char* why);
  /// Applies everything queued as one transaction, then answers.
  void run_batch();
  void flushed(uint64_t up_to);

  // storage_shard_upkeep.cpp
  void tick();
  /// Saves filter, trees and mark. False if the disk refused; the mark is not
  /// set then.
  bool drain();

  // storage_shard_scan.cpp
  /// Highest counter met under `inc`, zero if none.
  uint64_t counter_of(core::incarnation inc) const;

  // storage_shard_keep.cpp
  hint_page read_hints(const hint_query& query);
  void forget_hints(const hint_removal& what);

  // storage_shard_rows.cpp
  caf::result<kept_rows> read_rows(const kept_rows_query& query);
  /// True once they are on disk.
  bool keep_rows(const kept_rows& rows);

  // storage_shard_purge.cpp
  void raise_watermarks(const watermark_list& proven);

  // storage_shard_marks.cpp
  repair_mark_list read_marks();
  void forget_marks(const repair_mark_removal& what);

  // storage_shard_slots.cpp
  /// A slot that comes back must not get dots of the time before: its record
  /// may know more of our incarnation than is left here.
  void adopt(view_ptr next);
  held_slots list_slots() const;
  /// True once nothing of it is left on disk.
  bool remove_slot(const slot_removal& what);

  // storage_shard_trees.cpp
  caf::typed_response_promise<roots_page> tell_roots(const roots_query& query);
  caf::typed_response_promise<leaves_page>
  tell_leaves(const leaves_query& query);
  caf::typed_response_promise<versions_page>
  tell_versions(const versions_query& query);

  storage_shard_actor::pointer self;
  storage_shard_config config;
  node_context_ptr node;
  view_ptr view;
  flusher_actor flusher;
  std::unique_ptr<storage::session> session;
  shard_identity identity;
  core::hybrid_clock clock{0};
  std::vector<replica_ops> queue;
  size_t queued = 0;
  /// Highest counters met under incarnations of other shards.
  std::map<core::incarnation, uint64_t> seen_of_others;
  bool armed = false;
  bool drained = false;
  bool clean = false;

  static inline constexpr const char* name = "storage-shard";
  static constexpr size_t max_seen_of_others = 1024;
  /// Answers to anti-entropy that wait for a flush.
  static constexpr size_t max_pages = 4096;

private:
  struct asked {
    replica_asker_actor from;
    replica_op op;
  };
  /// When a put is executed.
  struct times {
    /// Of `date_us`, and then of `wall_us`.
    uint64_t date_us;
    uint64_t wall_us;
  };
  /// What the asker of a write is told.
  struct write_outcome {
    /// Of a put, at once: it is committed, and the record may go to the other
    /// homes.
    replica_answer committed;
    /// That it is on disk, or why it was refused.
    replica_answer durable;
    uint64_t key_hash = 0;
    /// It comes with dots of this shard's incarnation that the shard has not
    /// given, as far as it knows: the whole batch fails, and the next one has
    /// another incarnation.
    bool forgot = false;
  };
  struct waiting {
    uint64_t sequence;
    uint64_t deadline_us;
    replica_asker_actor to;
    replica_answer answer;
  };
  /// The commits of one turn that are not on disk.
  struct unflushed_turn {
    uint64_t sequence;
    uint64_t committed_us;
  };
  struct written {
    uint64_t sequence;
    uint64_t key_hash;
    size_t bytes;
  };

  struct waiting_page {
    uint64_t sequence;
    std::function<void()> deliver;
  };

  struct swept_row;
  struct sweep_budget;
  /// How far the sweeper has come in a slot, and what it has left there.
  struct sweep_position {
    core::group_slot at;
    std::string position;
    slot_watermarks::due_times left;
  };
  /// Told once this commit is on disk.
  struct told_hint {
    uint64_t sequence = 0;
    uint64_t oldest_ms = 0;
  };

  // storage_shard.cpp
  storage::table_id table() const {
    return config.shard;
  }
  void send_answers(answer_groups& now);
  /// Has the flusher cover what was committed.
  void ask_flush();
  /// As many of those that wait as a turn allows.
  void read_some(answer_groups& now);
  /// Adds `x` to `writes`, followed by a prepare that has waited for it. A
  /// prepare may have to wait instead.
  void take_turn(asked x, std::vector<asked>& writes, answer_groups& now);
  void read(const asked& x, answer_groups& now);
  /// False, and `x` refused, if the node has no memory for `bytes` of answer.
  bool has_room(const asked& x, size_t bytes, answer_groups& now) const;
  /// Sends `answer` to `x` once the last commit of `key_hash` is on disk.
  void answer_flushed(uint64_t key_hash, const asked& x, replica_answer answer,
                      answer_groups& now);
  const core::placed_keyspace* keyspace_of(const replica_op& op) const;
  static std::string key_of(const core::placed_keyspace& ks,
                            const replica_op& op);

  // storage_shard_write.cpp
  void write_all(std::vector<asked>& batch, answer_groups& now);
  storage::status write_one(const asked& x, uint64_t now_us,
                            write_outcome& out);
  void refuse_all(std::vector<asked>& batch, storage::status why,
                  answer_groups& now);
  replica_answer damaged_record(uint64_t id) const;
  storage::status prepare(const asked& x, replica_answer& answer);
  storage::status merge(const asked& x, write_outcome& out);
  /// `old` is the version_hash of the record that `r` replaces, if there is
  /// one.
  storage::status store(const std::string& key, std::optional<uint64_t> old,
                        const core::record& r);
  /// For `store`: of the record `r` that `stored` was decoded to, if any.
  std::optional<uint64_t> version_of(std::string_view stored,
                                     const core::record& r) const;
  void expect_end(const std::string& key, const core::record& r);
  storage::status load(const std::string& key, std::string_view& bytes);
  void note_counters(const core::record& incoming);

  // storage_shard_restore.cpp
  storage::status restore(const asked& x, write_outcome& out);
  /// What is to be stored of a key that has `base` when `incoming` is restored.
  core::record restored(const replica_op& op, core::record&& base,
                        core::record&& incoming);

  // storage_shard_put.cpp
  storage::status put(const asked& x, write_outcome& out);
  replica_answer begun_late(uint64_t id) const;
  /// The record that a put is applied to; `bytes` holds what `r` points to.
  /// Nothing in `r`: it is damaged.
  storage::status base_of(const asked& x, const std::string& key,
                          std::string& bytes, std::optional<core::record>& r);
  /// The execution of `op` that the record or this shard remembers.
  std::optional<core::executed_request>
  executed_before(const replica_op& op, const core::record& r) const;
  bool remembers(const replica_op& op, const core::record& r,
                 const times& now) const;
  uint64_t surely_expired_ms() const;
  uint64_t stamp_for(const replica_op& op, const core::record& r,
                     const times& now, bool may_follow);
  /// Why `r`, with what `op` has made of it, is not to be stored; empty if it
  /// is.
  std::string too_large(const replica_op& op, const core::record& r,
                        size_t before);
  /// Stores what a put has made, and the hints that are part of it.
  storage::status store_put(const asked& x, const std::string& key,
                            std::optional<uint64_t> old, const core::record& r,
                            replica_answer& durable);

  // storage_shard_keep.cpp
  storage::status keep_hint(const asked& x, replica_answer& answer);
  storage::status mark_slot(const asked& x, replica_answer& answer);
  storage::status keep_absent(const replica_op& op);
  static hint_key hint_key_of(const core::placed_keyspace& ks,
                              const replica_op& op, const core::uuid& target);

  // storage_shard_scan.cpp
  void scan(const asked& x, answer_groups& now);

  // storage_shard_upkeep.cpp
  void look_at_disk();
  /// Cleans up after executors that have gone silent.
  void expire_rounds();
  /// Has the next rows read that the filter or the trees need.
  void read_on();
  void take_rows(const rows_page& page);
  /// A record with this key is there from now on.
  void note_key(uint64_t key_hash);
  void renew_filter();
  bool load_filter();
  storage::status save_filter();

  // storage_shard_purge.cpp
  void sweep();
  void sweep_slot(uint64_t now_ms, sweep_budget& budget,
                  std::vector<swept_row>& found);
  /// In a transaction of its own; false if the store refuses.
  bool purge(const std::vector<swept_row>& rows);
  void tell_oldest_hint();
  bool commit_sequence();

  // storage_shard_trees.cpp
  template <class Page>
  caf::typed_response_promise<Page> after_flush(Page page);
  /// False: they are answered as if no slot was ready.
  bool answers_trees() const;
  void release_pages();

  uint64_t sequence_ = 0;
  uint64_t flush_asked_ = 0;
  /// Everything up to this sequence is on disk.
  uint64_t flushed_ = 0;
  /// Of the last commit that deleted from slots that have gone.
  uint64_t removed_ = 0;
  std::deque<unflushed_turn> unflushed_commits_;
  /// Reads that wait for their turn.
  std::deque<asked> reads_;
  /// Of records and pages answered in this turn.
  size_t read_bytes_ = 0;
  std::deque<waiting> waiting_;
  /// Last commit of each key written since the last flush.
  std::unordered_map<uint64_t, uint64_t> unflushed_;
  std::deque<written> written_;
  hint_table hints_;
  core::forgotten_requests forgotten_{0};
  promise_table promises_;
  core::turn_queue<asked> turns_;
  /// Prepares whose turn has come because another executor timed out.
  std::vector<asked> resumed_;
  shard_trees trees_;
  slot_watermarks watermarks_;
  std::optional<sweep_position> sweep_;
  /// Since when there has always been more to sweep; 0: there is not.
  uint64_t sweeps_since_us_ = 0;
  told_hint told_hint_;
  uint64_t flushed_removals_ = 0;
  std::deque<waiting_page> pages_;
  core::bloom_filter filter_;
  bool filter_ready_ = false;
  /// A new filter is being made, and the table was read up to here.
  std::optional<std::string> filter_position_;
  /// Hashes of keys that were written since the last question for it.
  std::vector<uint64_t> written_keys_;
  table_reader_actor reader_;
  /// It was asked, and has not answered.
  bool reading_ = false;
  uint32_t failed_reads_ = 0;
  uint64_t unflushed_bytes_ = 0;
  bool disk_full_ = false;
  /// Logged once, until a batch succeeds.
  storage::status last_refusal_ = storage::status::ok;
  /// When a large record was last reported.
  uint64_t warned_us_ = 0;
  uint64_t ticks_ = 0;
  std::string scratch_;
};

/// Spawn with `sys.spawn(storage_shard, config, node, flusher, reader)`.
storage_shard_actor::behavior_type
storage_shard(loop_pointer<storage_shard_actor, storage_shard_state> self,
              const storage_shard_config& config, const node_context_ptr& node,
              const flusher_actor& flusher, const table_reader_actor& reader);

} // namespace covey
