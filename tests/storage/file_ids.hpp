// Gives a stopped store the file IDs of an old one.

#pragma once

#include "covey/core/base/check.hpp"
#include "covey/storage/wiredtiger/metadata.hpp"

#include <algorithm>
#include <map>

namespace covey::storage::test {

/// Adds `files` to every ID, and returns the highest one.
inline uint64_t age_file_ids(const std::string& directory, uint64_t files) {
  WT_CONNECTION* connection = nullptr;
  WT_SESSION* session = nullptr;
  COVEY_CHECK(wiredtiger_open(directory.c_str(), nullptr, nullptr, &connection)
              == 0);
  COVEY_CHECK(connection->open_session(connection, nullptr, nullptr, &session)
              == 0);
  std::map<std::string, std::string> configs;
  visit_metadata(session, [&](const std::string& uri, std::string_view config) {
    if (uri.rfind(file_scheme, 0) == 0)
      configs.emplace(uri, config);
  });
  uint64_t highest = 0;
  for (const auto& [uri, config] : configs) {
    uint64_t id = std::stoull(config_value(config, "id")) + files;
    highest = std::max(highest, id);
    COVEY_CHECK(
      write_metadata(session, uri,
                     change_config(config, "id=" + std::to_string(id)))
      == 0);
  }
  COVEY_CHECK(connection->close(connection, nullptr) == 0);
  return highest;
}

} // namespace covey::storage::test
