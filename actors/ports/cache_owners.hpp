// Requests for all items of a cache, which go to each of its owners.

#pragma once

#include "covey/actors/node/keyspace_scope.hpp"
#include "covey/actors/ports/keyspace_host.hpp"
#include "covey/core/cache/key_page.hpp"

namespace covey {

/// This node alone drops its items at `at_ms`, or now if that is 0. Replies OK.
void flush_own_items(keyspace_host& host, const core::placed_keyspace& ks,
                     uint64_t at_ms, reply_to done);

// Each of the following fails if an owner is unavailable, because its items
// could return with it.

/// Each owner drops its items at `at_ms`, or now if that is 0. Replies OK.
void flush_cache(keyspace_host& host, const core::placed_keyspace& ks,
                 uint64_t at_ms, reply_to done);
void count_cache(keyspace_host& host, const core::placed_keyspace& ks,
                 reply_to done);

struct cache_scan {
  core::cache_cursor from;
  std::string_view prefix;
  /// A page may have a few more keys, or none.
  size_t count = 0;
  /// The page's cursor is 0 at the end.
  std::function<void(core::cache_key_page)> on_page;
  reply_to on_error;
};

void scan_cache(keyspace_host& host, const core::placed_keyspace& ks,
                cache_scan x);

} // namespace covey
