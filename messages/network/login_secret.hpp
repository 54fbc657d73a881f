// The user name and password with which a client logs in.

#pragma once

#include <string>

namespace covey::network {

struct login_secret {
  /// Empty: the client does not log in, and its certificate names the user.
  std::string user;
  std::string password;
};

} // namespace covey::network
