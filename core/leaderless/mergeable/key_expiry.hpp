// When the entries of a mergeable key expire, and how they are removed.

#pragma once

#include "covey/core/leaderless/records/record.hpp"

#include <cstdint>
#include <optional>

namespace covey::core {

/// Orders entries by timestamp, then by dot.
bool is_older(const sibling& x, const sibling& y);

/// Whether `s` is an expiry entry that no write has marked as elapsed. Even as
/// a tombstone, it applies to the entries that it is merged with.
bool is_pending_expiry(const sibling& s);

/// The expiry entries of a record that are in effect. Either may be null, and
/// either may be a tombstone, which does not keep a deleted key from being
/// purged.
struct key_expiry {
  /// Entries with a timestamp up to `emptied_us` do not count.
  key_expiry(const record& r, uint64_t emptied_us);

  /// That of the key's previous value. It hides the entries of that value which
  /// were still on their way when the next value began.
  const sibling* elapsed = nullptr;
  /// The newest of the others, unless a SET is newer still. It may be due.
  const sibling* current = nullptr;
};

/// Entries with a timestamp up to this one expire with `expiry`. Later ones
/// were written by a replica that had not seen it, and start a new value.
uint64_t last_expiring_stamp(const sibling& expiry);

/// The purge watermark must pass this time, in milliseconds, before the expired
/// entries may be removed. Until then, a partition may hide an extension.
std::optional<uint64_t> expired_entries_removable_ms(const record& r);

/// Removes the expired entries if the watermark allows it, and turns their
/// expiry entry into an empty tombstone dated `now_us`. Every replica arrives
/// at the same version on its own. Returns true if the record has changed.
bool remove_expired_entries(record& r, uint64_t watermark_ms, uint64_t now_us);

/// The step before purging a record that `may_purge` allows. Replicas purge at
/// different times, so an expiry time that is left on one of them would apply
/// to a key that another has created again. This clears such times, dates the
/// record `now_us` and changes its version, in the same way on every replica.
/// Returns true if it did, and a later watermark must then purge the record.
bool clear_deleted_expiry(record& r, uint64_t watermark_ms, uint64_t now_us);

} // namespace covey::core
