// How every protocol port reads and writes data, whatever the keyspace's policy
// (docs/internals/design/ports.md).

#pragma once

#include "covey/actors/node/keyspace_scope.hpp"
#include "covey/actors/ports/call_pipeline.hpp"
#include "covey/actors/ports/key_order.hpp"
#include "covey/actors/ports/pending_call.hpp"
#include "covey/actors/ports/request_batch.hpp"

#include <bitset>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace covey {

using slot_set = std::bitset<core::slot_count>;

struct procedure_call {
  const core::procedure& procedure;
  core::argument_list arguments;
  call_access access;
  /// It may be scattered only if it `takes_any_keys`.
  key_group keys;
  /// A read that a nearby replica of a linearizable keyspace may serve.
  bool may_be_stale = false;
  /// As in `pending_call`.
  call_messages messages = call_messages::none;
  std::vector<call_source> sources{};
  bool needs_executor = false;
  /// If set, it may get a reply with items instead of `done`, without a tree.
  items_to done_with_items{};
};

/// What `keyspace_client::watch` has seen.
struct key_versions {
  /// In a leaderless keyspace: the core::key_version of each key.
  std::map<std::string, uint64_t> versions;
  /// In a linearizable keyspace: the token of each key.
  std::map<std::string, std::string> tokens;
};

struct atomic_calls {
  /// Includes the watched keys. It may be scattered only if it `may_span`.
  key_group keys;
  /// They are sent as they are, without `procedure::pack`.
  std::vector<core::argument_list> calls;
  bool writes = true;
  key_versions watched{};
  /// As in `core::command_list`. Only for a linearizable keyspace.
  std::vector<uint32_t> references{};
  /// Only with scattered keys: a key of each call that has any. The keys of one
  /// call must not be scattered.
  std::vector<std::optional<std::string>> call_keys{};
  /// If it is set, a partition's leader applies calls that write only once.
  core::request_id request{};
  /// As in `client_op`. They have no effect on calls that write.
  bool may_be_stale = false;
  bool is_bulk = false;
};

/// The same action on each of several keys. It is not atomic.
struct key_batch : batch_handlers {
  enum class action : uint8_t { read, write, remove, call };

  action what = action::read;
  std::vector<std::string> keys;
  /// For `write`: a packed value for each key.
  std::vector<std::string> values;
  /// For `call`: a native procedure whose only argument is the key.
  std::string_view procedure;
};

/// The error text for a call with `on_item` in any other keyspace.
inline constexpr const char* needs_item_keyspace
  = "the port's keyspace does not exist, or has a policy other than cache or "
    "linearizable; create it with 'covey keyspace add NAME --policy cache'";

enum class read_form : uint8_t { latest, latest_and_record, siblings };

/// Chooses between a plain read or write, a read-modify-write round, a merge
/// and a partition's leader. Requests may outlive their client. A failure
/// reaches a `reply_to` as the host's `error_reply`.
class keyspace_client {
public:
  /// Each request is sent at once, independently of the others. Copies are
  /// cheap, so a command with several steps keeps one.
  keyspace_client(keyspace_host& host, keyspace_scope scope)
    : host_(&host), scope_(scope) {}

  /// This client batches its calls until `flush`, and has an `order`.
  static keyspace_client for_connection(keyspace_host& host);

  /// The scope must not change while a call is in flight.
  void select(const keyspace_scope& scope) {
    scope_ = scope;
  }
  const keyspace_scope& scope() const {
    return scope_;
  }
  /// Null if the keyspace does not exist.
  const core::placed_keyspace* keyspace() const {
    return host_->view().find_keyspace(scope_.keyspace);
  }
  bool is_linearizable() const {
    const auto* ks = keyspace();
    return ks != nullptr && ks->is_linearizable();
  }
  bool is_mergeable() const;
  /// Linearizable, with one partition that cannot split.
  bool is_one_partition() const;
  key_group group_keys() const;

