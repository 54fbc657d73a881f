// The background work of a shard: purging, removing slots, counting usage and
// rebuilding indexes.

#pragma once

#include "covey/actors/storage/batch_scheduler.hpp"
#include "covey/actors/storage/index_rebuilder.hpp"
#include "covey/actors/storage/range_reads.hpp"
#include "covey/actors/storage/slot_remover.hpp"
#include "covey/actors/storage/sweeper.hpp"

namespace covey {

/// Has the disk readers load each range first, and yields to compaction.
class shard_upkeep {
public:
  /// The references must outlive this object.
  struct parts {
    const shard_context& context;
    shard_transaction& transaction;
    durability_queue& durability;
    shard_metadata& metadata;
    record_store& records;
    batch_scheduler& scheduler;
    range_reads& ranges;
  };

  shard_upkeep(storage_shard_actor::pointer self, table_reader_actor reader,
               const parts& x)
    : self_(self), table_reader_(std::move(reader)), records_(x.records),
      usage_(x.metadata.usage), scheduler_(x.scheduler),
      ranges_(x.ranges), sweeper_{x.context, x.transaction,
                                  x.metadata.watermarks, x.records,
                                  x.durability},
      remover_{x.context, x.transaction, x.records, x.durability},
      rebuilder_{x.context.config.shard, x.metadata.trees} {}

  void continue_rebuild();
  void sweep();
  void count_usage();
  caf::result<bool> remove_slot(const slot_removal& removal);
  void raise_watermarks(const watermark_list& proven) {
    sweeper_.raise_watermarks(proven);
  }
  void view_changed(const core::cluster_view& previous) {
    usage_.view_changed();
    sweeper_.view_changed(previous);
    remover_.view_changed();
  }

private:
  /// Whether the sweeper or the slot remover may write now.
  bool may_clean_up();

  storage_shard_actor::pointer self_;
  table_reader_actor table_reader_;
  record_store& records_;
  shard_usage& usage_;
  batch_scheduler& scheduler_;
  range_reads& ranges_;
  sweeper sweeper_;
  slot_remover remover_;
  index_rebuilder rebuilder_;
  /// The reader is scanning the sweeper's next slots.
  bool sweep_pending_ = false;
  bool count_pending_ = false;
};

} // namespace covey
