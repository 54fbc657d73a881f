// What a Redis or Valkey server says about itself, and what follows for an
// import (docs/internals/design/migration.md).

#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core::migration {

struct source_status {
  /// The end of the replication stream. A Sentinel has none.
  std::optional<uint64_t> offset;
  bool is_sentinel = false;
  bool is_in_cluster = false;
  bool is_replica = false;
  /// Of a replica: it knows that it gets no writes from its primary.
  bool has_lost_primary = false;
  /// Of a replica: clients may write to it, and it does not pass that on.
  bool is_writable_replica = false;
  /// It has paused writes, and waits for its replicas.
  bool is_shutting_down = false;
  /// Only of a primary with min-replicas-to-write: the replicas that count.
  std::optional<uint64_t> good_replicas;
  /// Online replicas without a port of their own, such as imports.
  uint64_t imports = 0;
  /// The memory that counts against maxmemory, and that limit, or 0.
  uint64_t used_bytes = 0;
  uint64_t max_bytes = 0;
  /// The size of the replication backlog, which only a replica activates.
  uint64_t backlog_bytes = 0;
  bool has_backlog = false;
  /// It has PEXPIRETIME.
  bool has_exact_expiry = false;
  /// Its version lets the fields of a hash expire.
  bool has_field_expiry = false;
  /// Changes with each start of the server.
  std::string run_id = "unknown";
  std::string replication_id;
  /// Of a promoted replica: the history that it shares before that offset.
  std::string previous_id;
  uint64_t first_own_offset = 0;
  /// Those that have keys.
  std::set<uint64_t> databases;
};

/// Splits a reply, and leaves out empty pieces.
std::vector<std::string_view> pieces_between(std::string_view text,
                                             std::string_view separators);

/// `info` is the reply to INFO, or to INFO with a section.
source_status parse_source_status(std::string_view info);

/// Whether a source whose min-replicas-to-write is `required` accepts writes
/// only because it counts imports as replicas, or would once one connects.
bool would_complete_write_quorum(const source_status& x, uint64_t required);

/// Whether the backlog that an import activates would take more than a
/// twentieth of maxmemory from the source's keys.
bool would_displace_keys(const source_status& x);

/// Whether an error reply means that a retry would fail too.
bool is_refusal(std::string_view error);

} // namespace covey::core::migration
