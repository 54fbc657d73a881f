// One row of the Redis command table.

#pragma once

#include "covey/core/values/collection.hpp"
#include "covey/core/values/reply.hpp"
#include "covey/core/values/value_state.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::redis {
struct redis_call;
} // namespace covey::redis

namespace covey::core {

class database;

namespace command_flag {

enum : uint64_t {
  read = 0,
  write = 1 << 0,
  /// Replaces the value without reading it, if all options set an expiry.
  overwrite = 1 << 1,
  /// Runs on each key separately; the reply is the sum of the replies.
  per_key = 1 << 2,
  /// Never shares a request with other pipelined writes, because their replies
  /// could be too large together.
  no_batch = 1 << 3,
  /// No other command of the connection runs at the same time.
  exclusive = 1 << 4,
  /// Allowed before authentication.
  no_auth = 1 << 5,
  /// Runs immediately after MULTI instead of being queued.
  no_queue = 1 << 6,
  /// Runs the commands queued since MULTI.
  runs_queue = 1 << 7,
  /// Affects later commands, so a transaction must not reorder it.
  ordered = 1 << 8,
  /// Not allowed in a transaction that follows WATCH.
  no_watch = 1 << 9,
  /// Runs the Lua script in its first argument.
  script = 1 << 10,
  /// The script is given by its SHA-1.
  by_hash = 1 << 11,
  /// The reply of `single_key_form` must be wrapped in an array.
  array_reply = 1 << 12,
  /// Iterates over the keyspace.
  scan = 1 << 13,
  /// Not listed by COMMAND.
  hidden = 1 << 14,
  /// The option DB after the keys names another database.
  db_option = 1 << 15,
  /// May call `database::block`.
  blocking = 1 << 16,
  /// Stays blocked while a key has the wrong type.
  outwaits_type = 1 << 17,
  /// Changes the subscriptions of the connection.
  subscribes = 1 << 18,
  /// Sends a message. Runs at a leader only in a transaction or script.
  publishes = 1 << 19,
  /// May wait for the other workers. Runs alone, like an exclusive command, but
  /// is allowed in any transaction.
  spans_workers = 1 << 20,
  /// A read that returns all elements that it holds, so it can stop as soon as
  /// they exceed the limit of a reply.
  returns_reads = 1 << 21,
  /// A write that cannot enlarge its key, so a full keyspace allows it. Rows
  /// that merge as a removal or an expiry need not say so.
  never_grows = 1 << 22,
  /// Removes elements, and with the last one the key.
  takes_elements = 1 << 23,
  /// GET and SET, whose forms without options have fast paths.
  plain_get = 1 << 24,
  plain_set = 1 << 25,
  /// A command on strings that needs no `value_state::load`. Commands on any
  /// type get none either.
  uses_parts = 1 << 26,
  /// Runs only if none of its keys exists.
  needs_absent_keys = 1 << 27,
  /// Watches its keys for a transaction, and returns none of their data.
  watches = 1 << 28,
  /// Its argument is the database of the commands that follow.
  selects = 1 << 29,
  /// A blocking command that waits only with the option BLOCK.
  blocks_by_option = 1ULL << 30,
  /// CLIENT CACHING applies to the command that follows this one.
  keeps_caching = 1ULL << 31,
  /// Its arguments are redacted in logs, like those of `no_auth` commands.
  has_password = 1ULL << 32,
  /// Not shown by MONITOR.
  not_monitored = 1ULL << 33,
  /// Publishes to a shard channel.
  sharded = 1ULL << 34,
  /// Allowed on a RESP2 connection that has subscriptions.
  while_subscribed = 1ULL << 35,
  /// COMMAND lists these in the categories @pubsub and @scripting.
  about_pubsub = 1ULL << 36,
  about_scripts = 1ULL << 37,
  /// A script whose first argument names a function of a library.
  function = 1ULL << 38,
  /// Uses `spanning::call` for its keys in other partitions. Other commands on
  /// several keys run on copies of them.
  reaches_keys = 1ULL << 39,
  /// Its first or last key is a destination whose content is not read.
  replaces_first = 1ULL << 40,
  replaces_last = 1ULL << 41,
  /// An argument with `*` names further keys.
  reads_patterns = 1ULL << 42,
};

} // namespace command_flag

/// What a writing command does in a mergeable keyspace.
enum class merge_action : uint8_t {
  refuse,
  /// The port turns the command into puts and deletes.
  in_port,
  set_string,
  delete_key,
  set_expiry,
  get_and_expire,
  increment_string,
  increment_field,
  add_members,
  set_fields,
  /// Like `set_fields`, but the reply is OK.
  set_fields_ok,
  remove_members,
  remove_fields,
};

/// For `command_spec::notifies`. No notification flag has this letter.
inline constexpr const char* no_event = "-";

/// Indexes of the keys among the arguments; the command name has index 0.
struct key_positions {
  /// 0: no keys. Negative: the keys start at `-first`, and the preceding
  /// argument is their count.
  int first = 0;
  /// Negative: counted from the end.
  int last = 0;
  int step = 0;
};

inline constexpr key_positions no_keys{};
inline constexpr key_positions one_key{1, 1, 1};
inline constexpr key_positions all_keys{1, -1, 1};

/// At most one of `run` and `handler` is set.
struct command_spec {
  using pure_function = reply(const command_call&);
  using port_function = void(redis::redis_call&);
  using row_function = reply(database&, const command_line&);
  /// Gets command lines of any arity, and returns views into them.
  using key_function = std::vector<std::string_view>(const command_line&);
  /// Returns the events for one changed key of a command line.
  using event_function
    = std::string(const command_spec&, const command_line&, std::string_view);

