// Records: what a replica stores for one key, and how versions meet.

#pragma once

#include "covey/core/base/request_id.hpp"
#include "covey/core/cluster/ring/conflict_policy.hpp"
#include "covey/core/leaderless/records/context.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

/// What a sibling holds in a mergeable keyspace. DO NOT REORDER: stored.
enum class entry_kind : uint8_t {
  /// A whole value, as in keyspaces with other policies.
  none = 0,
  string = 1,
  counter = 2,
  member = 3,
  field = 4,
  field_counter = 5,
  expiry = 6,
};

/// One value of a key. `value` points into the bytes that the record was
/// decoded from, or into the request that writes it.
struct sibling {
  dot id;
  /// Hybrid clock at assignment, microseconds since 1970.
  uint64_t stamp = 0;
  /// Absolute expiry in milliseconds since 1970; zero means never.
  uint64_t expires_at_ms = 0;
  request_id request;
  bool tombstone = false;
  std::string_view value;
  /// Only under `update_incarnation`: an encoded core::lineage, or empty.
  std::string_view lineage{};
  entry_kind entry = entry_kind::none;
};

/// A request that this record has executed under one dot, so that a retry finds
/// it. A request that two shards executed has an entry for each of its dots.
struct executed_request {
  request_id request;
  dot id;
  /// The stamp that went with `id`.
  uint64_t stamp = 0;
  /// True once a write whose context covered the request has replaced it.
  bool superseded = false;
};

/// The order of `record::executed`: by (stamp, dot).
inline bool newer(const executed_request& x, const executed_request& y) {
  return x.stamp != y.stamp ? x.stamp > y.stamp : y.id < x.id;
}

/// What a replica stores for one key.
struct record {
  /// Every dot of this key that this record has taken in, alive or replaced.
  /// Covers the dot of every sibling.
  context seen;
  /// The values alive, sorted by dot.
  std::vector<sibling> siblings;
  /// The newest requests executed, sorted newest (stamp, dot) first; at most
  /// `max_executed`.
  std::vector<executed_request> executed;

  /// DO NOT RAISE without a new format: merge takes fewer entries as proof that
  /// none was dropped.
  static constexpr size_t max_executed = 8;
  /// Single dots kept in `seen` besides those of siblings; beyond it the
  /// smallest go, at the price of a false sibling, never of a loss.
  static constexpr size_t max_singles = 16;

  bool empty() const {
    return seen.empty() && siblings.empty();
  }
  /// Keeps the memory.
  void clear() {
    seen.clear();
    siblings.clear();
    executed.clear();
  }
  /// Highest stamp of any sibling; zero if there is none.
  uint64_t highest_stamp() const {
    uint64_t result = 0;
    for (const auto& s : siblings)
      result = std::max(result, s.stamp);
    return result;
  }
};

/// One write as its coordinating shard applies it.
struct write {
  /// What the writer had seen.
  context seen;
  /// Fresh dot and stamp, value, tombstone flag, expiry and request id.
  sibling fresh;
};

/// Finds a request that `r` has executed already, under the smallest dot known.
/// The caller then answers the retry from it and applies nothing.
std::optional<executed_request> find_executed(const record& r,
                                              const request_id& id);

/// The requests that `r` knows, newest first: what whoever has read it may tell
/// with its next write.
std::vector<executed_request> requests_of(const record& r);

/// Has `r` remember requests that the writer of what comes next has seen
/// executed, here or elsewhere: a copy of one of them that somebody executes
/// later is then known for what it is. Until the next `apply` there may be more
/// than `max_executed`.
void learn(record& r, const std::vector<executed_request>& requests);

/// Applies `w` to `r`: drops the siblings that `w.seen` covers (all of them
/// under lww when the fresh stamp wins) and adds the fresh one.
/// Requires a fresh dot that neither `r` nor `w.seen` covers (else the shard
/// has forgotten dots and needs a new incarnation) and a request id unknown to
/// `r`. Requests that `r` has no room for any more are added to `dropped`.
void apply(record& r, const write& w, conflict_policy policy,
           std::vector<executed_request>* dropped = nullptr);

/// Joins two records of one key: keeps what both have and what either has that
/// the other has not seen; collapses siblings of one request; under lww keeps
/// the highest (stamp, dot) alone. Idempotent, commutative, associative (up to
/// the bounds above; docs/internals/design/versions.md). Views in the result
/// point where the arguments' views point. `dropped` as in `apply`.
record merge(const record& x, const record& y, conflict_policy policy,
             std::vector<executed_request>* dropped = nullptr);

/// The same, into `out`, whose memory is reused. It is neither `x` nor `y`.
void merge_into(record& out, const record& x, const record& y,
                conflict_policy policy, std::vector<executed_request>* dropped);

/// A shortcut for the usual merge. True only if `merge(stored, incoming)` has
/// the contents of `incoming` and a version other than that of `stored`. It
/// then sets `dropped` to the requests that the merge drops.
bool supersedes(const record& incoming, const record& stored,
                conflict_policy policy, std::vector<executed_request>& dropped);

/// True if both encode to the same bytes.
bool same_contents(const record& x, const record& y);

/// Whether `x` may have replaced a value that `y` has, under another dot of its
/// request, and have forgotten that since: together they then have a value too
/// many, which only the home of `x` can tell.
bool may_have_replaced(const record& x, const record& y,
                       conflict_policy policy);

/// True if both hold the same versions: what digests and leaves compare. The
/// memory of executed requests does not count.
bool same_version(const record& x, const record& y);

/// Hash of the canonical version: equal for records of `same_version`, however
/// they were encoded. Frozen; another function gets another number.
inline constexpr uint32_t version_hash_number = 1;
uint64_t version_hash(const record& r);

/// Leaves of a record what tells which of two is stale: values, request ids and
/// executed requests go. Of two stripped records `merge` and `same_version`
/// call none stale that is not, and of two that differ at least one; a sibling
/// that only the memory of requests removes may take one exchange more. The
/// result is to be compared, never stored.
void strip_values(record& r);

/// Bytes of a record, format 1 (docs/internals/format/record.md). Appends to
/// `out`.
void encode(const record& r, std::string& out);

/// Decodes bytes of `encode`; nothing for malformed bytes or a newer format.
/// Views of the result point into `bytes`.
std::optional<record> decode_record(std::string_view bytes);
/// The same, into `out`, whose memory is reused. Its contents are unspecified
/// after a failure.
bool decode_into(record& out, std::string_view bytes);

/// The only sibling of a record; nothing if it has none or several, or if
/// `decode_record` fails. Allocates only in the first calls of a thread.
std::optional<sibling> read_single_value(std::string_view bytes);

} // namespace covey::core
