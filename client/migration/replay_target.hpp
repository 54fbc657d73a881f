// Applies the writes of a source to keyspaces, each exactly once
// (docs/internals/design/migration.md).

#pragma once

#include "covey/client/migration/database_map.hpp"
#include "covey/client/migration/libraries.hpp"
#include "covey/core/redis/migration/marker.hpp"

#include <set>

namespace covey::client {

/// A failure stops the import in the report.
class replay_target {
public:
  using marker = core::migration::import_marker;

  /// The arguments outlive this object.
  replay_target(const import_arguments& opts, client& kv,
                const database_map& map, import_report& report);

  /// Looks for an unfinished import, and changes nothing. Stops the import if
  /// the options do not fit the data that is there.
  std::optional<core::migration::import_phase> find();
  /// Continues the import that `find` has found. Its process, if it still runs,
  /// can replay no more writes.
  void take_over();
  /// Gives the database's keyspace, which must be empty, a marker unless it has
  /// one.
  bool claim(uint64_t database);
  /// Empties the claimed keyspaces for a new copy of shards with these slots.
  void start_again(const std::vector<std::string>& layout
                   = {core::migration::whole_source});
  /// Removes the keys of one shard for a new copy from `node`.
  void start_shard(size_t shard, const std::string& node,
                   const std::function<void()>& between_pages);
  /// The keyspaces have all the shard's writes of this history up to `at`.
  void follow(size_t shard, const std::string& node,
              const std::string& replication_id,
              core::migration::source_position at);
  void apply(core::migration::write_batch batch, size_t shard = 0);
  /// Gives all keyspaces the libraries of the source, or of one of its shards.
  /// A keyspace that is claimed later gets them too.
  void set_libraries(const library_sources& all, bool removes_others);
  /// Must be called before a snapshot's hash gets a held expiry time.
  void note_held_fields() {
    state_.has_held_fields = true;
  }
  /// Records that the copy cannot continue, because slots have moved.
  void note_resharding(size_t shard);
  /// Stops the import if another process has taken over.
  void store_state();
  /// Records that the replies to the last batches were read, so that a process
  /// that takes over need not look for refused writes.
  void confirm_replies();
  /// Gives all keys their real expiry times, and removes the markers.
  void finish();

  /// Of the import as a whole.
  const marker& state() const {
    return state_;
  }
  /// The end of the shard's last write that any keyspace has.
  uint64_t last_applied(size_t shard) const;
  /// For each claimed database of the source, its number on `port`.
  std::map<uint64_t, uint64_t> databases() const;

  target_port port;
  /// Writes of the source that this process has replayed without a loss.
  uint64_t replayed = 0;
  /// Writes that have arrived, and that an expiry cannot have caused.
  uint64_t client_writes = 0;
  /// Batches whose replies no process has read. They were applied, but covey
  /// may have refused some of their writes. Whoever has compared all keys
  /// resets it.
  uint64_t unread_batches = 0;
  /// Keys that `finish` has removed, because their time had passed.
  uint64_t expired = 0;

private:
  using write = core::migration::replayed_write;
  using write_list = std::vector<write>;

  struct keyspace {
    uint64_t port_database = 0;
    bool is_partitioned = false;
    /// The marker as the keyspace has it; empty if it has none.
    std::string stored{};
    /// By shard.
    std::map<size_t, uint64_t> applied{};
    /// As in `stored`.
    bool has_unread_replies = false;
  };

  /// Becomes the owner of the markers in `found_` that it does not own yet, and
  /// adds them to `all`.
  void take_markers(std::vector<marker>& all);
  /// Returns false if the keyspace's marker has changed meanwhile.
  bool store_first_marker(keyspace& to, const std::string& name);
  /// Even a source without keys needs a place for its position and libraries.
  void claim_any();
  /// Nothing if the keyspace has no unfinished import.
  std::optional<marker> read_marker(const std::string& name);
  /// Stops the import if `x`, and the markers of its import, forbid the
  /// options.
  void check_new_mapping(const marker& x);
  /// Runs `commands` and stores the state, in one transaction. Returns the
  /// replies to the commands and to EXEC, or none if they were lost.
  target_port::replies commit(keyspace& to,
                              std::vector<redis_command> commands);
  /// As `commit`, but returns nothing if another process has changed the
  /// marker.
  std::optional<target_port::replies>
  try_commit(keyspace& to, std::vector<redis_command> commands);
  /// As `commit`, but an error stops the import.
  void require_commit(keyspace& to, redis_command x);
  /// Removes the keys of a shard with these slots, and keeps the marker.
  void remove_keys(keyspace& from, const std::string& slots,
                   const std::function<void()>& between_pages = {});
  /// `resume` is stored with the last write.
  void apply_writes(size_t shard, uint64_t database, write_list writes,
                    core::migration::source_position resume);
  /// Counts the writes of a stored batch, and names the lost ones.
  void report_writes(uint64_t database, const write_list& writes);
  /// Gives a MOVE or COPY the command that creates its key.
  void read_copied_key(write& x);
  /// Also deletes unfinished copies of large keys, and the probe of a killed
  /// process. Returns false if no key was held.
  bool release_expiry(const keyspace& in);

  const import_arguments& opts_;
  client& kv_;
  const database_map& map_;
  import_report& report_;
  marker state_;
  /// The keyspaces in which `find` has found a marker, by database.
  std::map<uint64_t, std::string> found_;
  /// The owners of those markers.
  std::set<std::string> former_owners_;
  std::map<uint64_t, keyspace> claimed_;
};

} // namespace covey::client
