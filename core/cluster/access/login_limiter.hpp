// Limits the rate of failed logins.

#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <unordered_map>
#include <vector>

namespace covey::core {

/// The generic cell rate algorithm, for many keys: each may fail `burst` times
/// at once, and then once per `interval_ms`. An attempt is charged before its
/// outcome is known and refunded if it succeeds, so that concurrent guesses
/// cannot exceed the limit.
class login_limiter {
public:
  /// While this many keys have recent failures, all others share one limit.
  static constexpr size_t max_keys = 10'000;

  login_limiter(uint32_t burst, uint64_t interval_ms)
    : interval_ms_(interval_ms), tolerance_ms_((burst - 1) * interval_ms) {}

  /// `now_ms` is monotonic.
  bool allows(const std::string& key, uint64_t now_ms) const;
  void charge(const std::string& key, uint64_t now_ms);
  /// Charges unless the key's recent failures include this guess. A client that
  /// repeats an old password learns nothing new, and must not use up the limit
  /// of the others at its address. `guess` is a cryptographic hash.
  void charge_once(const std::string& key, const std::string& guess,
                   uint64_t now_ms);
  /// Undoes `charge`.
  void refund(const std::string& key);
  /// Undoes `charge_once`.
  void refund_once(const std::string& key, const std::string& guess);
  /// Forgets the keys whose failures no longer count.
  void expire(uint64_t now_ms);

private:
  static constexpr size_t max_guesses = 16;

  struct failures {
    /// When they will have stopped counting.
    uint64_t paid_at_ms = 0;
    /// Short hashes of the last guesses of `charge_once`, the oldest first.
    std::vector<size_t> guesses;
  };

  bool is_shared(const std::string& key) const {
    return by_key_.size() >= max_keys && by_key_.count(key) == 0;
  }

  uint64_t interval_ms_;
  uint64_t tolerance_ms_;
  std::unordered_map<std::string, failures> by_key_;
  uint64_t shared_paid_at_ms_ = 0;
};

} // namespace covey::core
