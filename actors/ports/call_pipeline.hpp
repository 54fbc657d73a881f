// Sends the pipelined calls of one connection in batches, and in order.

#pragma once

#include "covey/actors/node/keyspace_scope.hpp"
#include "covey/actors/ports/keyspace_host.hpp"
#include "covey/core/base/flat_table.hpp"

#include <list>
#include <memory>
#include <vector>

namespace covey {

/// Keeps one request in flight for each lane, so that calls cannot overtake
/// each other. Calls that arrive meanwhile form the next request. A lane is a
/// partition, or a key of a leaderless keyspace.
///
/// The caller limits the calls in flight, and does not change the keyspace or
/// the consistency level while there are any.
class call_pipeline : public std::enable_shared_from_this<call_pipeline> {
public:
  struct call {
    /// In a leaderless keyspace, the key follows the procedure's name.
    core::argument_list arguments;
    reply_to done;
    bool writes = false;
    /// A request may be stale only if all of its calls may.
    bool may_be_stale = false;
    /// In a linearizable keyspace.
    uint16_t slot = 0;
    /// In an ordered keyspace, in place of the slot.
    std::optional<std::string> key{};
  };

  /// Exists in the worker's `call_slots` while it has calls.
  struct lane {
    std::shared_ptr<call_pipeline> owner;
    ticket slot;
    uint64_t id = 0;
    keyspace_scope scope;
    /// Of the newest call.
    key_group keys;
    std::vector<call> calls;
    /// How many of the calls the request in flight has.
    size_t sent = 0;
  };

  explicit call_pipeline(keyspace_host& host) : host_(host) {}

  /// `ks` is the scope's keyspace.
  void add(const keyspace_scope& scope, const core::keyspace* ks,
           const key_group& keys, call&& x);
  /// Sends what has been added.
  void flush();

private:
  struct held_call {
    keyspace_scope scope;
    key_group keys;
    call body;
  };

  void add_to_lane(const keyspace_scope& scope, const core::keyspace* ks,
                   const key_group& keys, call&& x);
  /// Removes the lane, and holds its remaining calls for their new lanes.
  void close(lane& from);
  void send_next(lane& from);
  client_op request_for_leader(lane& from);
  client_op request_for_key(lane& from);
  void on_response(lane& from, client_answer& response);
  void complete(lane& from, client_answer& response);

  keyspace_host& host_;
  core::flat_table<lane*, 1 << 10> lanes_;
  std::vector<lane*> unsent_;
  /// The `core::layout_version` by which the lanes were chosen.
  uint64_t layout_ = 0;
  /// After a split or merge, calls wait here until the old lanes are closed, so
  /// that they do not overtake earlier calls for the same key.
  std::list<held_call> held_;
};

} // namespace covey
