// How the command line names an endpoint of the DynamoDB API.

#pragma once

#include "covey/messages/network/tls_files.hpp"

#include <string>
#include <vector>

namespace covey::client {

struct endpoint_options {
  /// Of equal nodes. The next is used when one does not respond.
  std::vector<std::string> urls;
  /// The other members may be empty, which selects the default.
  std::string streams_url;
  std::string region;
  std::string profile;
  std::string credentials_file;
  network::tls_files tls;
};

} // namespace covey::client
