// The arguments of covey copy-table.

#pragma once

#include "covey/client/common/common_arguments.hpp"
#include "covey/client/dynamodb/endpoint_options.hpp"

namespace covey::client {

struct table_copy_arguments : common_arguments {
  std::string table;
  /// The name of the target. Empty: `table`.
  std::string as;
  endpoint_options from;
  endpoint_options to;
  bool follows = false;
  bool finishes = false;
  bool verifies = false;
  bool is_changes_only = false;
  /// These three may be empty.
  std::string since;
  std::string export_path;
  std::string state_file;
  uint32_t quiet_s = 5;
  /// 0: no limit.
  uint32_t max_read_units = 0;
  uint32_t segments = 4;
  size_t in_flight = default_in_flight;
};

} // namespace covey::client
