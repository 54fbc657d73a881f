// Decides logins by password, with as few slow hashes as possible.

#pragma once

#include "covey/core/cluster/access/login_limiter.hpp"
#include "covey/core/cluster/access/permissions.hpp"

#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

namespace covey::core {

enum class login_outcome : uint8_t {
  accepted,
  /// The user does not exist or has another password.
  wrong,
  /// Too many logins from this address have failed; nothing was checked.
  rate_limited,
  /// Too many passwords are waiting to be hashed. Retry later.
  busy,
};

/// One line for the client. It does not reveal whether the user exists.
const char* to_string(login_outcome x);

struct login_result {
  login_outcome outcome = login_outcome::wrong;
  /// Set if the login was accepted.
  verified_login login;
};

/// Remembers the fingerprints of correct passwords, so that a client that
/// reconnects needs no slow hash. Equal attempts share one hash. Wrong
/// passwords are remembered for a while too, so that a client that keeps
/// retrying an old one uses up neither the hasher nor the limits of its
/// address.
class login_desk {
public:
  static constexpr size_t max_pending = 32;
  /// More than the hasher can check within `wrong_lifetime_ms`.
  static constexpr size_t max_wrong = 10'000;
  static constexpr uint64_t wrong_lifetime_ms = 600'000;

  struct attempt {
    std::string user;
    /// The client's address, without the port.
    std::string address;
    /// A fast, keyed hash of the user name and the password.
    std::string fingerprint;
  };

  struct decision {
    /// Empty: the result comes from `finish` for this fingerprint.
    std::optional<login_result> result;
    /// Not empty: the caller must check the password against these, and then
    /// call `finish`. An unknown user gets a hash that matches nothing, so that
    /// the refusal takes as long as for a wrong password.
    std::vector<password_hash> to_check;
  };

  /// `now_ms` is monotonic.
  decision begin(const attempt& x, const access_policy& policy,
                 uint64_t now_ms);
  /// `salt` is that of the hash that matched, or empty.
  login_result finish(const std::string& fingerprint, const std::string& salt,
                      const access_policy& policy);
  /// Call about once a second.
  void expire(const access_policy& policy, uint64_t now_ms);

private:
  /// An attempt whose password is or was hashed.
  struct check {
    attempt what;
    /// Of the user's passwords at that time. The result holds only for these.
    std::string salts;
    uint64_t begun_ms = 0;
  };

  /// Includes the address, so that no client learns what others have tried.
  static std::string wrong_key(const attempt& x) {
    return x.address + ' ' + x.fingerprint;
  }
  static std::string guess_key(const attempt& x) {
    return x.address + ' ' + x.user;
  }

  /// Limits the guesses of one user's password from one address.
  login_limiter guesses_{10, 5'000};
  /// Limits the hashing that one address can cause, whatever names it tries.
  login_limiter hashes_{30, 2'000};
  /// By fingerprint. At most one entry for each stored password.
  std::unordered_map<std::string, verified_login> correct_;
  std::unordered_map<std::string, check> pending_;
  /// By `wrong_key`.
  std::unordered_map<std::string, check> wrong_;
};

} // namespace covey::core
