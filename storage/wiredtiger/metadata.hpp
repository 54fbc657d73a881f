// Reads and edits the rows in which WiredTiger describes its files. Functions
// that return an int return WiredTiger's error code.

#pragma once

#include <wiredtiger.h>

#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace covey::storage {

inline constexpr std::string_view file_scheme = "file:";

/// Calls `visit` with the URI and the configuration of every object.
int visit_metadata(
  WT_SESSION* session,
  const std::function<void(const std::string&, std::string_view)>& visit);
/// Returns WT_NOTFOUND if there is no such object.
int read_metadata(WT_SESSION* session, const std::string& uri,
                  std::string& config);
/// Inserts or replaces one row, atomically. An open file does not notice.
int write_metadata(WT_SESSION* session, const std::string& uri,
                   const std::string& config);

/// The top-level keys of a configuration and their values, as written.
std::vector<std::pair<std::string, std::string>>
parse_config(std::string_view config);
/// Without quotes. Empty if the key is absent.
std::string config_value(std::string_view config, std::string_view key);
/// Replaces or adds the top-level keys of `changes`.
std::string change_config(std::string_view config, std::string_view changes);

} // namespace covey::storage
