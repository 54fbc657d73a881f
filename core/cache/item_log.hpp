// Items in a fixed amount of memory, with CLOCK eviction
// (docs/internals/design/cache.md).

#pragma once

#include "covey/core/cache/item_sources.hpp"
#include "covey/core/values/item_access.hpp"

#include <cstdlib>
#include <functional>
#include <memory>

namespace covey::core {

struct item_key {
  std::string_view text;
  /// `hash64` of the text.
  uint64_t hash = 0;
};

struct item_totals {
  uint64_t items = 0;
  /// Including keys and headers.
  uint64_t bytes = 0;
};

/// A circular log with a hash index. New items go to the head. At the tail, an
/// item is either evicted or moved to the head, so the memory never fragments.
/// The work of one call is bounded by the size of its item.
class item_log {
public:
  /// Is stored in front of the key and the value.
  struct entry {
    /// The next entry of the same bucket.
    uint32_t next;
    uint32_t value_size : 26;
    /// How often the item survives reaching the tail.
    uint32_t chances : 4;
    uint32_t was_read : 1;
    /// Otherwise it is only unused space.
    uint32_t is_linked : 1;
    uint64_t version : 53;
    /// The `item_source` of the request that has stored the value.
    uint64_t source : 11;
    uint64_t expires_at_ms : 48;
    uint64_t key_size : 16;
    /// The owner's `slot_ownership::era` when the item was stored.
    uint32_t era;
    /// The lowest bits of the time.
    uint32_t used_s;

    std::string_view key() const;
    std::string_view value() const;
    uint32_t idle_s(uint64_t now_ms) const;
  };

  /// Whether an item from this era is no longer valid.
  using drop_rule = std::function<bool(std::string_view key, uint32_t era)>;

  /// The index and the items together never take more than `bytes`, which is
  /// allocated by the first `store`. Versions count up from `first_version`,
  /// which is at most 2^52.
  item_log(uint64_t bytes, uint64_t first_version);

  /// Null if the key has no item, or only an expired one. The entry is valid
  /// until the next call that adds or removes an item.
  entry* find(const item_key& key, uint64_t now_ms);
  /// Replaces the key's item with `x`, which gets a new version if it has none.
  /// Returns null, and leaves the key without an item, if `x` is too large.
  entry* store(const item_key& key, const item& x, uint32_t era,
               uint64_t now_ms, item_source source = 0);
  /// A value up to this size is not too large.
  size_t max_value_bytes(size_t key_bytes) const;
  void remove(const item_key& key);
  void set_expiry(entry& x, uint64_t expires_at_ms);
  static void note_use(entry& x, uint64_t now_ms);

  /// Drops, at `at_ms`, all items stored until then, in constant time. Replaces
  /// an earlier request whose time has not come.
  void flush(uint64_t at_ms, uint64_t now_ms);
  /// Applies a change of a port to the items, in constant time.
  void update_port(item_source port, const port_status& status);
  void note_call(item_source port) {
    sources_.note_call(port, next_version_);
  }
  const item_sources& sources() const {
    return sources_;
  }
  /// Frees expired and dropped items in the next `buckets` buckets. After `era`
  /// has changed, the calls examine each item once with `is_dropped`.
  void sweep(size_t buckets, uint64_t now_ms, uint32_t era,
             const drop_rule& is_dropped);

  static uint64_t buckets_for(uint64_t bytes);
  uint64_t bucket_count() const {
    return bucket_count_;
  }
  /// Visits the items of the buckets from `first` on, and returns the next
  /// bucket. It stops after a bounded amount of work, or after a bucket in
  /// which `visit` has returned false.
  uint64_t scan(uint64_t first, uint64_t now_ms,
                const std::function<bool(const entry&)>& visit);

  const item_totals& totals() const {
    return totals_;
  }
  /// The number of valid items that were evicted since the last call.
  uint64_t take_evictions();

private:
  struct deallocator {
    void operator()(void* x) const {
      std::free(x);
    }
  };

  entry* at(uint64_t position) const;
  entry* entry_of(uint32_t reference) const;
  uint32_t reference_of(const entry* x) const;
  /// The reference to the key's entry, or the zero at the end of its bucket.
  uint32_t* link_of(const item_key& key) const;
  void unlink(uint32_t* link);
  void count(const entry& x, int sign);
  bool is_valid(const entry& x, uint64_t now_ms) const;
  void flush_if_due(uint64_t now_ms);
  bool allocate();
  /// An entry never wraps around the end of the log.
  uint64_t padding_for(uint64_t size) const;
  void make_room(uint64_t size, uint64_t now_ms);
  /// Returns how many bytes it has moved.
  uint64_t advance_tail(bool is_crowded, bool may_move, uint64_t now_ms);
  entry* advance_head(uint64_t size);

  uint64_t bucket_count_;
  uint64_t capacity_;
  std::unique_ptr<uint32_t, deallocator> buckets_;
  std::unique_ptr<char, deallocator> log_;
  /// These only grow; the offset in the log is their remainder.
  uint64_t head_ = 0;
  uint64_t tail_ = 0;
  uint64_t next_version_;
  /// Items with lower versions were flushed, and are not in the totals.
  uint64_t min_version_ = 0;
  /// 0: no flush is pending.
  uint64_t flush_at_ms_ = 0;
  item_totals totals_;
  item_sources sources_;
  uint64_t expiring_items_ = 0;
  uint64_t evictions_ = 0;
  struct {
    uint64_t bucket = 0;
    uint32_t era = 0;
    /// Buckets that have not been examined in this era.
    uint64_t unexamined = 0;
  } sweep_;
};

} // namespace covey::core
