// Writes the keys of an RDB snapshot to the keyspaces of their databases.

#pragma once

#include "covey/client/import/value_loader.hpp"
#include "covey/client/migration/database_map.hpp"
#include "covey/client/migration/libraries.hpp"
#include "covey/core/redis/migration/slot_coverage.hpp"

#include <nlohmann/json_fwd.hpp>

namespace covey::client {

class replay_target;

class snapshot_loader final : public core::rdb::file_visitor {
public:
  /// The arguments outlive the loader. With a `replay`, for which writes will
  /// follow, it claims each keyspace and holds back expiry.
  snapshot_loader(const import_arguments& opts, client& kv,
                  const database_map& map, import_report& report,
                  replay_target* replay);

  /// Reads a snapshot, waits for its writes, and returns what is wrong with it,
  /// if anything. The source of `in` must call `supervise` while it waits.
  std::string load(core::rdb::input& in);
  /// For an import of files: loads the libraries of the last snapshot into the
  /// keyspaces that have got keys, or else into the first.
  void store_libraries();
  /// Reports refused keys, and stops the import if the cluster fails.
  void supervise();
  uint64_t imported() const;
  /// Prints a line for each database, and adds the same to `summary`.
  void summarize(nlohmann::ordered_json& summary) const;

  /// Whether the base file of an append-only directory may be loaded.
  bool accepts_base = true;
  /// The database that is selected when the replication stream begins.
  uint64_t stream_database = 0;
  /// Of the last snapshot.
  library_sources libraries;
  /// Of the keys that were read.
  core::migration::slot_coverage slots;

private:
  using file_key = core::rdb::file_key;

  struct target {
    /// Both are empty if the user skips the database.
    std::string keyspace;
    std::unique_ptr<value_loader> loader;
    /// Keys that were not sent.
    uint64_t skipped = 0;
    uint64_t expired = 0;
    uint64_t unsupported = 0;
    /// Keys that were sent without something that they had.
    uint64_t incomplete = 0;
    /// Said at the first key without an expiry time, and then cleared.
    std::string ttl_warning;
  };

  void on_part(const file_key& key, core::rdb::value_part& part) override;
  void on_skipped_key(const file_key& key, const std::string& why) override;
  void on_expired_key(const file_key& key) override;
  void on_library(const std::string& source) override {
    add_library(libraries, source);
  }
  void on_skipped_data(const std::string& what) override;
  void on_stream_database(uint64_t database) override {
    stream_database = database;
  }
  bool is_base_complete() override {
    return accepts_base;
  }

  /// Null if the key is skipped, or the import has stopped.
  target* target_of(const file_key& key, bool ends_key);
  bool open(uint64_t database);
  import_counts totals() const;

  const import_arguments& opts_;
  client& kv_;
  const database_map& map_;
  import_report& report_;
  replay_target* replay_;
  /// Set during `load`.
  core::rdb::input* in_ = nullptr;
  std::map<uint64_t, target> targets_;
  std::vector<std::string> unsupported_data_;
};

} // namespace covey::client
