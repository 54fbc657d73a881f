// Recognizes the store layouts of earlier releases
// (docs/internals/design/storage.md#migrating-an-old-store).

#pragma once

#include "covey/storage/wiredtiger/files.hpp"

#include <string>

namespace covey::storage {

class wiredtiger_connection;

/// The format that LAYOUT names, or the current one if it names no older one.
store_format stored_format(const std::string& directory);

/// Whether the files alone show that `open_wiredtiger` may ask for a rewrite.
bool may_need_rewrite(const std::string& directory);

/// Fails with `failure_kind::old_layout` if the files alone show that records
/// are in B-trees or LSM trees. Changes nothing.
failure reject_old_tables(const std::string& directory);

/// Call it on an open store before its sorted runs are recovered. Fails with
/// `failure_kind::old_layout` if rows must be copied. Otherwise it gives the
/// store the current format, which then takes only an empty table of runs for
/// the partitions' rows, and drops their unused B-tree.
failure adopt_current_format(wiredtiger_connection& connection,
                             const wiredtiger_options& options);

} // namespace covey::storage
