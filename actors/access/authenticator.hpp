// The authenticator: checks the passwords of all ports.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/messages/handles.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <functional>
#include <string>
#include <unordered_map>
#include <vector>

namespace covey {

struct password_check {
  std::vector<core::password_hash> hashes;
  std::string password;
};

/// Returns the salt of the hash that matches, or nothing.
using password_hasher_actor
  = caf::typed_actor<caf::replies_to<password_check>::with<std::string>>;

struct authenticator_config {
  /// The slow hash. Called on the hasher's thread.
  std::function<bool(const core::password_hash&, const std::string&)> matches;
  /// A fast cryptographic hash under a secret of this process.
  std::function<std::string(const std::string&)> fingerprint;
  /// Logins that may wait for their hashes.
  size_t max_waiting = 20'000;
};

class authenticator_state {
public:
  explicit authenticator_state(authenticator_actor::pointer self)
    : self_(self) {}

  authenticator_actor::behavior_type start(const authenticator_config& config,
                                           const node_context_ptr& node,
                                           const password_hasher_actor& hasher);

  static inline constexpr const char* name = "authenticator";

private:
  using result_handler = std::function<void(const core::login_result&)>;

  uint64_t now_ms() const;
  void check(login_attempt x, result_handler done);
  void finish(const std::string& fingerprint, const std::string& salt);
  void log_failure(const login_attempt& x, core::login_outcome outcome);
  caf::typed_response_promise<wire::LoginReply>
  log_in_native(wire::LoginRequest& in);

  authenticator_actor::pointer self_;
  authenticator_config config_;
  node_context_ptr node_;
  password_hasher_actor hasher_;
  core::login_desk desk_;
  /// By fingerprint.
  std::unordered_map<std::string, std::vector<result_handler>> waiting_;
  size_t waiting_count_ = 0;
  /// Failures beyond this rate are only counted.
  core::login_limiter log_lines_{30, 1'000};
  uint64_t next_expiry_ms_ = 0;
};

/// Spawn detached in production.
password_hasher_actor::behavior_type
password_hasher(const authenticator_config& config);

authenticator_actor::behavior_type
authenticator(authenticator_actor::stateful_pointer<authenticator_state> self,
              const authenticator_config& config, const node_context_ptr& node,
              const password_hasher_actor& hasher);

} // namespace covey

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::password_check)
