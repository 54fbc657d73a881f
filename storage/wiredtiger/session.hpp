// A session of the WiredTiger engine.

#pragma once

#include "covey/storage/wiredtiger/connection.hpp"
#include "covey/storage/wiredtiger/cursor.hpp"
#include "covey/storage/wiredtiger/throttle.hpp"

#include <optional>
#include <string>

namespace covey::storage {

/// Reads and writes the B-trees: `system_table` and `partition_log_table`.
///
/// Opens a cursor per table when it is first used and keeps it. No cursor stays
/// positioned between calls: a position pins old versions in the cache as an
/// open transaction does.
class wiredtiger_session final : public session {
public:
  /// `connection` must live longer.
  explicit wiredtiger_session(wiredtiger_connection& connection);
  ~wiredtiger_session() override;

  status begin() override;
  status commit() override;
  void rollback() override;
  void make_room() override {
    makes_room_ = true;
  }
  void release_files() override {
    appender_.reset();
  }
  status get(table_id table, std::string_view key,
             std::string_view& value) override;
  status put(table_id table, std::string_view key,
             std::string_view value) override;
  status remove(table_id table, std::string_view key) override;
  status
  scan(table_id table, std::string_view from, std::string_view to,
       const std::function<bool(std::string_view key, std::string_view value)>&
         visit) override;
  status
  scan_backwards(table_id table, std::string_view from, std::string_view to,
                 const std::function<bool(std::string_view, std::string_view)>&
                   visit) override;

  /// Opens the table's cursor: tells whether it can be used. Returns
  /// WiredTiger's code.
  int open_table(table_id table);

  // For tables that are kept outside this class, but share its transaction.

  /// Whether the transaction may write to `table`; if not, it has failed.
  status admit_write(table_id table);
  /// Inserts a row into a file, which cannot be dropped until a row goes to
  /// another file, or until `release_files`.
  status append(const std::string& uri, std::string_view key,
                std::string_view value);
  /// Makes the commit fail, and returns `reason`.
  status fail(status reason);
  /// For one read or schema operation. No cursor may be positioned.
  WT_SESSION* handle();
  /// For a session that keeps cursors open between calls of `handle`, which
  /// otherwise may reset them.
  void disable_cursor_cache();

private:
  WT_CURSOR*& cursor_slot(table_id table);
  /// The table's cursor, or nullptr if it cannot be opened.
  WT_CURSOR* cursor_of(table_id table);
  /// Cursor for a write, or nullptr if the transaction failed, with the reason
  /// in outcome_.
  WT_CURSOR* begin_write(table_id table, std::string_view key);
  status end_write(WT_CURSOR* cursor, int code);
  /// Of a read, which no full disk refuses.
  status read_result(int code);

  wiredtiger_connection& connection_;
  WT_SESSION* handle_;
  wiredtiger_throttle throttle_{handle_};
  /// Null until they are opened.
  WT_CURSOR* system_cursor_ = nullptr;
  WT_CURSOR* log_cursor_ = nullptr;
  std::optional<wiredtiger_cursor> appender_;
  std::string appended_uri_;
  std::string buffer_;
  bool active_ = false;
  bool makes_room_ = false;
  /// The cached cursors are closed once the store has created this many files.
  uint64_t next_cursor_sweep_ = 0;
  /// Of the values that the open transaction has written.
  uint64_t written_bytes_ = 0;
  /// The first failure of the transaction: it decides what commit answers.
  status outcome_ = status::ok;
};

} // namespace covey::storage
