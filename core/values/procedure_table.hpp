// The operations that protocols register to run at the data
// (docs/internals/design/ports.md).

#pragma once

#include "covey/core/values/reply.hpp"
#include "covey/core/values/value_state.hpp"

#include <functional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace covey::core {

class database;
class entry_writer;
class item_access;

/// A call: the name of a procedure, and its arguments. It is never empty.
using argument_list = std::vector<std::string>;

/// In ascending order: a batch has the highest effect of its calls.
enum class edit_effect : uint8_t { reads_or_removes, sets_expiry, adds };

/// Has one body for each executor that can run it. A body checks its arguments.
struct procedure {
  /// In lower case, with static storage. Names travel between nodes.
  std::string_view name;
  /// For the policies `siblings`, `lww` and `cache`.
  std::function<reply(const command_call&)> on_value;
  /// For the policy `mergeable`.
  std::function<reply(entry_writer&, const argument_list&)> on_entries;
  /// For the policy `linearizable`. Appends its encoded reply to the string.
  std::function<void(database&, const argument_list&, std::string&)> on_rows;
  /// Turns a client's strings into the packed values that `on_value` and
  /// `on_entries` take. Null if they take none.
  void (*pack)(argument_list&) = nullptr;
  /// Of `on_entries`.
  edit_effect effect = edit_effect::reads_or_removes;
  /// Native clients may call it in a linearizable keyspace.
  bool is_native = false;
  /// For the policy `cache`, in place of `on_value`: it also sees the version.
  reply (*on_item)(item_access&, const argument_list&) = nullptr;
  /// False if `on_value` and `on_entries` only read, delete or set an expiry.
  bool may_grow = true;
  /// `on_value` reads a string only through `value_state::parts`, if it is set.
  bool uses_parts = false;
};

/// All executors of a node share one table, which does not change once they
/// have started.
class procedure_table {
public:
  /// The name must be new.
  void add(procedure x);
  /// Ignores case. Null if there is no such procedure.
  const procedure* find(std::string_view name) const;

  // The reply is an error if the procedure or that body does not exist.
  reply call_on_value(const command_call& call) const;
  reply call_on_entries(entry_writer& key, const argument_list& call) const;
  void call_on_rows(database& db, const argument_list& call,
                    std::string& result) const;

private:
  /// A hash function and an equality that ignore case.
  struct any_case {
    size_t operator()(std::string_view name) const;
    bool operator()(std::string_view x, std::string_view y) const;
  };

  std::unordered_map<std::string_view, procedure, any_case, any_case> by_name_;
};

/// The error text for a call that a mergeable keyspace cannot run. `detail`
/// follows the name.
std::string cannot_merge_text(std::string_view name, std::string_view detail);

} // namespace covey::core