  /// A connection's commands take effect in order if each adds its keys to such
  /// a claim, and passes that to `order`. `as_call` is set if the command is a
  /// single `call`.
  key_order::claim claim(bool writes,
                         std::optional<call_access> as_call) const {
    using rule = key_order::rule;
    if (is_linearizable())
      return {as_call ? rule::by_leader : rule::alone, writes};
    return {as_call == call_access::updates ? rule::batched : rule::by_key,
            writes};
  }
  key_order& order() const {
    COVEY_CHECK(connection_ != nullptr);
    return connection_->order;
  }
  void flush() const {
    if (connection_)
      connection_->pipeline->flush();
  }

  void read(std::string_view key, answer_to done,
            read_form form = read_form::latest) const;
  /// Replaces all siblings with a packed value, or deletes them.
  void write(std::string_view key, std::optional<core::shared_bytes> value,
             uint64_t expires_at_ms, answer_to done) const;
  /// Replaces only the siblings that `body.context` covers.
  void write(std::string_view key, client_put body, answer_to done) const;
  /// Stores a packed value in order with the key's read-modify-writes. If
  /// `expected` is set, the key must have its value, or lack one as it does;
  /// mergeable keyspaces refuse that. Replies OK, or nil if nothing is stored.
  void store(const std::string& key, const core::value_state& next,
             const std::optional<core::value_state>& expected,
             reply_to done) const;
  /// Replies nil if the key was written after the read that returned `seen`.
  void remove_unchanged(const std::string& key, const client_answer& seen,
                        reply_to done) const;

  void call(procedure_call&& x, reply_to done) const;
  /// The same without a copy or an allocation.
  void call(pending_call& x) const;
  /// A shortcut for a call with `on_item`, which `order` must allow. False if
  /// the item is not at hand, and `call` is needed.
  bool visit_local_item(std::string_view key, bool writes,
                        const item_visitor& visit) const {
    return host_->visit_local_item(scope_.keyspace, key, writes, visit);
  }
  /// Replies with an array of replies, or nil if a watched key has changed.
  void call_atomically(atomic_calls x, reply_to done) const;
  /// The same as one `call` in a linearizable keyspace, for keys that are not
  /// scattered.
  void call_block(atomic_calls x, call_messages messages,
                  std::vector<call_source> sources, reply_to done) const;
  /// False if the keys must be in one slot, and are not.
  bool can_watch(const std::vector<std::string>& keys) const;
  void watch(const std::vector<std::string>& keys,
             std::function<void(key_versions&)> then, reply_to on_error) const;

  // These two need a linearizable keyspace.
  /// One attempt of a call that may block. The response includes its events.
  /// `ticket` increases with the node's waiters. Without a call, this tells the
  /// leader that the waiter has left.
  void call_blocking(atomic_calls x, uint32_t ticket, answer_to done) const;
  /// Runs a call without keys on each partition. Replies with the sum of the
  /// replies if they are integers, and otherwise with one of them: an
  /// error, if there is any. With `only`, the call goes to the partitions that
  /// begin with one of those slots.
  void call_partitions(const core::argument_list& arguments, bool writes,
                       reply_to done, const slot_set* only = nullptr) const;

  /// Kills the long script that each partition is running, and replies with
  /// their number. Other keyspaces have none.
  void kill_scripts(reply_to done) const;

  /// Reads the page that starts after `after_key`.
  void scan(std::string_view after_key, client_scan page, answer_to done) const;
  void for_each_key(key_batch batch) const;

private:
  struct connection {
    key_order order;
    std::shared_ptr<call_pipeline> pipeline;
  };

  /// `ks` is the keyspace. `x.has_leader` and `x.slot` are set.
  void start(pending_call& x, const core::keyspace* ks) const;
  void send_to_partitions(const core::shared_bytes& operation, bool writes,
                          reply_to done, const slot_set* only = nullptr) const;

  keyspace_host* host_;
  keyspace_scope scope_;
  /// Null unless the client is a connection's.
  std::shared_ptr<connection> connection_;
};

} // namespace covey
