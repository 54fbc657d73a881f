// A procedure call of a port, from its start to its reply.

#pragma once

#include "covey/actors/node/keyspace_scope.hpp"
#include "covey/core/values/procedure_table.hpp"

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace covey {

/// What a call does with its key. A leaderless keyspace needs a
/// read-modify-write only for the last two.
enum class call_access : uint8_t {
  /// Replies with the value, if that is a string.
  gets,
  reads,
  /// Stores the argument after the key as a string, and replies OK.
  sets,
  /// Neither the new value nor the reply depends on the old value.
  overwrites,
  /// May share a request with other updates of the key, its first argument.
  updates,
  updates_alone,
};

/// What a call to a partition's leader publishes. One that may publish follows
/// all earlier calls of its connection, also those for other partitions.
enum class call_messages : uint8_t {
  none,
  some,
  /// It has no key, and does nothing else. It replies nil if the leader has not
  /// published its message, which the caller must then do.
  only,
};

/// A text, such as a script, that a call names instead of carrying. The leader
/// gets it only if it may lack it.
struct call_source {
  std::string name;
  std::shared_ptr<const std::string> text;
  /// No leader has probably got it yet.
  bool is_new = false;
  /// May be null. Its owner learns from it when the call has ended.
  std::shared_ptr<const void> use{};
};

/// Takes the valid encoding of a reply that has `count` items.
using items_to = std::function<void(size_t count, std::string_view encoded)>;

/// The caller owns it, and keeps it in place until one of the `finish`
/// functions is called, or the port stops.
struct pending_call {
  virtual ~pending_call() = default;

  virtual void finish(core::reply&& x) = 0;
  /// The same for a bulk string or a status. `text` is valid during the call.
  virtual void finish_with_text(core::reply::kind what, std::string_view text) {
    finish({what, 0, std::string{text}, {}});
  }
  /// The same for the valid encoding of a reply that has `count` items.
  virtual void finish_with_items(size_t /*count*/, std::string_view encoded) {
    finish(core::decode_reply(encoded).value_or(core::reply{}));
  }
  /// `arguments` stays as it is, unless this is called first.
  virtual void before_change() {}

  bool writes() const {
    return access > call_access::reads;
  }

  const core::procedure* procedure = nullptr;
  core::argument_list arguments;
  /// The first key, or empty. It selects the partition that gets the call.
  std::string_view key;
  call_access access = call_access::reads;
  /// A read that a nearby replica of a linearizable keyspace may serve.
  bool may_be_stale = false;
  /// A read that must not run on the leader's published view, because it may
  /// take long, or because the client expects invalidations after it.
  bool needs_executor = false;
  /// Both only in a linearizable keyspace.
  call_messages messages = call_messages::none;
  std::vector<call_source> sources;
  /// May be null. See `is_followed`.
  const void* caller = nullptr;

  // The keyspace client sets the rest.
  bool has_leader = false;
  /// In a linearizable keyspace that is not ordered.
  uint16_t slot = 0;
  /// Its other keys are not all in that slot.
  bool is_scattered = false;
  /// The `call_lane::target` that it would have by itself.
  uint64_t target = 0;
  keyspace_scope scope;
  pending_call* next = nullptr;
  /// How long its executor has run it, once it has finished. 0: not measured.
  uint64_t execution_ns = 0;
  /// Another call of the same `caller` finishes right after this one. The
  /// caller resets it before it reuses the object.
  bool is_followed = false;
};

} // namespace covey
