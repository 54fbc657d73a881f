#include "covey/actors/access/authenticator.hpp"

#include "covey/core/base/name.hpp"
#include "covey/core/base/text.hpp"

#include <utility>

namespace covey {

namespace {

constexpr uint64_t expiry_period_ms = 1'000;

} // namespace

uint64_t authenticator_state::now_ms() const {
  return static_cast<uint64_t>(self_->clock().now().time_since_epoch()
                               / std::chrono::milliseconds{1});
}

void authenticator_state::log_failure(const login_attempt& x,
                                      core::login_outcome outcome) {
  // Memcached's text login is a `set`, so the name may be part of a value.
  auto is_hidden = core::lower(x.port) == "memcached"
                   && node_->cluster.callers.policy()->find(x.user) == nullptr;
  auto user = is_hidden ? std::string{} : x.user;
  record_audit(*node_, {audit_entry::kind::failed_login, x.port, user,
                        x.address, to_string(outcome)});
  if (!log_lines_.allows({}, now_ms()))
    return;
  log_lines_.charge({}, now_ms());
  node_->log->warn(
    "access: failed login of user {:?} from {} on the {} port: {}", user,
    x.address, x.port, to_string(outcome));
}

void authenticator_state::check(login_attempt x, result_handler done) {
  // One byte more than any user has, so that the attempt fails as usual.
  x.user.resize(std::min(x.user.size(), core::max_name_size + 1));
  auto password = std::exchange(x.password, {});
  password.resize(std::min(password.size(), core::max_password_bytes + 1));
  auto fingerprint = config_.fingerprint(std::to_string(x.user.size()) + ' '
                                         + x.user + password);
  auto decision = desk_.begin({x.user, x.address, fingerprint},
                              *node_->cluster.callers.policy(), now_ms());
  if (!decision.result && decision.to_check.empty()
      && waiting_count_ >= config_.max_waiting)
    decision.result = {core::login_outcome::busy, {}};
  auto report = [this, attempt = std::move(x),
                 next = std::move(done)](const core::login_result& result) {
    if (result.outcome != core::login_outcome::accepted)
      log_failure(attempt, result.outcome);
    else
      record_audit(*node_, {audit_entry::kind::login, attempt.port,
                            attempt.user, attempt.address, "password"});
    next(result);
  };
  if (decision.result)
    return report(*decision.result);
  ++waiting_count_;
  waiting_[fingerprint].emplace_back(std::move(report));
  if (decision.to_check.empty())
    return;
  // The hasher has a bounded queue, and this actor is restarted with it.
  self_
    ->request(hasher_, caf::infinite,
              password_check{std::move(decision.to_check), std::move(password)})
    .then(
      [this, fingerprint](const std::string& salt) {
        finish(fingerprint, salt);
      },
      [this, fingerprint](const caf::error&) {
        finish(fingerprint, {});
      });
}

void authenticator_state::finish(const std::string& fingerprint,
                                 const std::string& salt) {
  auto result
    = desk_.finish(fingerprint, salt, *node_->cluster.callers.policy());
  auto handlers = waiting_.extract(fingerprint);
  waiting_count_ -= handlers.mapped().size();
  for (const auto& done : handlers.mapped())
    done(result);
}

caf::typed_response_promise<wire::LoginReply>
authenticator_state::log_in_native(wire::LoginRequest& in) {
  auto sender = self_->current_sender();
  auto promise = self_->make_response_promise<wire::LoginReply>();
  auto address = node_->cluster.callers.find(sender)->address;
  check({std::move(*in.mutable_user()), std::move(*in.mutable_password()),
         std::move(address)},
        [this, sender, promise](const core::login_result& result) mutable {
          wire::LoginReply reply;
          if (result.outcome != core::login_outcome::accepted) {
            reply.set_code(
              static_cast<uint32_t>(result.outcome == core::login_outcome::busy
                                      ? errc::overloaded
                                      : errc::permission_denied));
            reply.set_text(to_string(result.outcome));
          } else if (sender) {
            node_->cluster.callers.log_in(sender->node(), result.login);
          }
          promise.deliver(std::move(reply));
        });
  return promise;
}

authenticator_actor::behavior_type
authenticator_state::start(const authenticator_config& config,
                           const node_context_ptr& node,
                           const password_hasher_actor& hasher) {
  config_ = config;
  node_ = node;
  hasher_ = hasher;
  return {
    [this](login_attempt& x) {
      auto promise = self_->make_response_promise<core::login_result>();
      check(std::move(x), [promise](const core::login_result& result) mutable {
        promise.deliver(result);
      });
      return promise;
    },
    [this](wire::LoginRequest& in) {
      return log_in_native(in);
    },
    [this](tick_atom) {
      if (now_ms() < next_expiry_ms_)
        return;
      next_expiry_ms_ = now_ms() + expiry_period_ms;
      desk_.expire(*node_->cluster.callers.policy(), now_ms());
    },
  };
}

password_hasher_actor::behavior_type
password_hasher(const authenticator_config& config) {
  return {[matches = config.matches](const password_check& x) {
    for (const auto& hash : x.hashes)
      if (matches(hash, x.password))
        return hash.salt;
    return std::string{};
  }};
}

authenticator_actor::behavior_type
authenticator(authenticator_actor::stateful_pointer<authenticator_state> self,
              const authenticator_config& config, const node_context_ptr& node,
              const password_hasher_actor& hasher) {
  return self->state.start(config, node, hasher);
}

} // namespace covey
