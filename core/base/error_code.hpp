// Why requests fail: the codes, and the value that carries one to a port.

#pragma once

#include <cstdint>
#include <string>

namespace covey {

/// DO NOT REORDER: the numbers travel between nodes of different versions.
/// Each says what the caller should do.
enum class errc : uint8_t {
  none = 0,
  /// A bounded queue is full; nothing was done. Retry later, more slowly.
  overloaded = 1,
  /// Too few homes are reachable; nothing was done. Retry elsewhere or later,
  /// or ask for less.
  unavailable = 2,
  /// The deadline passed. A write may have happened: retry with the same
  /// request id, or read.
  timed_out = 3,
  /// Fewer homes succeeded than the level asks for. A write may have happened
  /// on those: retry with the same request id, or read.
  quorum_not_met = 4,
  /// The connection broke with the request on its way. A write may have
  /// happened.
  connection_lost = 5,
  /// The node is stopping; nothing was done. Retry elsewhere.
  shutting_down = 6,
  /// The request is wrong, and would be wrong again.
  empty_key = 10,
  key_too_large = 11,
  value_too_large = 12,
  unknown_keyspace = 13,
  unknown_level = 14,
  /// The deadline had passed when the request arrived; nothing was done.
  deadline_expired = 15,
  /// The context is damaged or was given for another key. Read, then retry.
  bad_context = 16,
  /// The key has as many siblings as it may. Read, merge, write with context.
  too_many_siblings = 17,
  /// A clock is too far ahead to stamp the write. Mend the clocks. Only nodes
  /// of 0.1.0 say so.
  clock_skew = 18,
  bad_message = 19,
  /// The disk of the home that would coordinate is too full. Nothing was done.
  disk_full = 20,
  /// The disk of a home failed the request.
  storage_failed = 21,
  /// The epoch of the request is older than a change of its slot's owners.
  stale_epoch = 22,
  /// The node asked is no home of the slot.
  not_owner = 23,
  /// The peer is of another cluster, or believes in other members.
  wrong_cluster = 24,
  /// The home has lost data that it acknowledged, and answers no reads. Others
  /// are asked instead; an operator must look.
  disk_lost = 25,
  /// The change of the epoch does not apply, and the text says why. Nothing was
  /// changed.
  change_refused = 26,
  /// The node has not learnt the request's epoch yet, and cannot keep the
  /// request until it has. Nothing was done. Retry, or ask another.
  behind = 27,
  /// A record that was under way for so long that its key may have been purged
  /// since. Nothing was done, and nothing is to be: drop it.
  outdated = 28,
  /// No longer used.
  changed = 29,
  /// A node of release 056316c is updating the key, or it is the turn of
  /// another blocked client. Only within the cluster, which retries.
  leased = 30,
  /// The replica has seen a higher ballot. Only between nodes, which retry.
  ballot_too_low = 31,
  /// The keyspace refuses writes until an operator allows them. Nothing was
  /// done.
  read_only = 32,
  /// The login failed, or the user lacks a right. Nothing was done.
  permission_denied = 33,
  /// The change feed no longer has all changes after the cursor. Read the keys
  /// again, and follow the feed from there.
  cursor_lost = 34,
  /// The keyspace has reached its size quota. Nothing was done. Delete data, or
  /// have the quota raised.
  over_quota = 35,
  /// The keyspace exceeds its rate quota; nothing was done. Retry later, more
  /// slowly. Unlike `overloaded`, it says nothing about the node.
  throttled = 36,
  // These never leave a node; see `public_code`.
  /// Transactions have kept a key locked until the deadline. Nothing was done.
  /// Retry.
  locked = 37,
  /// A procedure cannot run yet. Nothing was done, and its protocol finds the
  /// reason in `request_failure::detail`.
  procedure_refused = 38,
};

/// The code that a native client gets.
inline errc public_code(errc x) {
  return x == errc::locked              ? errc::unavailable
         : x == errc::procedure_refused ? errc::bad_message
                                        : x;
}

/// Why a request did not succeed. An error that a command or script returns is
/// a result, not a failure.
struct request_failure {
  errc code = errc::none;
  bool maybe_written = false;
  /// For people; never branch on it.
  std::string text{};
  /// Encoded data for the protocol that made the call, such as a schema nonce.
  std::string detail{};

  /// Results, responses and replies have room for one string. It holds the
  /// detail of a procedure's refusal, and otherwise the text.
  const std::string& payload() const {
    return code == errc::procedure_refused ? detail : text;
  }
  static request_failure from_payload(errc cause, bool is_unknown,
                                      const std::string& bytes);
};

std::string to_string(errc x);

/// True for errors after which the same request may succeed.
bool is_retryable(errc x);

/// True for errors that ask the sender to slow down.
inline bool asks_to_back_off(errc x) {
  return x == errc::overloaded || x == errc::throttled;
}

} // namespace covey
