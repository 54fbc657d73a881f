// The progress of a table copy, and the file that keeps it between runs.

#pragma once

#include "covey/client/dynamodb/table_scan.hpp"
#include "covey/core/dynamodb/client/shard_tracker.hpp"

namespace covey::client {

/// It covers only writes that the target has acknowledged.
struct copy_state {
  /// DO NOT REORDER: the numbers are stored.
  enum class step : uint8_t {
    copying = 0,
    following = 1,
    /// Applications may write to the target, so no change is applied any more.
    finished = 2,
  };

  /// The identities of the two tables.
  std::string source;
  std::string target;
  /// Empty if the copy began without a stream.
  std::string stream_arn;
  step reached = step::copying;
  uint64_t items = 0;
  uint64_t changes = 0;
  /// Of a copy by Scan.
  std::vector<segment_position> segments;
  /// Of a copy from an export: its time, and the files that have been copied.
  std::string export_time;
  uint64_t export_files = 0;
  core::dynamodb::stream_position position;
  /// The target's stream when the copy was finished. Empty if it had none.
  std::string target_stream_arn;
};

/// One process at a time owns the file, by a lock on PATH.lock. Failures throw
/// a `tool_error`.
class copy_state_file {
public:
  explicit copy_state_file(std::string path);
  ~copy_state_file();
  copy_state_file(const copy_state_file&) = delete;
  copy_state_file& operator=(const copy_state_file&) = delete;

  /// False if another process owns the file.
  bool try_own();
  bool has_other_owner() const;
  /// Asks the owner to end, for as long as this process lives.
  void request_handover();
  bool is_handover_requested() const;

  /// Nothing if the file does not exist.
  std::optional<copy_state> read() const;
  void write(const copy_state& x) const;

  const std::string& path() const {
    return path_;
  }

private:
  std::string path_;
  int lock_file_ = -1;
};

/// By path, the readable files with default names in the directory of `path`.
std::map<std::string, copy_state> copy_states_beside(const std::string& path);

} // namespace covey::client
