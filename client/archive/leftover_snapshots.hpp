// The snapshots of one keyspace that the archiver has failed to release.

#pragma once

#include "covey/client/archive/archive_context.hpp"

#include <mutex>
#include <set>

namespace covey::client {

/// A leader drops an idle snapshot only after minutes. Until then, the snapshot
/// delays splits and erasures, and counts towards the user's limit. A note in
/// the location therefore passes the IDs on to the next archiver. Thread-safe.
class leftover_snapshots {
public:
  enum class effort : uint8_t { one_attempt, with_retries };

  leftover_snapshots(archive_context& context, const std::string& keyspace)
    : context_(context), note_(note_of(keyspace)) {}

  /// The name of the note's object.
  static std::string note_of(const std::string& keyspace) {
    return "points/snapshots-" + keyspace;
  }

  void add(uint64_t id);
  /// Adds the IDs of the note. Throws `tool_error`.
  void recall();
  /// Makes sure that the note has all leftovers, and the IDs of `in_use` that
  /// are not 0. Throws `tool_error`.
  void save(std::set<uint64_t> in_use);
  /// Stops at the first error, and keeps the remaining IDs for the next call.
  result release(const request_options& how,
                 const wire::KeyspaceStatus& keyspace, effort wanted);

private:
  archive_context& context_;
  std::string note_;
  std::mutex mutex_;
  std::set<uint64_t> ids_;
  /// As in the note. Releasing a snapshot again is harmless.
  std::set<uint64_t> saved_;
};

} // namespace covey::client
