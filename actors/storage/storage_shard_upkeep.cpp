// What the storage shard does at each tick, and at its end.

#include "covey/actors/storage/storage_shard.hpp"
#include "covey/storage/layout.hpp"

#include <tuple>
#include <utility>

namespace covey {

using storage::status;

namespace {

/// Free space is looked at every so many ticks.
constexpr uint64_t ticks_per_disk_check = 16;
/// The filter is saved in pieces of this size, and so many in one transaction.
constexpr size_t filter_part_bytes = 512 << 10;
constexpr uint32_t parts_per_transaction = 4;
/// Reads of the table that may fail in a row, one a tick.
constexpr uint32_t max_failed_reads = 100;
/// Fewer are not worth a new filter.
constexpr uint64_t min_gone_for_filter = 10'000;

} // namespace

void storage_shard_state::tick() {
  if (ticks_++ % ticks_per_disk_check == 0)
    look_at_disk();
  if (drained)
    return;
  expire_rounds();
  read_on();
  tell_oldest_hint();
  if (config.purge_rows_per_tick > 0)
    sweep();
  renew_filter();
}

void storage_shard_state::expire_rounds() {
  turns_.expire(node->wall_us(), resumed_);
  if (!resumed_.empty())
    run_batch();
  promises_.sweep(*session, [this](const std::string& key, uint64_t ballot) {
    storage::record_position at;
    storage::parse_record_key(key, at);
    const auto* ks = view->find_keyspace(at.keyspace);
    // Every replica has every proposal below the watermark.
    return ks == nullptr || !ks->at(at.slot).is_home(node->self)
           || ballot / 1000 < watermarks_.of({at.group, at.slot});
  });
}

void storage_shard_state::look_at_disk() {
  auto full = config.engine->disk_is_full();
  if (full != disk_full_)
    node->log->warn("storage-shard {} {}", config.shard,
                    full ? "refuses writes: the disk is nearly full, free "
                           "some space"
                         : "accepts writes again: the disk has space");
  disk_full_ = full;
  node->disk.full = full;
}

void storage_shard_state::read_on() {
  if (reading_ || drained)
    return;
  rows_query query;
  query.table = table();
  if (filter_position_) {
    query.filter = true;
    query.from = *filter_position_;
    query.written = std::exchange(written_keys_, {});
  } else if (auto range = trees_.next_range()) {
    std::tie(query.from, query.to) = *range;
  } else {
    return;
  }
  trees_.begin({query.from, query.to});
  reading_ = true;
  self->request(reader_, caf::infinite, std::move(query))
    .then(
      [this](rows_page& page) {
        reading_ = false;
        take_rows(page);
      },
      [](const caf::error&) {
        // The reader ends with the node: nobody is asked any more.
      });
}

void storage_shard_state::take_rows(const rows_page& page) {
  if (!page.ok) {
    // The next tick tries again.
    if (++failed_reads_ < max_failed_reads)
      return;
    failed_reads_ = 0;
    if (filter_position_)
      node->log->error("storage-shard {} goes without a Bloom filter until its "
                       "next start: the disk does not give all keys",
                       config.shard);
    filter_position_.reset();
    trees_.give_up();
    return;
  }
  failed_reads_ = 0;
  trees_.take(page);
  if (page.filter) {
    filter_ = std::move(*page.filter);
    for (auto hash : std::exchange(written_keys_, {}))
      filter_.add_hash(hash);
    filter_ready_ = true;
    filter_position_.reset();
    node->log->debug("storage-shard {} has a new Bloom filter: {} keys",
                     config.shard, filter_.size());
  } else if (filter_position_) {
    filter_position_ = page.last + '\0';
  }
  read_on();
}

void storage_shard_state::note_key(uint64_t key_hash) {
  if (filter_ready_)
    filter_.add_hash(key_hash);
  if (filter_position_)
    written_keys_.push_back(key_hash);
}

/// A Bloom filter forgets nothing: once most of its keys have gone it is made
/// anew, and serves until then.
void storage_shard_state::renew_filter() {
  auto records = trees_.records();
  if (filter_ready_ && !filter_position_ && records
      && filter_.size() > 2 * *records + min_gone_for_filter)
    filter_position_.emplace();
}

bool storage_shard_state::load_filter() {
  std::string bytes;
  std::string_view part;
  uint32_t n = 0;
  while (session->get(storage::system_table,
                      storage::filter_row(config.shard, n), part)
         == status::ok) {
    bytes.append(part);
    ++n;
  }
  auto loaded = core::bloom_filter::decode(bytes);
  // From now on the saved copy grows stale, and must not be found again.
  if (n > 0) {
    auto result = session->begin();
    for (uint32_t i = 0; i < n && result == status::ok; ++i)
      result = session->remove(storage::system_table,
                               storage::filter_row(config.shard, i));
    if (result != status::ok) {
      session->rollback();
      return false;
    }
    if (session->commit() != status::ok)
      return false;
    config.engine->sync();
  }
  if (!loaded)
    return false;
  filter_ = std::move(*loaded);
  return true;
}

/// In transactions that fit into any cache.
status storage_shard_state::save_filter() {
  auto bytes = filter_.encode();
  uint32_t part = 0;
  auto result = session->begin();
  for (size_t at = 0; at < bytes.size() && result == status::ok;
       at += filter_part_bytes) {
    result = session->put(
      storage::system_table, storage::filter_row(config.shard, part++),
      std::string_view{bytes}.substr(at, filter_part_bytes));
    if (result == status::ok && part % parts_per_transaction == 0) {
      result = session->commit();
      if (result == status::ok)
        result = session->begin();
    }
  }
  if (result == status::ok)
    return session->commit();
  session->rollback();
  return result;
}

bool storage_shard_state::drain() {
  run_batch();
  if (drained)
    return clean;
  drained = true;
  auto result = filter_ready_ ? save_filter() : status::ok;
  if (result == status::ok)
    result = trees_.save(*session);
  if (result == status::ok)
    result = session->begin();
  if (result != status::ok)
    return false;
  // The mark comes last: whatever it vouches for is in earlier transactions,
  // and a log is never without what came before its end.
  if (identity.save_clean(*session) != status::ok) {
    session->rollback();
    return false;
  }
  if (session->commit() != status::ok)
    return false;
  config.engine->sync();
  flushed(sequence_);
  clean = true;
  return true;
}

} // namespace covey
