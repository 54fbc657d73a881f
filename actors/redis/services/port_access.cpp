#include "covey/actors/redis/services/port_access.hpp"

#include "covey/actors/redis/base/redis_errors.hpp"
#include "covey/core/base/sha256.hpp"
#include "covey/messages/network/digest.hpp"

#include <algorithm>

namespace covey::redis {

namespace {

using core::login_outcome;
using core::reply;

reply login_error(login_outcome outcome) {
  if (outcome == login_outcome::wrong)
    return reply::error(
      "WRONGPASS invalid username-password pair or user is disabled.");
  return reply::error((outcome == login_outcome::busy ? "TRYAGAIN " : "ERR ")
                      + std::string{to_string(outcome)});
}

std::string host_of(const redis_client& client) {
  return client.address.substr(0, client.address.rfind(':'));
}

audit_entry entry_for(const redis_client& client, audit_entry::kind what,
                      std::string text) {
  return {what, "redis", client.rights->audited_user(), host_of(client),
          std::move(text)};
}

} // namespace

void port_access::adopt(core::port_policy next) {
  policy_ = std::move(next);
  std::vector<std::shared_ptr<client_link>> all;
  for (const auto& entry : clients_.all())
    all.push_back(entry.second->retain());
  std::vector<client_link*> revoked;
  for (const auto& session : all) {
    auto& client = session->client();
    auto before = client.rights;
    if (const auto& old = before->databases();
        old.size() > policy_.databases->size()
        || !std::equal(old.begin(), old.end(), policy_.databases->begin())) {
      // The old rights keep running commands in the old keyspaces.
      revoked.push_back(session.get());
      continue;
    }
    client.rights
      = std::make_shared<core::client_rights>(policy_, before->identity());
    clients_.update_labels(client);
    if (!client.rights->may().revokes(before->may()))
      continue;
    revoked.push_back(session.get());
    if (may_log())
      node_.info("access: closing the Redis connection of " + before->describe()
                 + " at " + client.address + ", whose access was revoked");
  }
  // These steps can run commands, so all rights must be current before them.
  for (auto* session : revoked)
    session->kill({});
  for (const auto& session : all)
    recheck_blocked(session->state());
}

void port_access::recheck_blocked(const client_state& x) const {
  const auto& client = x.client;
  if (x.has_left || !roles_.is_blocked(client.id))
    return;
  redis_request request{commands_, {std::string{x.last_command}}};
  if (auto error = client.rights->refusal(
        commands_.rules().find(*request.spec, request.arguments),
        request.arguments, client.database))
    roles_.unblock(client.id, reply::error(std::move(*error)));
}

rights_ptr port_access::rights_of(core::transport_identity transport) const {
  return std::make_shared<core::client_rights>(
    policy_, core::redis_identity{{std::move(transport), {}}, {}});
}

std::optional<reply> port_access::refusal(const redis_client& client,
                                          const redis_request& request,
                                          size_t database) const {
  const auto& [arguments, spec] = request;
  const auto& may = client.rights->may();
  if (may.is_unrestricted())
    return std::nullopt;
  auto is_valid = request.is_valid();
  if (!is_valid && (may.is_known() || spec->has(flag::no_auth)))
    return std::nullopt;
  const auto* rule
    = is_valid ? commands_.rules().find(*spec, arguments) : nullptr;
  auto error = client.rights->refusal(rule, arguments, database);
  if (!error)
    return std::nullopt;
  // No right would help with an unknown subcommand. Client libraries try some
  // on every new connection, such as CLIENT MAINT_NOTIFICATIONS.
  if (rule != nullptr || !may.is_known())
    node_.audit(entry_for(client, audit_entry::kind::refusal, *error));
  return reply::error(std::move(*error));
}

std::shared_ptr<const audit_entry>
port_access::audit_line(const redis_client& client,
                        const redis_request& request, size_t database) const {
  const auto* rule = commands_.rules().find(*request.spec, request.arguments);
  if (rule == nullptr || !rule->is_administrative())
    return {};
  auto target = rule->need == core::command_need::keyspace_admin
                  ? " on keyspace " + host_.keyspace_name_of(database)
                  : "";
  auto result
    = entry_for(client, audit_entry::kind::admin,
                "Redis command " + rule->name() + target + " by "
                  + client.rights->describe() + " at " + client.address);
  result.outcome = "started";
  return std::make_shared<const audit_entry>(std::move(result));
}

std::shared_ptr<const audit_entry>
port_access::audit(const redis_client& client, const redis_request& request,
                   size_t database) const {
  auto line = audit_line(client, request, database);
  if (line) {
    node_.info("admin: " + line->text);
    node_.audit(*line);
  }
  return line;
}

void port_access::expire() {
  host_.shared().logins.lock()->file_guesses.expire(now_ms());
}

bool port_access::may_log() {
  auto limits = host_.shared().logins.lock();
  if (!limits->log_lines.allows({}, now_ms()))
    return false;
  limits->log_lines.charge({}, now_ms());
  return true;
}

bool port_access::has_password(const std::string& user) const {
  const auto* found = policy_.cluster->find(user);
  return found != nullptr && !found->passwords.empty();
}

bool port_access::checks_password(const redis_client& client,
                                  const std::string& user) const {
  return policy_.cluster->enforced || policy_.file || has_password(user)
         || !client.rights->may().is_unrestricted();
}

port_access::file_check port_access::check_file(const login_attempt& x) {
  const auto* file = policy_.active_file();
  auto hashes
    = file != nullptr ? file->hashes_of(x.user) : std::vector<std::string>{};
  // Unknown names share one key, so that they cannot fill the limiter.
  auto key = hashes.empty() ? x.address : x.address + ' ' + x.user;
  auto given = core::sha256_hex(x.password);
  auto limits = host_.shared().logins.lock();
  if (!limits->file_guesses.allows(key, now_ms()))
    return {login_outcome::rate_limited, {}, {}};
  for (const auto& hash : hashes)
    if (network::is_same_secret(given, hash))
      return {login_outcome::accepted, {x.user, hash}, {}};
  limits->file_guesses.charge_once(key, given, now_ms());
  return {login_outcome::wrong, {}, std::move(key), std::move(given)};
}

void port_access::report_failure(const login_attempt& x,
                                 login_outcome outcome) {
  node_.audit({audit_entry::kind::failed_login, x.port, x.user, x.address,
               to_string(outcome)});
  if (!may_log())
    return;
  node_.warn("access: failed login of "
             + core::credentials{{}, {x.user, {}}}.describe() + " from "
             + x.address + " on the Redis port: " + to_string(outcome));
}

void port_access::log_in(const redis_client& client, std::string user,
                         std::string password, reply_to done) {
  login_attempt x{std::move(user), std::move(password), host_of(client),
                  "Redis"};
  auto in_file = check_file(x);
  // A user of both kinds logs in as both, and so stays connected when access
  // control is switched on.
  auto asks_cluster = in_file.outcome == login_outcome::accepted
                        ? has_password(x.user)
                        : !policy_.cluster->users.empty();
  if (asks_cluster)
    return node_.check_password(
      std::move(x), [this, id = client.id, in_file = std::move(in_file),
                     done = std::move(done)](const core::login_result& result) {
        done(finish_login(id, in_file, result));
      });
  if (in_file.outcome != login_outcome::accepted)
    report_failure(x, in_file.outcome);
  else
    node_.audit(
      {audit_entry::kind::login, x.port, x.user, x.address, "password"});
  done(in_file.outcome == login_outcome::accepted
         ? finish_login(client.id, in_file, {})
         : login_error(in_file.outcome));
}

reply port_access::finish_login(uint64_t client, const file_check& in_file,
                                const core::login_result& in_cluster) {
  if (in_cluster.outcome != login_outcome::accepted
      && in_file.outcome != login_outcome::accepted)
    return login_error(in_cluster.outcome);
  if (!in_file.charged.empty())
    host_.shared().logins.lock()->file_guesses.refund_once(in_file.charged,
                                                           in_file.guess);
  auto* session = clients_.find(client);
  if (session == nullptr)
    return reply::error("ERR the connection is closed");
  const auto& rights = session->client().rights;
  auto next = std::make_shared<core::client_rights>(
    policy_,
    core::redis_identity{
      {rights->identity().cluster.transport, in_cluster.login}, in_file.entry});
  // The user may have been removed while the password was hashed.
  if (!next->may().is_known())
    return login_error(login_outcome::wrong);
  if (assign(session->client(), std::move(next)))
    return reply::ok();
  session->drain();
  return reply::error(too_many_clients);
}

bool port_access::assign(redis_client& client, rights_ptr rights) {
  auto is_same_user
    = client.login.memory && client.rights->user() == rights->user();
  if (!is_same_user && rights->may().is_known()) {
    auto login = host_.shared().users.lock()->connect(rights->user());
    if (!login)
      return false;
    client.login = std::move(*login);
  }
  if (!is_same_user)
    roles_.stop_monitoring(client.id);
  client.rights = std::move(rights);
  clients_.update_labels(client);
  return true;
}

} // namespace covey::redis
