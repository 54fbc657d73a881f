// The steps of a transaction across partitions
// (docs/internals/design/transactions.md).

#pragma once

#include "covey/core/base/request_id.hpp"
#include "covey/core/cluster/ring/partition_layout.hpp"
#include "covey/core/linearizable/rows/remote_calls.hpp"

#include <optional>

namespace covey::core {

/// Finds the partition of a part, wherever its range is: by the key in an
/// ordered keyspace, and otherwise by the slot.
struct part_address {
  uint32_t slot = 0;
  std::string key{};
};

/// What one partition does for one attempt of a transaction.
struct part_id {
  request_id attempt{};
  /// Part 0 is the *home*, which decides the attempt.
  uint32_t index = 0;
};

inline bool operator<(const part_id& x, const part_id& y) {
  return std::tie(x.attempt, x.index) < std::tie(y.attempt, y.index);
}

/// What it takes to finish a part without its gateway.
struct part_header {
  part_id id{};
  part_address own{};
  part_address home{};
  /// Not empty: the home has committed, and these parts may not have yet.
  std::vector<part_address> others{};
};

/// For a part of a `call_exchange`, which runs several times, and must then
/// give the same results.
struct replay_terms {
  uint64_t random = 0;
  /// As the first run has reported them. The date 0 stands for the leader's.
  uint64_t date_ms = 0;
  uint64_t clock_doubt_ms = 0;
  /// Of `prepare`: the part has an intent, which this one replaces.
  bool replaces = false;
  /// Of `prepare`: no other operation may write in the partition.
  bool locks_all = false;
  /// Not 0: the `command_list::waiter` of a blocked client.
  uint64_t waiter = 0;
  /// Both only for the leading part. The others have no `first_slots`.
  known_calls known{};
  std::vector<std::pair<std::string, std::string>> sources{};
};

/// Of one run with `replay_terms`.
struct replay_report {
  uint64_t date_ms = 0;
  uint64_t clock_doubt_ms = 0;
  bool has_effects = false;
  /// An earlier try of the step has met a lock.
  bool has_waited = false;
  /// Of the leading part.
  call_report calls{};
};

/// The result is a `step_reply`.
struct transaction_step {
  /// DO NOT REORDER: the numbers travel.
  enum class kind : uint8_t {
    /// Runs a body, and returns tokens for its keys. Only with `replay` may
    /// the body write, and its changes are then discarded.
    read = 0,
    /// As `read`, without tokens. For a pin, it only checks the range.
    check = 1,
    /// Runs the body, locks its keys, and stores its effects as an intent.
    prepare = 2,
    /// At the home: ends the attempt if its intent is still there.
    decide = 3,
    /// Applies or drops an intent, if there is one.
    finish = 4,
    /// At the home: how has the attempt ended? With a `patience_ms`, it comes
    /// from the driver, and renews any part. Release 0.4 only answers it.
    inquire = 5,
    /// At the home: all parts have committed.
    forget = 6,
    /// Releases or keeps the pin that the body names.
    use_pin = 7,
  };

  kind what = kind::read;
  part_header part{};
  /// Of `decide` and `finish`.
  bool commits = false;
  /// Of `prepare`. False: a lock is a conflict, because waiting could deadlock.
  bool may_wait = true;
  /// Of `prepare`: the home aborts the attempt if it is not renewed for at
  /// least this long.
  uint64_t patience_ms = 0;
  /// Since the transaction began. Older ones get contested keys first.
  uint64_t age_ms = 0;
  /// At the home: `prepare` looks the result up, and `decide` stores it.
  request_id request{};
  /// The partition must serve all of these.
  std::vector<std::string> keys{};
  /// For a pin: the partition must serve exactly this range.
  partition_bounds range{};
  uint64_t max_result_bytes = 0;
  /// An encoded `operation`; for `decide`, an encoded `operation_result`.
  std::string body{};
  /// Of `prepare`: with a lock that it got later than this after its first try,
  /// the transaction could not finish.
  std::optional<uint64_t> max_wait_ms{};
  /// Of `read` and `prepare`. It needs `max_wait_ms`, and the feature
  /// `spanning_commands`.
  std::optional<replay_terms> replay{};

  bool writes() const {
    return what != kind::read && what != kind::check && what != kind::inquire;
  }
};

} // namespace covey::core
