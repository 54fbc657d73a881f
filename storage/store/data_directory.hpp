// A node's data directory: the lock, the engine, and the marks that agree.

#pragma once

#include "covey/core/base/uuid.hpp"
#include "covey/storage/engine.hpp"
#include "covey/storage/marker_file.hpp"
#include "covey/storage/migration/store_rewrite.hpp"
#include "covey/storage/store/wiredtiger_engine.hpp"

#include <map>
#include <memory>
#include <string>
#include <vector>

namespace covey::storage {

struct directory_options {
  wiredtiger_options engine;
  /// Whose data this must be.
  core::uuid member;
  /// Seconds since 1970, and any random number, for the run.
  uint64_t now_s = 0;
  uint64_t random = 0;
  /// Keyspaces of this node: name, and canonical text of the replication.
  std::map<std::string, std::string> keyspaces;
  /// Once the store has this row, its keyspaces are looked up there: they may
  /// have got another replication.
  std::string epoch_row;
};

/// An opened data directory. The run of this process (core::next_run) is on
/// disk, inside and outside the engine, when `open` returns.
class data_directory {
public:
  /// Creates the directory if it is missing. Nothing but an `error` if it is in
  /// use, belongs to another member, cannot be opened as things are, or if it
  /// is damaged: files are, or the marks show that acknowledged writes are
  /// missing. A store of an earlier release may need `rewrite` first.
  static std::unique_ptr<data_directory> open(const directory_options& options,
                                              failure& error);
  /// Rewrites the existing store, of any release, in the current format and
  /// with `options.engine.shards` shards. It starts a run as `open` does. After
  /// a failure or a crash, `recover_from_rewrite` leaves either the old store
  /// or the new one.
  static failure rewrite(const directory_options& options,
                         const progress_callback& progress);
  ~data_directory();

  storage::engine& engine();
  uint64_t run() const;
  /// Run of the process before this one; zero for a new directory.
  uint64_t previous_run() const;
  /// Runs of before that the store remembers, sorted. It remembers all since
  /// the first of them, which is zero if there was none: a later run that
  /// somebody has met and that is not here was one of data that is not here.
  const std::vector<uint64_t>& earlier_runs() const;

  /// Notes outside the engine that the commits of each shard up to
  /// `sequences[shard]` are flushed. Further elements are the sequences of the
  /// partition hosts, by worker. Called by the flusher after each flush;
  /// synced at most once a second (`now_ms` is any monotonic clock).
  void note_flushed(const std::vector<uint64_t>& sequences, uint64_t now_ms);

  /// Of all shards, since the store was made.
  uint64_t flushed_commits() const;

  /// Last checkpoint, marks synced, engine closed, lock released. All sessions
  /// must be gone.
  void close();

private:
  struct impl;
  explicit data_directory(std::unique_ptr<impl> x);
  std::unique_ptr<impl> impl_;
};

} // namespace covey::storage
