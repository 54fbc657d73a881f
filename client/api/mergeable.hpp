// Counters, sets and maps: edits for `client::apply`, and typed reads.

#pragma once

#include "covey/client.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace covey::client {

/// One change to a counter, set or map. In a mergeable keyspace, concurrent
/// edits merge, and `result::number` is only one replica's view. Other
/// keyspaces run an edit as an atomic read-modify-write.
class edit {
public:
  /// A missing key counts as 0. `number` is the new value.
  static edit increment(int64_t by);
  /// `number` is how many members were new.
  static edit add_members(std::vector<std::string> members);
  /// `number` is how many members were removed; with none, `applied` is false.
  static edit remove_members(std::vector<std::string> members);
  /// `number` is how many fields were new.
  static edit set_fields(const std::map<std::string, std::string>& fields);
  /// `number` is how many fields were removed; with none, `applied` is false.
  static edit remove_fields(std::vector<std::string> names);
  /// A missing field counts as 0. `number` is the field's new value.
  static edit increment_field(std::string name, int64_t by);
  /// Zero or less deletes the key. `applied` is false if the key has no value.
  static edit expire(std::chrono::milliseconds time_to_live);
  /// Removes the expiry time. `applied` is false if the key has none.
  static edit persist();

  // For CAF actors that send requests to a node's gateway themselves.

  /// Ignores `options.timeout`. Never send the request twice: a mergeable
  /// keyspace would apply it twice.
  wire::PutRequest to_request(std::string key,
                              const request_options& options) const;
  result to_result(wire::PutReply reply) const;

private:
  friend class client;

  /// `type`: what the key must hold, for error messages.
  edit(const char* command, const char* type,
       std::vector<std::string> arguments);
  /// The same edit, for which a reply of 0 means that it had no effect.
  edit&& optional_effect() &&;
  /// Translates the reply of the Redis command into the terms of this class.
  void interpret(result& r) const;

  const char* command_;
  const char* type_;
  std::vector<std::string> arguments_;
  bool zero_means_unapplied_ = false;
};

/// A value of a get or scan, decoded. Only the member for its type is set.
struct typed_value {
  enum class kind : uint8_t {
    /// The key has no value, or the get failed.
    none,
    /// Any bytes. A counter reads as decimal text.
    string,
    set,
    map,
    /// A list, sorted set or stream, or siblings.
    other,
  };

  typed_value() = default;
  /// From the `values` of a get's result or of a scan entry.
  explicit typed_value(const std::vector<std::string>& values);
  explicit typed_value(const wire::GetReply& reply);

  /// The value of a counter. Nothing unless this is a 64-bit integer.
  std::optional<int64_t> number() const;
  /// The same for a field of a map.
  std::optional<int64_t> number(const std::string& field) const;

  kind type = kind::none;
  std::string text;
  std::set<std::string> members;
  std::map<std::string, std::string> fields;

private:
  void decode(std::string_view packed);
};

} // namespace covey::client
