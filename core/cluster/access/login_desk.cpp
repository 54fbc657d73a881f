#include "covey/core/cluster/access/login_desk.hpp"

namespace covey::core {

namespace {

bool is_current(const verified_login& x, const access_policy& policy) {
  const auto* found = policy.find(x.user);
  return found != nullptr && found->has_password(x.salt);
}

std::vector<password_hash> hashes_of(const std::string& name,
                                     const access_policy& policy) {
  if (const auto* found = policy.find(name);
      found != nullptr && !found->passwords.empty())
    return found->passwords;
  return {{password_hash::usual_iterations,
           std::string(password_hash::salt_bytes, '\0'),
           std::string(password_hash::key_bytes, '\0')}};
}

std::string salts_of(const std::vector<password_hash>& hashes) {
  std::string result;
  for (const auto& x : hashes)
    result += x.salt;
  return result;
}

login_desk::decision decided(login_outcome outcome, verified_login login = {}) {
  return {login_result{outcome, std::move(login)}, {}};
}

} // namespace

const char* to_string(login_outcome x) {
  switch (x) {
    case login_outcome::accepted:
      return "logged in";
    case login_outcome::rate_limited:
      return "too many failed logins from this address; retry in 5 seconds";
    case login_outcome::busy:
      return "the node is checking too many passwords; retry later";
    default:
      return "wrong user name or password";
  }
}

login_desk::decision login_desk::begin(const attempt& x,
                                       const access_policy& policy,
                                       uint64_t now_ms) {
  // Before the fingerprints, which would otherwise confirm guesses for free.
  if (!guesses_.allows(guess_key(x), now_ms))
    return decided(login_outcome::rate_limited);
  if (auto i = correct_.find(x.fingerprint);
      i != correct_.end() && is_current(i->second, policy))
    return decided(login_outcome::accepted, i->second);
  auto hashes = hashes_of(x.user, policy);
  if (auto i = wrong_.find(wrong_key(x));
      i != wrong_.end() && i->second.salts == salts_of(hashes))
    return decided(login_outcome::wrong);
  if (pending_.count(x.fingerprint) != 0)
    return {};
  // Also if nothing is hashed: the client has learnt that the guess is none of
  // the remembered passwords.
  guesses_.charge_once(guess_key(x), x.fingerprint, now_ms);
  if (!hashes_.allows(x.address, now_ms))
    return decided(login_outcome::rate_limited);
  if (pending_.size() >= max_pending)
    return decided(login_outcome::busy);
  hashes_.charge(x.address, now_ms);
  pending_.emplace(x.fingerprint, check{x, salts_of(hashes), now_ms});
  return {std::nullopt, std::move(hashes)};
}

login_result login_desk::finish(const std::string& fingerprint,
                                const std::string& salt,
                                const access_policy& policy) {
  auto entry = pending_.extract(fingerprint);
  if (entry.empty())
    return {};
  const auto& x = entry.mapped().what;
  if (salt.empty() && wrong_.size() < max_wrong)
    wrong_[wrong_key(x)] = entry.mapped();
  verified_login login{x.user, salt};
  // The password may have been dropped while it was hashed.
  if (!is_current(login, policy))
    return {};
  guesses_.refund_once(guess_key(x), fingerprint);
  hashes_.refund(x.address);
  correct_[fingerprint] = login;
  return {login_outcome::accepted, std::move(login)};
}

void login_desk::expire(const access_policy& policy, uint64_t now_ms) {
  guesses_.expire(now_ms);
  hashes_.expire(now_ms);
  for (auto i = correct_.begin(); i != correct_.end();)
    i = is_current(i->second, policy) ? std::next(i) : correct_.erase(i);
  for (auto i = wrong_.begin(); i != wrong_.end();)
    i = now_ms < i->second.begun_ms + wrong_lifetime_ms ? std::next(i)
                                                        : wrong_.erase(i);
}

} // namespace covey::core
