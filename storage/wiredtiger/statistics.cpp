#include "covey/storage/wiredtiger/statistics.hpp"

#include <algorithm>
#include <optional>

namespace covey::storage {

namespace {

struct named_statistic {
  const char* name;
  int key;
};

constexpr named_statistic exported[] = {
  {"cache_bytes", WT_STAT_CONN_CACHE_BYTES_INUSE},
  {"cache_dirty_bytes", WT_STAT_CONN_CACHE_BYTES_DIRTY},
  {"cache_max_bytes", WT_STAT_CONN_CACHE_BYTES_MAX},
  {"cache_overflow_entries", WT_STAT_CONN_CACHE_LOOKASIDE_ENTRIES},
  {"pages_evicted_by_sessions", WT_STAT_CONN_CACHE_EVICTION_APP},
  {"pages_read_by_sessions", WT_STAT_CONN_CACHE_READ_APP_COUNT},
  {"pages_read_by_sessions_us", WT_STAT_CONN_CACHE_READ_APP_TIME},
  {"pages_written_by_sessions", WT_STAT_CONN_CACHE_WRITE_APP_COUNT},
  {"pages_written_by_sessions_us", WT_STAT_CONN_CACHE_WRITE_APP_TIME},
  {"waiting_for_cache_us", WT_STAT_CONN_APPLICATION_CACHE_TIME},
  {"evicting_us", WT_STAT_CONN_APPLICATION_EVICT_TIME},
  {"eviction_goals_missed", WT_STAT_CONN_CACHE_EVICTION_SLOW},
  {"log_syncs", WT_STAT_CONN_LOG_SYNC},
  {"log_sync_us", WT_STAT_CONN_LOG_SYNC_DURATION},
  {"log_written_bytes", WT_STAT_CONN_LOG_BYTES_WRITTEN},
  {"last_checkpoint_ms", WT_STAT_CONN_TXN_CHECKPOINT_TIME_RECENT},
  {"longest_checkpoint_ms", WT_STAT_CONN_TXN_CHECKPOINT_TIME_MAX},
  {"disk_read_bytes", WT_STAT_CONN_BLOCK_BYTE_READ},
  {"disk_written_bytes", WT_STAT_CONN_BLOCK_BYTE_WRITE},
  {"sessions", WT_STAT_CONN_SESSION_OPEN},
  {"handles", WT_STAT_CONN_DH_CONN_HANDLE_COUNT},
  {"commits", WT_STAT_CONN_TXN_COMMIT},
  {"rollbacks", WT_STAT_CONN_TXN_ROLLBACK},
  {"pinned_range", WT_STAT_CONN_TXN_PINNED_RANGE},
};

/// A snapshot of the statistics of the connection, or of one table.
class statistics_cursor {
public:
  explicit statistics_cursor(WT_SESSION* session, const std::string& uri = {},
                             const char* config = "statistics=(fast)") {
    if (session->open_cursor(session, ("statistics:" + uri).c_str(), nullptr,
                             config, &cursor_)
        != 0)
      cursor_ = nullptr;
  }
  ~statistics_cursor() {
    if (cursor_ != nullptr)
      cursor_->close(cursor_);
  }
  statistics_cursor(const statistics_cursor&) = delete;
  statistics_cursor& operator=(const statistics_cursor&) = delete;

  std::optional<uint64_t> read(int key) {
    if (cursor_ == nullptr)
      return std::nullopt;
    const char* description = nullptr;
    const char* text = nullptr;
    int64_t value = 0;
    cursor_->set_key(cursor_, key);
    if (cursor_->search(cursor_) != 0
        || cursor_->get_value(cursor_, &description, &text, &value) != 0)
      return std::nullopt;
    return static_cast<uint64_t>(value);
  }

private:
  WT_CURSOR* cursor_ = nullptr;
};

} // namespace

statistics read_wiredtiger_statistics(WT_SESSION* session) {
  statistics result;
  statistics_cursor cursor{session};
  for (const auto& x : exported)
    if (auto value = cursor.read(x.key))
      result.emplace_back(x.name, *value);
  return result;
}

write_backlog read_write_backlog(WT_SESSION* session) {
  statistics_cursor cursor{session};
  auto wanted = cursor.read(WT_STAT_CONN_LOG_PREALLOC_MAX).value_or(0)
                + cursor.read(WT_STAT_CONN_LOG_PREALLOC_USED).value_or(0);
  auto prepared = cursor.read(WT_STAT_CONN_LOG_PREALLOC_FILES).value_or(0);
  return {cursor.read(WT_STAT_CONN_CACHE_BYTES_DIRTY).value_or(0),
          cursor.read(WT_STAT_CONN_LOG_BYTES_WRITTEN).value_or(0),
          wanted - std::min(wanted, prepared)};
}

cache_usage read_cache_usage(WT_SESSION* session) {
  statistics_cursor cursor{session};
  return {cursor.read(WT_STAT_CONN_CACHE_BYTES_INUSE).value_or(0),
          cursor.read(WT_STAT_CONN_CACHE_BYTES_MAX).value_or(0)};
}

uint64_t read_reusable_bytes(WT_SESSION* session,
                             const std::string& table_uri) {
  statistics_cursor cursor{session, table_uri};
  return cursor.read(WT_STAT_DSRC_BLOCK_REUSE_BYTES).value_or(0);
}

uint64_t read_table_bytes(WT_SESSION* session, const std::string& table_uri) {
  statistics_cursor cursor{session, table_uri, "statistics=(size)"};
  return cursor.read(WT_STAT_DSRC_BLOCK_SIZE).value_or(0);
}

} // namespace covey::storage
