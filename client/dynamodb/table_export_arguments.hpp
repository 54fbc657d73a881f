// The arguments of covey export --table.

#pragma once

#include "covey/client/archive/archive_arguments.hpp"
#include "covey/client/dynamodb/endpoint_options.hpp"

namespace covey::client {

struct table_export_arguments : common_arguments {
  /// Empty for any other export.
  std::string table;
  std::string directory;

  // The source is a Scan of this endpoint, if it has a URL.
  endpoint_options endpoint;
  /// 0: no limit.
  uint32_t max_read_units = 0;
  uint32_t segments = 4;

  // Otherwise it is a backup.
  location_arguments location;
  choice_arguments choice;
};

} // namespace covey::client
