// Messages between the ports and the authenticator. Never sent over the wire.

#pragma once

#include "covey/core/cluster/access/login_desk.hpp"

#include <string>

namespace covey {

struct login_attempt {
  std::string user;
  std::string password;
  /// The client's address, without the port.
  std::string address;
  /// For the log: "native", "Redis", "memcached" or "HTTP".
  const char* port = "native";
};

} // namespace covey
