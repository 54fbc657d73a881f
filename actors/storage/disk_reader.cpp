#include "covey/actors/storage/disk_reader.hpp"

#include "covey/actors/storage/shard_versions.hpp"

#include <string_view>

namespace covey {

namespace {

/// Reads a row and returns the size of its value.
size_t touch_row(storage::session& session, storage::table_id table,
                 std::string_view key) {
  std::string_view value;
  return session.get(table, key, value) == storage::status::ok ? value.size()
                                                               : 0;
}

} // namespace

uint64_t disk_reader_state::read(const keys_query& query) {
  auto end_us = node->wall_us() + config.turn_us;
  uint64_t count = 0;
  size_t bytes = 0;
  for (const auto& key : query.keys) {
    bytes += touch_row(*session, query.table, key);
    ++count;
    if (bytes >= config.turn_bytes || node->wall_us() >= end_us)
      break;
  }
  return count;
}

uint64_t disk_reader_state::read(const range_query& query) {
  uint64_t rows = 0;
  size_t bytes = 0;
  std::vector<std::string> record_keys;
  auto has_budget = [&] {
    return rows < query.max_rows && bytes < query.max_bytes;
  };
  auto visit = [&](std::string_view key, std::string_view value) {
    // The shard also reads one row beyond its limit, to see whether it is done.
    if (!has_budget())
      return false;
    ++rows;
    bytes += value.size();
    if (query.records && key.size() > query.records->prefix_bytes)
      record_keys.emplace_back(key.substr(query.records->prefix_bytes));
    return true;
  };
  for (const auto& [from, to] : query.ranges)
    if (has_budget())
      session->scan(query.table, from, to, visit);
  bytes = 0;
  for (const auto& key : record_keys)
    if (bytes < query.max_bytes)
      bytes += touch_row(*session, query.records->table, key);
  return rows;
}

disk_reader_actor::behavior_type
disk_reader(disk_reader_actor::stateful_pointer<disk_reader_state> self,
            const disk_reader_config& config, const node_context_ptr& node) {
  auto& st = self->state;
  st.config = config;
  st.node = node;
  st.session = config.engine->open_session();
  return {
    [&st, self](const keys_query& query) {
      timed_disk_job timed{st.node->disk.reads, self->clock()};
      return st.read(query);
    },
    [&st](const range_query& query) {
      return st.read(query);
    },
    [&st](const page_query& query) {
      return read_page(*st.session, query);
    },
    [&st](storage::table_id table, const versions_query& query) {
      return read_versions(*st.session, table, query);
    },
  };
}

} // namespace covey
