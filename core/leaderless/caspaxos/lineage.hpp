// The history that read-modify-write stores with a value.

#pragma once

#include "covey/core/leaderless/records/record.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace covey::core {

/// What a version was derived from (docs/internals/format/record.md). The
/// lineage is part of the replicated value, so it is as reliable as the value
/// itself.
struct lineage {
  struct proposal {
    uint64_t executor = 0;
    uint64_t ballot = 0;
  };
  struct receipt {
    request_id request;
    std::string reply;
  };

  static constexpr size_t max_proposals = 16;
  static constexpr size_t kept_receipts = 16;
  static constexpr size_t max_receipt_bytes = 64;

  /// Timestamp of the plain write that this version descends from, or 0.
  uint64_t origin = 0;
  /// Identifies the last change. Rewriting an unchanged value keeps it.
  uint64_t change = 0;
  /// `proposals` says nothing about ballots up to this one.
  uint64_t horizon = 0;
  /// The last change by each executor, oldest first.
  std::vector<proposal> proposals;
  /// Replies to the last requests that a client may retry, oldest first.
  std::vector<receipt> receipts;

  void add_change(uint64_t executor, uint64_t ballot);
  bool includes(uint64_t executor, uint64_t ballot) const;
  const receipt* find_receipt(const request_id& request) const;
};

std::string encode(const lineage& history);

/// The lineage of the latest sibling. A plain write starts a new lineage.
lineage lineage_of(const record& r);

/// The sibling with the highest timestamp, even if it is a tombstone or has
/// expired; null if there is none.
const sibling* latest_sibling(const record& r);

/// The dot of `latest_sibling`, or the zero dot.
dot latest_dot(const record& r);

/// The highest ballot whose proposal `r` holds or has replaced, or 0.
uint64_t accepted_ballot(const record& r);

/// A proposal that replaces `r` needs a ballot above this.
uint64_t ballot_floor(const record& r);

/// A number that changes when the key is written or expires. WATCH compares it.
uint64_t key_version(const record& r, bool exists);

} // namespace covey::core
