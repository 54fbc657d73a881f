// Reads all rows of one store, and writes them to another.

#pragma once

#include "covey/storage/engine.hpp"
#include "covey/storage/failure.hpp"

#include <functional>
#include <string>
#include <string_view>

namespace covey::storage {

/// Takes one row. A failure ends the copy.
using row_sink
  = std::function<failure(std::string_view key, std::string_view value)>;

/// Receives the rows and bytes read so far. Returning false cancels the copy.
using progress_callback = std::function<bool(uint64_t rows, uint64_t bytes)>;

/// Reads ranges of any size, in scans that each pin little memory.
class row_source {
public:
  row_source(engine& from, progress_callback progress);

  /// Passes the rows with `from <= key < to` to `sink`, in order. An empty `to`
  /// is the end of the table. `sink` must not use this object.
  failure read(table_id table, std::string from, const std::string& to,
               const row_sink& sink);
  /// The first key from `from` on; empty if there is none.
  std::string first_key(table_id table, const std::string& from,
                        failure& error);

private:
  session& session_for(table_id table);

  std::unique_ptr<session> session_;
  std::unique_ptr<session> partition_session_;
  progress_callback progress_;
  uint64_t rows_ = 0;
  uint64_t bytes_ = 0;
};

/// Writes any number of rows, in transactions of about a megabyte.
class row_writer {
public:
  explicit row_writer(std::unique_ptr<session> to);

  failure put(table_id table, std::string_view key, std::string_view value);
  /// Commits the remaining rows.
  failure commit();

private:
  std::unique_ptr<session> session_;
  /// Zero if no transaction is open.
  size_t uncommitted_bytes_ = 0;
};

} // namespace covey::storage
