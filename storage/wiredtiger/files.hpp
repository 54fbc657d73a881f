// What must lie in a data directory before WiredTiger may open it.

#pragma once

#include "covey/storage/wiredtiger/options.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace covey::storage {

enum class store_state : uint8_t {
  /// Nothing was acknowledged here yet: tables are created as needed.
  created,
  /// Data may have been acknowledged: every table must be there.
  used,
};

/// What the file LAYOUT says about the format of a store
/// (docs/internals/format/keys.md).
struct store_format {
  std::string_view title;
  std::string_view table_type;
};

/// DO NOT CHANGE: release 0.6.0 expects these words.
inline constexpr store_format current_format{"covey store 3", "runs"};

inline constexpr const char* layout_file = "LAYOUT";

/// Checks the directory, or makes it ready for creation. WiredTiger itself
/// makes an empty database of one whose files are missing, so this must come
/// first. Nothing, and `error`, if the directory must not be opened.
/// LAYOUT must name `format`, or is written with it if the store is new.
std::optional<store_state> prepare_store(const wiredtiger_options& options,
                                         const store_format& format,
                                         failure& error);

/// Fails if `prepare_store` would refuse the settings because of LAYOUT.
/// Changes nothing, and leaves a missing or damaged file for that function to
/// report.
failure check_fixed_settings(const wiredtiger_options& options,
                             const store_format& format);

/// Replaces LAYOUT, durably.
failure write_layout(const wiredtiger_options& options,
                     const store_format& format);

/// The number of shards of the store in `directory`. Nothing if there is no
/// store, or if its files do not tell: opening it then reports the reason.
std::optional<uint32_t> stored_shards(const std::string& directory);

/// The store was created with `created`, and `knob` says `value`.
failure other_layout(const wiredtiger_options& options, const std::string& knob,
                     const std::string& value, const std::string& created);

} // namespace covey::storage
