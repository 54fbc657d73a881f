// All keys, or those with a prefix or in a range, page after page.

#pragma once

#include "covey/client.hpp"

#include <atomic>
#include <random>

namespace covey::client {

/// Reads pages one by one and repeats what is overloaded. A scan is weakly
/// consistent: it sees every key that is there from its beginning to its end,
/// and may see what changes meanwhile, or not. One thread uses it; `cancel` is
/// for any. The client must outlive it.
class scanner {
public:
  /// From `from` on, to the end of the ring, of the slot `options.slot`, or
  /// of `options.range` or its limit.
  scanner(client& kv, scan_options options, scan_cursor from = {});

  /// Waits for the next page, which may be empty; false at the end, after
  /// `cancel`, and after a page with an error (which is delivered: true once).
  bool next(scan_page& page);
  /// `next` returns false from now on; a page under way is dropped.
  void cancel() {
    cancelled_ = true;
  }
  /// Where to begin again: in another process, another day, another epoch.
  const scan_cursor& cursor() const {
    return cursor_;
  }

private:
  client& kv_;
  scan_options options_;
  scan_cursor cursor_;
  std::mt19937_64 rng_;
  std::atomic<bool> cancelled_{false};
  /// After an error, or at the range's limit.
  bool has_ended_ = false;
};

/// One instant of all partitions of a keyspace that allows splits: it contains
/// each transaction completely or not at all. Scans read it if their `snapshot`
/// is its `id`. One thread uses it at a time. The client must outlive it.
class keyspace_snapshot {
public:
  /// `options` name the keyspace. Nothing is sent before `take`.
  keyspace_snapshot(client& kv, request_options options);
  /// With a chosen ID, such as that of a killed process, whose snapshot this
  /// object then releases.
  keyspace_snapshot(client& kv, request_options options, uint64_t id);
  /// Calls `release`, and so may wait for the options' timeout.
  ~keyspace_snapshot();
  keyspace_snapshot(const keyspace_snapshot&) = delete;
  keyspace_snapshot& operator=(const keyspace_snapshot&) = delete;

  /// Pins the current state. It may be repeated after an error, but not after
  /// `release`.
  result take();
  /// A partition drops its pin after 5 minutes without a read, so call this
  /// about once a minute. Fails if a pin is gone.
  result keep();
  /// Until then, writes also save old values, and splits and merges wait.
  result release();
  uint64_t id() const {
    return id_;
  }

private:
  result send(wire::ScanRequest request);

  client& kv_;
  request_options options_;
  uint64_t id_;
  /// `take` was called, and no release was acknowledged.
  bool may_be_pinned_ = false;
};

} // namespace covey::client
