// A store with rows of every kind, laid out for any number of shards.

#pragma once

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/check.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/core/leaderless/repair/hint.hpp"
#include "covey/storage/layout.hpp"
#include "covey/storage/store/data_directory.hpp"

#include <map>
#include <string>
#include <utility>

namespace covey::storage::test {

/// Values by table and key.
using store_rows = std::map<std::pair<table_id, std::string>, std::string>;

inline constexpr uint64_t sample_commits_per_shard = 1000;
inline constexpr uint64_t sample_raft_commits = 77;
inline constexpr core::uuid sample_peer{5, 6};

inline std::string as_u64(uint64_t x) {
  std::string result;
  core::byte_writer{result}.u64(x);
  return result;
}

inline directory_options sample_options(const std::string& directory,
                                        uint32_t shards) {
  directory_options result;
  result.engine.directory = directory;
  result.engine.shards = shards;
  result.engine.cache_mb = 64;
  result.engine.memtable_kb = 256;
  result.engine.log_file_mb = 1;
  result.engine.min_free_mb = 0;
  result.engine.log = [](const std::string&, bool) {};
  result.member = {7, 7};
  result.now_s = 1;
  return result;
}

/// The rows that a rewrite must keep. They include the first and the last slot
/// of each shard, for up to seven shards.
inline store_rows sample_rows(uint32_t shards, uint64_t hint_version = 0) {
  store_rows result;
  auto add_slot = [&](uint32_t group, uint32_t number) {
    auto slot = static_cast<uint16_t>(number);
    auto shard = core::shard_of(slot, shards);
    auto text = std::to_string(group) + "/" + std::to_string(slot);
    for (const auto* name : {"", "a", "b"})
      result[{shard, record_key(group, slot, 9, name)}]
        = text + name + std::string(slot % 7 == 0 ? 20'000 : 300, 'v');
    auto key = record_key(group, slot, 9, "a");
    result[{system_table, hint_prefix(shard, sample_peer) + key}]
      = core::encode(core::hint{hint_version, 5000U + slot, false, text});
    for (const auto& row :
         {repair_row(shard, sample_peer, group, slot),
          promise_prefix(shard) + key, watermark_row(shard, group, slot),
          tree_row(shard, group, slot)})
      result[{system_table, row}] = text;
    result[{partition_log_table, text}] = "entry " + text;
    result[{partition_rows_table, text}] = "row " + text;
  };
  for (uint32_t group : {0U, 1U, 0x12345678U, UINT32_MAX})
    for (uint32_t count = 1; count <= 7; ++count)
      for (uint32_t shard = 0; shard < count; ++shard) {
        add_slot(group, core::first_slot_of(shard, count));
        add_slot(group, core::first_slot_of(shard + 1, count) - 1);
      }
  for (const auto& row :
       {kept_row("epoch"), voter_row(), std::string{"a later feature"}})
    result[{system_table, row}] = "value of " + row;
  result[{system_table, partition_sequence_row()}]
    = as_u64(sample_raft_commits);
  for (uint32_t shard = 0; shard < shards; ++shard)
    result[{system_table, trees_row(shard)}] = "tree format";
  return result;
}

inline std::unique_ptr<session> session_for(engine& store, table_id table) {
  return table == partition_rows_table ? store.open_partition_session()
                                       : store.open_session();
}

inline void put_rows(engine& store, const store_rows& content) {
  for (const auto& [at, value] : content) {
    auto session = session_for(store, at.first);
    COVEY_CHECK(session->begin() == status::ok);
    session->put(at.first, at.second, value);
    COVEY_CHECK(session->commit() == status::ok);
  }
}

/// Writes the sample rows and a deleted record, and flushes them.
inline void write_sample(data_directory& directory) {
  auto& store = directory.engine();
  COVEY_CHECK(store.add_partition_tables() == status::ok);
  auto content = sample_rows(store.shards(), 42);
  auto deleted = record_key(0, 0, 1, "deleted");
  content[{0, deleted}] = "old";
  for (uint32_t shard = 0; shard < store.shards(); ++shard)
    content[{system_table, sequence_row(shard)}]
      = as_u64(sample_commits_per_shard);
  put_rows(store, content);
  auto session = store.open_session();
  COVEY_CHECK(session->begin() == status::ok);
  session->remove(0, deleted);
  COVEY_CHECK(session->commit() == status::ok);
  store.sync();
  directory.note_flushed(
    std::vector<uint64_t>(store.shards(), sample_commits_per_shard), 0);
}

inline store_rows all_rows(engine& store) {
  COVEY_CHECK(store.add_partition_tables() == status::ok);
  std::vector<table_id> tables{system_table, partition_log_table,
                               partition_rows_table};
  for (table_id shard = 0; shard < store.shards(); ++shard)
    tables.push_back(shard);
  store_rows result;
  for (auto table : tables) {
    auto keep = [&](std::string_view key, std::string_view value) {
      result[{table, std::string{key}}] = value;
      return true;
    };
    COVEY_CHECK(session_for(store, table)->scan(table, {}, {}, keep)
                == status::ok);
  }
  return result;
}

/// Whether scans and lookups find exactly `expected`, apart from the rows that
/// describe the store or a whole shard.
inline bool holds_exactly(engine& store, const store_rows& expected) {
  auto found = all_rows(store);
  for (const auto& row :
       {identity_row(), runs_row(), std::string{"manifest/rows"}})
    found.erase({system_table, row});
  for (uint32_t shard = 0; shard < store.shards(); ++shard)
    for (const auto& row :
         {sequence_row(shard), manifest_row(shard), hint_totals_row(shard)})
      found.erase({system_table, row});
  for (const auto& [at, value] : expected) {
    auto session = session_for(store, at.first);
    std::string_view stored;
    if (session->get(at.first, at.second, stored) != status::ok
        || stored != value)
      return false;
  }
  return found == expected;
}

} // namespace covey::storage::test