  /// A pure function of the arguments and at most one value.
  command_spec(std::string_view lowercase_name, int argument_count,
               uint64_t flag_set, pure_function* function,
               std::optional<value_kind> type = value_kind::string,
               key_positions positions = one_key)
    : name(lowercase_name), arity(argument_count), flags(flag_set),
      keys(positions), run(function), of(type) {}
  /// A command that needs the connection or the node.
  command_spec(std::string_view lowercase_name, int argument_count,
               uint64_t flag_set, port_function* function,
               key_positions positions = no_keys,
               std::string_view equivalent = {})
    : name(lowercase_name), arity(argument_count), flags(flag_set),
      keys(positions), handler(function), single_key_form(equivalent) {}
  /// A command that only linearizable keyspaces have.
  command_spec(std::string_view lowercase_name, int argument_count,
               uint64_t flag_set, row_function* function,
               key_positions positions = one_key,
               key_function* movable_keys = nullptr)
    : name(lowercase_name), arity(argument_count), flags(flag_set),
      keys(positions), find_keys(movable_keys), on_rows(function) {}

  // Each of these returns the row with one more field set.
  command_spec with(row_function* x) const {
    return changed(&command_spec::on_rows, x);
  }
  /// For a command without keys that has a `handler`.
  command_spec in_scripts(pure_function* x) const {
    return changed(&command_spec::run, x);
  }
  command_spec merges_as(merge_action x) const {
    return changed(&command_spec::merging, x);
  }
  command_spec takes_value_at(size_t x) const {
    return changed(&command_spec::value_index, x);
  }
  command_spec notifies(std::string_view x) const {
    return changed(&command_spec::events, x);
  }
  command_spec notifies(event_function* x) const {
    return changed(&command_spec::find_events, x);
  }

  /// Whether a linearizable keyspace runs the command at a partition's leader.
  bool runs_on_rows() const {
    return on_rows != nullptr || is_value_command();
  }
  bool needs_linearizable() const {
    return run == nullptr && handler == nullptr;
  }
  /// Whether any flag in `mask` is set.
  bool has(uint64_t mask) const {
    return (flags & mask) != 0;
  }
  bool is_value_command() const {
    return run != nullptr && keys.first != 0;
  }
  /// Whether `run` needs `value_state::load` to be called first.
  bool needs_whole_value() const {
    return of && !has(command_flag::uses_parts);
  }
  /// Whether each key is followed by its new value.
  bool sets_pairs() const {
    return keys.step == 2;
  }
  bool accepts_count(size_t arguments) const {
    auto count = static_cast<int64_t>(arguments);
    return arity > 0 ? count == arity : count >= -arity;
  }
  /// Views into `arguments`, which may have the wrong arity.
  std::vector<std::string_view> keys_in(const command_line& arguments) const;
  /// Calls `f(key)` for each of `keys_in`, usually without an allocation.
  template <class F>
  void for_each_key(const command_line& arguments, F f) const {
    if (find_keys != nullptr || keys.first < 0) {
      for (auto key : keys_in(arguments))
        f(key);
      return;
    }
    auto size = static_cast<int>(arguments.size());
    auto last = keys.last < 0 ? size + keys.last : keys.last;
    for (auto i = keys.first; i > 0 && i <= last && i < size; i += keys.step)
      f(std::string_view{arguments[static_cast<size_t>(i)]});
  }
  /// Whether neither the new value nor the reply depends on the old value.
  bool is_blind_write(const command_line& arguments) const;

  std::string_view name;
  /// The number of arguments including the name; a minimum if negative.
  int arity;
  uint64_t flags;
  bool writes = has(command_flag::write);
  key_positions keys;
  /// Replaces `keys` if their positions depend on the arguments. `keys.first`
  /// must still not be 0.
  key_function* find_keys = nullptr;
  pure_function* run = nullptr;
  /// The type of value that `run` requires; empty for any type.
  std::optional<value_kind> of;
  port_function* handler = nullptr;
  /// Replaces `handler` in linearizable keyspaces.
  row_function* on_rows = nullptr;
  /// The command that replaces this one in a transaction or script on one key.
  std::string_view single_key_form;
  merge_action merging = merge_action::refuse;
  /// The first argument that `pack_arguments` packs. 0: none.
  size_t value_index = 0;
  /// Keyspace notifications, separated by spaces. Each begins with the letter
  /// of its class. Empty: the command's name, in the class of its key.
  std::string_view events;
  /// Replaces `events` if they depend on the arguments.
  event_function* find_events = nullptr;

private:
  template <class Field>
  command_spec changed(Field command_spec::*field, Field value) const {
    auto result = *this;
    result.*field = value;
    return result;
  }
};

} // namespace covey::core
