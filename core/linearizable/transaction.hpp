// Transactions of the native API on a linearizable keyspace.

#pragma once

#include "covey/core/values/version.hpp"

#include <optional>
#include <string>
#include <vector>

namespace covey::core {

struct key_condition {
  /// DO NOT REORDER: the numbers travel.
  enum class kind : uint8_t {
    exists = 1,
    /// An all-zero `version` requires that the key does not exist.
    has_version = 2,
    has_value = 3,
  };

  kind what = kind::has_version;
  std::string key;
  write_version version{};
  std::string value{};
};

struct key_step {
  /// DO NOT REORDER: the numbers travel.
  enum class kind : uint8_t {
    get = 1,
    put = 2,
    remove = 3,
    increment = 4,
    /// A put that is part of a bulk load.
    load = 5,
    /// As `load`, but only if the key is absent, and without a default TTL.
    restore = 6,
    /// As `get`, but a hash has only the field that `value` names, and a value
    /// of another type is empty. It must be the only step.
    get_field = 7,
  };

  kind what = kind::get;
  std::string key;
  /// Of a put. A hash or set in the one-value format becomes a collection.
  std::string value{};
  /// Of a put, counted on the leader's clock. 0: the keyspace's default.
  uint64_t ttl_ms = 0;
  /// Of a put: milliseconds since 1970. If not 0, it replaces `ttl_ms`.
  uint64_t expires_at_ms = 0;
  /// Of an increment.
  int64_t amount = 0;
};

/// If all conditions hold, the steps run in order as one atomic operation.
/// Otherwise only the gets run.
struct transaction {
  std::vector<key_condition> conditions;
  std::vector<key_step> steps;

  bool writes() const;
  /// Whether it has only steps of a bulk load. Its keys may then be in any
  /// slots of one partition, and its result has no steps.
  bool is_bulk_load() const;
};

/// A key after one step.
struct step_result {
  /// Of a get or increment; empty if the key does not exist.
  std::optional<std::string> value;
  write_version version;
  uint64_t expires_at_ms = 0;
};

struct transaction_result {
  bool applied = false;
  /// One for each step; empty for a write that did not run.
  std::vector<step_result> steps;
};

} // namespace covey::core
