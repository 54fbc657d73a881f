// Sends the pipelined calls of one connection in batches, and in order.

#pragma once

#include "covey/actors/ports/keyspace_host.hpp"
#include "covey/actors/ports/pending_call.hpp"
#include "covey/core/base/flat_table.hpp"
#include "covey/core/base/linked_queue.hpp"
#include "covey/core/flow/source_window.hpp"

#include <memory>

namespace covey {

class call_pipeline;

/// The calls of one connection for one partition, or for one key of a
/// leaderless keyspace. It exists in the worker's `call_slots` while it has
/// calls.
struct call_lane : core::pool_slot {
  std::shared_ptr<call_pipeline> owner;
  /// Its key in the owner's table.
  uint64_t target = 0;
  core::linked_queue<pending_call> calls;
  /// How many of the calls the request in flight has.
  size_t sent = 0;
  /// That request lacks a source of its calls.
  bool omits_sources = false;
  /// The leader has stopped early, perhaps at a source that it lacks.
  bool must_send_sources = false;
  /// It has waited for room for its sources, and has not sent them since.
  bool has_waited = false;
  /// Its calls are being repeated, and must not run on a view.
  bool needs_executor = false;
  /// It has, or has had, calls for several partitions.
  bool is_mixed = false;
  /// The request in flight is a transaction across partitions.
  bool is_transaction = false;
  /// For the sources of the request in flight.
  core::source_window::reservation copies;
  /// Among the unsent lanes of its owner, or the lanes of its request.
  call_lane* next = nullptr;
};

/// Keeps one request in flight for each lane, so that calls cannot overtake
/// each other. Calls that arrive meanwhile form the next request. While a call
/// may publish a message, there is only one lane, so that the message follows
/// the earlier writes and messages of the connection, and precedes the later
/// ones. The same holds while a call writes to a keyspace in which calls can
/// span partitions, so that the connection's writes take effect in order.
///
/// The caller limits the calls in flight, and does not change the keyspace or
/// the consistency level while there are any.
class call_pipeline : public std::enable_shared_from_this<call_pipeline> {
public:
  explicit call_pipeline(keyspace_host& host) : host_(host) {}

  /// `ks` is the call's keyspace. In a leaderless one, the key follows the
  /// procedure's name.
  void add(pending_call& x, const core::keyspace* ks);
  /// Sends what has been added.
  void flush() {
    while (!unsent_.empty())
      send_next(unsent_.pop_front(), true);
  }

  /// Passes the response to the calls of a request, which are those of `first`
  /// and of the lanes linked to it. Then sends their next calls.
  static void complete(keyspace_host& host, call_lane& first,
                       client_answer& response);
  /// Sends the calls of these lanes again, to the executor of their leader.
  static void repeat(call_lane& first);

  /// A transaction has failed, so this many calls go without one.
  size_t separate_calls = 0;

private:
  uint64_t target_of(const pending_call& x, const core::keyspace* ks) const;
  /// Whether `x` and all later calls need one lane, whatever their partitions.
  bool needs_one_lane(const pending_call& x, const core::keyspace* ks) const;
  /// Whether `x` can be sent while the open lanes have calls.
  bool may_add(const pending_call& x, const core::keyspace* ks);
  void add_to_lane(pending_call& x, const core::keyspace* ks);
  void send_next(call_lane& from, bool may_share);
  void send_to_key(call_lane& from);
  /// The lane's request has ended.
  void resume(call_lane& from, bool may_share);
  /// Removes the lane, and holds its remaining calls for their new lanes.
  void close(call_lane& from);

  keyspace_host& host_;
  core::flat_table<call_lane*, 1 << 10> lanes_;
  core::linked_queue<call_lane> unsent_;
  /// The `core::layout_version` by which the lanes were chosen.
  uint64_t layout_ = 0;
  /// That of the newest call.
  uint64_t last_target_ = 0;
  /// The only lane has, or has had, a call that may publish.
  bool publishes_ = false;
  /// The only lane has, or has had, a call that `needs_one_lane`.
  bool has_one_lane_ = false;
  /// Calls wait here until all lanes are closed: after a split or merge, so
  /// that they do not overtake earlier calls for the same key, and around a
  /// message.
  core::linked_queue<pending_call> held_;
};

} // namespace covey
