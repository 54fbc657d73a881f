// Versions and transactions of linearizable keyspaces.

#pragma once

#include "covey/messages/client.pb.h"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace covey::client {

/// Identifies a write to a linearizable keyspace. A later write to a key has a
/// greater version, even after a delete or a failover, so a version can serve
/// as a fencing token. Zero stands for a key that does not exist.
struct key_version {
  uint64_t era = 0;
  uint64_t counter = 0;

  explicit operator bool() const {
    return era != 0;
  }
};

bool operator==(const key_version& x, const key_version& y);
bool operator!=(const key_version& x, const key_version& y);
bool operator<(const key_version& x, const key_version& y);
bool operator>(const key_version& x, const key_version& y);
bool operator<=(const key_version& x, const key_version& y);
bool operator>=(const key_version& x, const key_version& y);

/// ERA.COUNTER. This is not a decimal fraction: 2.10 is greater than 2.9.
std::string to_string(const key_version& x);

/// Reads ERA.COUNTER, or "0" for the zero version.
std::optional<key_version> parse_key_version(std::string_view text);

/// Conditions and steps for `client::transact`. If all conditions hold, the
/// steps run in order as one atomic operation. Otherwise only the gets run. If
/// the keyspace has several partitions, all keys must be in one slot.
class transaction {
public:
  transaction& if_exists(std::string key);
  transaction& if_absent(std::string key);
  /// The zero version requires that the key does not exist.
  transaction& if_version(std::string key, key_version expected);
  transaction& if_equal(std::string key, std::string expected);

  transaction& get(std::string key);
  /// A `time_to_live` of zero means that of the request's options.
  transaction& put(std::string key, std::string value,
                   std::chrono::milliseconds time_to_live = {});
  transaction& remove(std::string key);
  /// An absent key counts as 0. If the value is not an integer or the sum
  /// overflows, the whole transaction fails with `bad_message`.
  transaction& increment(std::string key, int64_t by);
  /// A put that expires at this time in milliseconds since 1970, or with 0 by
  /// the keyspace's default. A transaction with only loads and restores is a
  /// *bulk load*: its keys must be in one partition instead of one slot, and
  /// its result has no steps.
  transaction& load(std::string key, std::string value, uint64_t expires_at_ms);
  /// As `load`, but an existing key stays as it is, and 0 means never.
  transaction& restore(std::string key, std::string value,
                       uint64_t expires_at_ms);

  /// Its keyspace is not set.
  const wire::Transaction& message() const {
    return message_;
  }

private:
  friend class client;

  wire::Transaction message_;
};

/// A key after one step of a transaction. Empty for a remove, and for a write
/// that did not run.
struct step_result {
  /// Of a get that found the key, or of an increment.
  std::optional<std::string> value;
  key_version version;
  /// Milliseconds since 1970, or 0 if the key does not expire.
  uint64_t expires_at_ms = 0;
};

} // namespace covey::client
