// Applies the users and their rights to the sessions of one worker.

#pragma once

#include "covey/actors/redis/services/client_roles.hpp"
#include "covey/messages/login.hpp"

#include <functional>
#include <optional>

namespace covey::redis {

class port_access {
public:
  using login_handler = std::function<void(const core::login_result&)>;

  /// What the node provides.
  struct services {
    /// Asks the authenticator, which limits, counts and logs failures.
    std::function<void(login_attempt, login_handler)> check_password;
    /// As `record_audit`.
    std::function<void(const audit_entry&)> audit;
    std::function<void(const std::string&)> info;
    std::function<void(const std::string&)> warn;
  };

  port_access(redis_host& host, const core::command_catalog& commands,
              client_directory& clients, client_roles& roles,
              core::port_policy policy, services node)
    : host_(host), commands_(commands), clients_(clients), roles_(roles),
      policy_(std::move(policy)), node_(std::move(node)) {}

  const core::port_policy& policy() const {
    return policy_;
  }
  /// Updates the rights of all sessions, and closes those that lose any.
  /// Closes all sessions if an existing database gets another keyspace or none.
  void adopt(core::port_policy next);
  /// The rights of a connection that has not logged in.
  rights_ptr rights_of(core::transport_identity transport) const;
  /// Gives the client these rights, unless their user has too many connections.
  bool assign(redis_client& client, rights_ptr rights);

  /// Returns the error, and counts it, if the client may not send the request
  /// in `database`. A known client may send any invalid request.
  std::optional<core::reply> refusal(const redis_client& client,
                                     const redis_request& request,
                                     size_t database) const;
  /// Logs and returns `audit_line`. Call it before the command runs, so that a
  /// crash cannot lose the line.
  std::shared_ptr<const audit_entry> audit(const redis_client& client,
                                           const redis_request& request,
                                           size_t database) const;
  /// The audit line of a valid request; null unless it is administrative.
  std::shared_ptr<const audit_entry> audit_line(const redis_client& client,
                                                const redis_request& request,
                                                size_t database) const;

  /// Whether a login as `user` has a password to be checked against.
  bool checks_password(const redis_client& client,
                       const std::string& user) const;
  /// Calls `done`, now or later, with OK or an error. After OK, the client's
  /// session exists and has the rights of the user.
  void log_in(const redis_client& client, std::string user,
              std::string password, reply_to done);
  /// Call about once a second.
  void expire();

private:
  struct file_check {
    core::login_outcome outcome = core::login_outcome::wrong;
    /// Set if the password was accepted.
    core::users_file::entry entry;
    /// The key of `login_limits::file_guesses` that was charged, if any.
    std::string charged;
    /// The guess that it was charged for.
    std::string guess{};
  };

  uint64_t now_ms() const {
    return host_.now_us() / 1000;
  }
  /// Counts a line against the rate limit of the log.
  bool may_log();
  bool has_password(const std::string& user) const;
  file_check check_file(const login_attempt& x);
  void report_failure(const login_attempt& x, core::login_outcome outcome);
  core::reply finish_login(uint64_t client, const file_check& in_file,
                           const core::login_result& in_cluster);
  /// Ends a blocking command that the session may no longer run.
  void recheck_blocked(const client_state& x) const;

  redis_host& host_;
  const core::command_catalog& commands_;
  client_directory& clients_;
  client_roles& roles_;
  core::port_policy policy_;
  services node_;
};

} // namespace covey::redis
