// A Redis port with access control on, and one user of each kind.

#pragma once

#include "covey/tests/actors/redis/fake_host.hpp"

namespace covey::test {

/// Database 0 is "carts", and database 1 is "users". Every password is
/// "secret".
inline core::access_policy test_policy() {
  using right = core::keyspace_right;
  using role = core::cluster_role;
  std::vector<core::password_hash> secret{{1, "secret", {}}};
  return {true,
          {{"admin", false, secret, role::admin, {}},
           {"dba", false, secret, role::none, {{"*", right::admin}}},
           {"guest", false, secret, role::none, {{"users", right::admin}}},
           {"monitor", false, secret, role::monitor, {}},
           {"owner", false, secret, role::none, {{"carts", right::admin}}},
           {"reader", true, secret, role::none, {{"carts", right::read}}},
           {"writer", false, secret, role::none, {{"carts", right::write}}}}};
}

struct access_fixture : session_fixture {
  access_fixture() {
    host.set_policy(policy);
  }
  /// Opens a new connection, which `send` and `run` then use.
  std::shared_ptr<redis::redis_session> log_in(const std::string& user) {
    session = connect();
    run("AUTH " + user + " secret");
    return session;
  }

  core::access_policy policy = test_policy();
};

} // namespace covey::test
