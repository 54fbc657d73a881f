// What must lie in a data directory before WiredTiger may open it.

#pragma once

#include "covey/storage/wiredtiger/options.hpp"

#include <optional>
#include <string>

namespace covey::storage {

enum class store_state : uint8_t {
  /// Nothing was acknowledged here yet: tables are created as needed.
  created,
  /// Data may have been acknowledged: every table must be there.
  used,
};

/// Checks the directory, or makes it ready for creation. WiredTiger itself
/// makes an empty database of one whose files are missing, so this must come
/// first. Nothing, and `error`, if the directory must not be opened.
/// Replaces `table_type::automatic` in `options`, and records the start of a
/// conversion.
std::optional<store_state> prepare_store(wiredtiger_options& options,
                                         failure& error);

/// The number of shards of the store in `directory`. Nothing if there is no
/// store, or if its files do not tell: opening it then reports the reason.
std::optional<uint32_t> stored_shards(const std::string& directory);

/// The table type of the store in `directory`, or `runs` if there is none.
table_type stored_table_type(const std::string& directory);

/// Whether LAYOUT says that the rows of linearizable keyspaces are in sorted
/// runs, or are being converted.
bool has_rows_in_runs(const std::string& directory);
/// Makes it say so. Release 0.4 refuses the store from then on.
failure record_rows_in_runs(const wiredtiger_options& options);

/// The store was created with `created`, and `knob` says `value`.
failure other_layout(const wiredtiger_options& options, const std::string& knob,
                     const std::string& value, const std::string& created);

} // namespace covey::storage
