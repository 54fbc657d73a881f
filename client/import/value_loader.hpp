// Writes the values of an RDB file to one keyspace.

#pragma once

#include "covey/client/import/collection_writer.hpp"
#include "covey/client/import/importer.hpp"
#include "covey/core/redis/rdb/file_reader.hpp"

namespace covey::client {

/// Small values are put concurrently. A large collection is restored in parts
/// if the keyspace is linearizable, and otherwise joined into one value. Either
/// way it replaces an existing key.
class value_loader {
public:
  /// `how` names the keyspace.
  value_loader(client& kv, const request_options& how, bool is_linearizable,
               import_mode mode, size_t in_flight);

  /// Blocks while too much is in flight.
  void add(const core::rdb::file_key& key, core::rdb::value_part& part);
  /// Deletes what has been stored of a key whose last part will not come.
  void abandon_key();
  /// Waits for the writes in flight.
  void drain();
  /// Sends retries that are due, and returns a line for each newly refused key.
  std::vector<std::string> work();
  /// Of keys, not of parts.
  import_counts counts() {
    return importer_.counts();
  }

private:
  /// Of the key whose parts are arriving, which is the writer's.
  struct open_key {
    uint64_t expires_at_ms = 0;
    /// Not zero once parts go to the keyspace. It tells them from those of an
    /// earlier import.
    core::request_id origin{};
    core::rdb::part_joiner joined{};
  };

  void join(core::rdb::value_part& part);
  void put_joined();
  void restore(core::value_kind kind, const core::collection_items& items);
  void close_key();

  client& kv_;
  bool is_linearizable_;
  collection_writer writer_;
  importer importer_;
  /// Of the puts since the last `drain`.
  size_t weight_ = 0;
  std::optional<open_key> open_;
};

} // namespace covey::client
