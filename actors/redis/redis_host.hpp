// What commands of the Redis protocol need of their node.

#pragma once

#include "covey/actors/frontend/request_board.hpp"
#include "covey/core/flow/client_memory.hpp"
#include "covey/core/flow/time_slicer.hpp"
#include "covey/core/redis/reply.hpp"
#include "covey/core/redis/script_cache.hpp"
#include "covey/core/redis/value_command.hpp"
#include "covey/core/ring/cluster_view.hpp"
#include "covey/messages/local.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

namespace covey::redis {

/// Called once, or never if the client has gone.
using reply_to = std::function<void(core::reply)>;

/// A client, as its commands have made it.
struct redis_client {
  uint64_t id = 0;
  std::string address;
  /// RESP2 or RESP3.
  int protocol = 2;
  size_t database = 0;
  std::string name;
  bool is_known = true;
  /// The keyspace's, unless the client has chosen another one.
  core::consistency level;
  /// False once it has gone: what takes long is to end then.
  std::shared_ptr<bool> is_there = std::make_shared<bool>(true);
};

/// Played in tests. Everything happens on one thread.
class redis_host {
public:
  virtual ~redis_host() = default;

  /// Asks the node's gateway, like any other client of it; the answers are in
  /// the order of `ops`. Requests wait while the node is overloaded.
  virtual void ask(std::vector<client_op> ops, answers_to done) = 0;
  /// Deletes all that a keyspace has.
  virtual void empty_keyspace(const std::string& name, reply_to done) = 0;

  virtual const core::cluster_view& view() const = 0;
  virtual core::member_index self() const = 0;
  /// Whether this node is that member, or is connected to it.
  virtual bool is_up(core::member_index m) const = 0;
  /// Where a member speaks this protocol; 0: it does not, has not said so, or
  /// cannot be reached.
  virtual uint16_t redis_port(core::member_index m) const = 0;
  /// Whether clients are told of the slots.
  virtual bool is_cluster() const {
    return true;
  }
  virtual uint64_t date_ms() const = 0;
  virtual uint64_t random() = 0;
  /// Keyspaces by the numbers of SELECT.
  virtual const std::vector<std::string>& databases() const = 0;
  virtual size_t max_value_bytes() const {
    return 1 << 20;
  }
  /// Of one answer.
  virtual size_t most_answer_bytes() const {
    return 32 << 20;
  }
  /// Leaves room for the errors that replace further replies.
  size_t max_transaction_reply_bytes() const {
    return most_answer_bytes() / 8 * 7;
  }
  /// Whether clients have to say who they are, and whether this is somebody.
  virtual bool has_users() const = 0;
  virtual bool is_user(const std::string& name,
                       const std::string& password) const = 0;
  /// Scripts that clients have sent, by the SHA-1 of their text.
  virtual core::script_cache& scripts() = 0;
  /// Names and figures for INFO, by section.
  virtual std::map<std::string, std::string> figures() const = 0;
  virtual const core::client_memory& memory() const = 0;
  /// All work for clients runs through it.
  virtual core::time_slicer& slicer() = 0;
};

inline constexpr const char* client_memory_full
  = "OOM the node has no memory left for client buffers: send less at a time, "
    "or raise limits.answers-mb";

/// A command that is being run: `done` is to be called.
struct redis_call {
  redis_host& host;
  /// Only until the command's function returns.
  redis_client& client;
  std::vector<std::string> arguments;
  reply_to done;
};

struct redis_command {
  const char* name;
  /// As in core::value_command.
  int arity;
  bool writes;
  /// Where the keys are among the arguments; 0: it has none. Less than 0: they
  /// begin there, and the argument before says how many they are.
  int first_key;
  int last_key;
  int step;
  void (*run)(redis_call& call);
  /// Nothing else of the client runs meanwhile.
  bool alone = false;
};

using redis_command_table = std::unordered_map<std::string, redis_command>;

/// Those that are not of one key alone, by their names in small letters.
const redis_command_table& redis_commands();

void add_connection_commands(redis_command_table& out);
void add_key_commands(redis_command_table& out);
void add_msetnx_command(redis_command_table& out);
void add_move_commands(redis_command_table& out);
void add_keyspace_commands(redis_command_table& out);
void add_cluster_commands(redis_command_table& out);
void add_script_commands(redis_command_table& out);
void add_combining_commands(redis_command_table& out);

/// Runs any command, also one of one key.
void run_command(redis_call call);
/// What commands that run here know.
core::command_context context_of(redis_host& host);
using value_function
  = core::reply(const std::vector<std::string>& arguments,
                core::value_state& state, const core::command_context& context);
/// Answers what `run` makes of the value of `key`.
void read(redis_call call, std::string key, value_function* run);
/// Has one run that makes the value of `key` from that of before.
void update(redis_call call, std::string key);
/// Runs `steps`, at least one, as a single command on the key of `request`.
/// The reply is an array of their replies, an error, or nil if the key does not
/// have the expected version.
void update_atomically(redis_host& host, client_op request,
                       std::vector<std::vector<std::string>> steps,
                       std::optional<uint64_t> expected_version, reply_to done);

/// The keys of a command, by its arguments.
std::vector<std::string_view>
keys_of(const std::vector<std::string>& arguments);
/// Whether it may change something.
bool changes(const std::vector<std::string>& arguments);

/// Of a get: the value that was written last.
core::value_state state_of(client_answer& a);
/// An operation on a key, or a scan, of the client's database.
client_op operation(const redis_call& call, client_verb verb, std::string key);
core::reply error_of(const client_answer& a);
/// The reply of a command that has failed with `error` after writing something.
core::reply partly_applied(const core::reply& error);

} // namespace covey::redis
