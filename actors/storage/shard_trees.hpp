// The Merkle trees of one shard: a tree for each slot of each replication
// group, kept up to date by every write.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/actors/storage/range_query.hpp"
#include "covey/actors/storage/shard_transaction.hpp"
#include "covey/actors/storage/table_reader.hpp"
#include "covey/core/cluster/ring/group_slot.hpp"
#include "covey/core/leaderless/records/record.hpp"
#include "covey/core/leaderless/repair/merkle_tree.hpp"
#include "covey/messages/local.hpp"
#include "covey/messages/trees.hpp"
#include "covey/storage/engine.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace covey {

struct shard_trees_config {
  uint32_t shard = 0;
  /// Without them no write pays for trees, and no query is answered `ready`.
  bool enabled = true;
  /// Saved in one transaction, about.
  size_t bytes_per_save = 1 << 20;
};

/// A slot has a row in the store: its tree as a clean stop saved it, or that
/// the slot is dirty. The first write to a slot after a save puts the dirty row
/// in the saved tree's place, in its own transaction; so whatever part of the
/// log survives, a saved tree that is found there is that of the records beside
/// it. A slot without a row has no records. Dirty slots are read anew after a
/// start that finds them; until then they are not ready.
///
/// Others read (table_reader.hpp), while writes go on: what is written between
/// a question and its answer counts as it was written last, whatever the answer
/// says of it.
///
/// Uses the shard's session. `changed` needs an open transaction of it, after
/// which `committed` or `rolled_back` has to be called; the other functions
/// must not be called in between.
class shard_trees final : public transaction_participant {
public:
  /// Loads what was saved. False if the store cannot tell.
  bool load(shard_transaction& transaction, const shard_trees_config& config,
            node_context_ptr node);

  /// `changed` may come for this slot: fetches what it will need.
  void prefetch(const core::group_slot& at) const;
  /// The record of `key` is `r` from this transaction on; it was of version
  /// `old`, or there was none.
  storage::status changed(storage::session& session, std::string_view key,
                          std::optional<uint64_t> old, const core::record& r);
  /// The record of `key`, of version `old`, is gone from this transaction on.
  storage::status removed(storage::session& session, std::string_view key,
                          uint64_t old);
  /// The records in this range change in the open transaction, from unknown
  /// versions. Reads their slots anew, and those that `give_up` has left.
  /// `new_key`, unless empty, is in the only slot that may get its first
  /// record.
  storage::status invalidate(storage::session& session, const key_range& range,
                             const std::string& new_key);
  void committed() override;
  void rolled_back() override;
  /// Saves all trees that are ready, in transactions of its own, after which
  /// the shard writes nothing any more.
  storage::status save(shard_transaction& transaction);

  /// What has to be read next, if anything.
  std::optional<key_range> next_range() const;
  /// These are being read from now on, one range at a time.
  void begin(key_range range);
  /// What was found there.
  void take(const rows_page& page);
  /// The first slot of the range cannot be read: left as it is until the next
  /// start or repair.
  void give_up();
  /// Nothing if some slots are not known yet.
  std::optional<uint64_t> records() const;

  /// Slots that have records, or may have some.
  held_slots held() const;
  bool is_empty(uint32_t group, uint16_t slot) const;
  roots_page roots(const roots_query& query) const;
  leaves_page leaves(const leaves_query& query) const;

private:
  // DO NOT REORDER: the first byte of a slot's row
  // (docs/internals/format/system-table.md).
  static constexpr char dirty_row = 0;
  static constexpr char saved_row = 1;

  /// A line of the processor's cache: every write touches another one.
  struct alignas(64) slot_tree {
    core::merkle_tree tree;
    /// The tree tells of all records.
    bool ready = true;
    /// The row in the store says so.
    bool dirty = false;
    /// It will, if the transaction commits.
    bool marked = false;
    /// To be read anew: not ready, or outgrown.
    bool queued = false;
  };
  /// Neighbouring slots share a pointer, so that all pointers stay in the
  /// processor's cache.
  static constexpr size_t chunk_slots = 16;
  using chunk = std::array<slot_tree, chunk_slots>;
  struct group_trees {
    uint32_t group = 0;
    /// From the first slot of the shard. Null until a slot is used.
    std::vector<std::unique_ptr<chunk>> chunks;

    /// `index` counts from the first slot of the shard.
    slot_tree* find(size_t index) const {
      const auto& x = chunks[index / chunk_slots];
      return x != nullptr ? &(*x)[index % chunk_slots] : nullptr;
    }
  };
  /// A slot of which a part was read. Writes to that part count here.
  struct reading {
    core::group_slot at;
    core::merkle_tree tree;
    /// The last key read.
    std::string position;
  };
  struct change {
    core::group_slot at;
    slot_tree* slot = nullptr;
    uint64_t key_hash = 0;
    /// Nothing where there was, or is, no record.
    std::optional<uint64_t> old;
    std::optional<uint64_t> version;
    /// The slot is to be read, and the next of `late_keys_` is the key.
    bool is_late = false;

    void apply_to(core::merkle_tree& tree) const;
  };
  /// A record that was written while its slot was being read.
  struct late_row {
    uint64_t key_hash = 0;
    std::optional<uint64_t> version;
  };
  struct totals {
    uint64_t unready = 0;
    uint64_t dirty = 0;
    uint64_t bytes = 0;
    uint64_t records = 0;
  };

  storage::status change_to(storage::session& session, std::string_view key,
                            std::optional<uint64_t> old,
                            std::optional<uint64_t> version);
  bool load_rows(storage::session& session);
  bool begin_anew(shard_transaction& transaction);
  bool is_mine(uint32_t slot) const {
    return slot >= first_ && slot < end_;
  }
  /// Null, or as good as null, for a slot that was never used.
  slot_tree* find(uint32_t group, uint16_t slot) const {
    for (const auto& x : groups_)
      if (x.group == group)
        return x.find(slot - first_);
    return nullptr;
  }
  slot_tree& make(const core::group_slot& at);
  void set_dirty(const core::group_slot& at);
  void enqueue(const core::group_slot& at, slot_tree& slot);
  void set_tree(slot_tree& slot, core::merkle_tree tree);
  /// What was written to a slot that is to be read.
  void note_late(const change& x, std::string key);
  /// Counts what `rows` and `late_` say of the slot of `x`, up to its position;
  /// `whole`: all.
  void add_rows(reading& x, const std::vector<tree_row>& rows, bool whole);
  void finish(reading x);
  void publish();

  shard_trees_config config_;
  node_context_ptr node_;
  /// The shard's slots: from `first_`, before `end_`.
  uint32_t first_ = 0;
  uint32_t end_ = 0;
  std::vector<group_trees> groups_;
  /// Of the open transaction.
  std::vector<change> changes_;
  std::vector<std::string> late_keys_;
  std::vector<slot_tree*> marked_;
  /// To be read anew.
  std::set<core::group_slot> queue_;
  std::optional<reading> reading_;
  /// Asked for, and what was written there since, by key.
  std::optional<key_range> asked_;
  /// The response may be older than an `invalidate`.
  bool is_asked_void_ = false;
  std::map<std::string, late_row> late_;
  totals totals_;
  totals published_;
};

} // namespace covey
