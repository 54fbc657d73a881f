// Reads and writes the keys of DynamoDB tables through the native API, so that
// a restore needs no DynamoDB port or access key.

#pragma once

#include "covey/client/archive/saved_table.hpp"

namespace covey::client {

/// Failures throw `tool_error`. Thread-safe.
class live_tables {
public:
  live_tables(const common_arguments& opts, client& kv,
              const std::string& keyspace, size_t in_flight);

  /// Empty if the key is absent.
  std::string get(const std::string& key) const;
  /// The first keys that have the prefix, with their values. Empty if none has.
  std::map<std::string, std::string>
  first_page(const std::string& prefix) const {
    return read_pages(prefix, false);
  }
  std::map<std::string, std::string> all_keys(const std::string& prefix) const {
    return read_pages(prefix, true);
  }

  /// An empty value stands for an absent key.
  struct change {
    std::string key;
    std::string expected;
    std::string next;
  };
  /// Applies all changes if all keys have their expected values.
  bool change_if(const std::vector<change>& changes) const;

  /// Gives the table an ID, and adds it to the catalog. False if its name is
  /// taken.
  bool create(ddb::table_record& table) const;
  /// Writes the items of a table that is being restored, with their index
  /// entries, and makes the table ACTIVE. Returns the number of items. It may
  /// be repeated after a failure.
  uint64_t fill(const ddb::table_record& table, const saved_table& from,
                const heartbeat& beat) const;
  /// Deletes the keys that `fill` has written after the table's deletion.
  void purge(uint32_t table, const heartbeat& beat) const;

private:
  std::map<std::string, std::string> read_pages(const std::string& prefix,
                                                bool reads_all) const;

  client& kv_;
  request_options how_;
  size_t in_flight_;
};

} // namespace covey::client
