// What `covey trigger` was asked to do.

#pragma once

#include "covey/client/common/common_arguments.hpp"
#include "covey/client/dynamodb/endpoint_options.hpp"

namespace covey::client {

struct trigger_arguments : common_arguments {
  std::string table;
  /// Processes with the same table and name are copies of one trigger.
  std::string name = "default";
  endpoint_options endpoint;
  std::string checkpoint_table = "covey-triggers";
  bool removes = false;
  /// TRIM_HORIZON, LATEST, or what `parse_time` accepts.
  std::string start = "TRIM_HORIZON";
  // The function.
  std::string url;
  /// The trigger's earlier URL, whose position `url` may take over. May be
  /// empty.
  std::string replaced_url;
  std::string url_ca_file;
  std::string headers_file;
  uint32_t post_timeout_s = 60;
  uint32_t batch_size = 100;
  uint32_t concurrency = 1;
  /// At most one of these two is set. Without either, retries never end.
  std::string set_aside_file;
  std::string set_aside_table;
  uint32_t attempts = 10;
  uint32_t poll_ms = 50;
  uint32_t lease_s = 15;

  /// The key of its items.
  std::string trigger() const {
    return table + '/' + name;
  }
};

} // namespace covey::client
