// The memory for the rows of partitions, which all hosts of a node share.

#pragma once

#include "covey/storage/row_cache.hpp"

#include <atomic>
#include <memory>
#include <mutex>
#include <vector>

namespace covey::storage {

/// One busy host can use all of it, so more workers do not make a database's
/// cache smaller. Any thread may call it.
class row_memory {
public:
  /// The rows whose hashes select it, under one lock.
  struct stripe {
    explicit stripe(size_t bytes) : rows(bytes) {}

    std::mutex mutex;
    row_cache rows;
  };

  /// Both sizes are for all `hosts` together.
  row_memory(uint64_t memtable_bytes, size_t cache_bytes, size_t hosts);

  stripe& stripe_of(uint64_t key_hash) {
    // A stripe's cache uses the other bits.
    return *stripes_[(key_hash >> 32 & UINT16_MAX) * stripes_.size() >> 16];
  }
  /// A host has stopped. Its successor may give a space other rows.
  void note_stopped_host() {
    has_stopped_host_ = true;
  }
  /// Empties the cache if a host has stopped since the last call.
  void forget_stopped_hosts();

  /// The active memtable of a host has grown or shrunk.
  void resize_memtable(uint64_t old_bytes, uint64_t bytes) {
    // Unsigned addition wraps around, so this also subtracts.
    used_bytes_ += bytes - old_bytes;
  }
  /// What the other hosts leave to one whose memtable has `own_bytes`.
  uint64_t memtable_room(uint64_t own_bytes) const;

private:
  std::vector<std::unique_ptr<stripe>> stripes_;
  /// Held while the cache is emptied, so that no host starts before that ends.
  std::mutex forgetting_;
  std::atomic<bool> has_stopped_host_{false};
  uint64_t memtable_bytes_;
  std::atomic<uint64_t> used_bytes_{0};
};

} // namespace covey::storage
