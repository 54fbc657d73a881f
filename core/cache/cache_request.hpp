// What the owner of a cache slot is asked to do, and how it does it
// (docs/internals/format/messages.md).

#pragma once

#include "covey/core/base/error_code.hpp"
#include "covey/core/values/item_access.hpp"
#include "covey/core/values/procedure_table.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace covey::core {

struct cache_request {
  /// DO NOT REORDER: the numbers travel between nodes.
  enum class kind : uint8_t {
    /// The result is empty for a miss, and otherwise an encoded item.
    get = 1,
    /// `payload` is the value.
    put = 2,
    remove = 3,
    /// `payload` is one encoded call of `procedure::on_value`. The result of
    /// this kind and of the next three is an encoded reply.
    call = 4,
    /// Likewise for several calls from `append_call`. A limit undoes them all.
    transaction = 5,
    /// Likewise, but a call that reaches a limit fails alone.
    pipeline = 6,
    /// `payload` is one encoded call of `procedure::on_item`.
    item_call = 7,
    /// Drops all of the owner's items at `expires_at_ms`, or now if that is 0.
    flush = 8,
    /// Asks a voter to confirm the sender's epoch.
    confirm = 9,
    /// Lists about `max_reply_bytes` keys that begin with `payload`. The result
    /// is an encoded `cache_key_page`.
    scan = 10,
    /// The result is an encoded reply with the number of the owner's items.
    count = 11,
    /// `payload` is an encoded write that has failed. The item is removed if
    /// the write would have replaced it. Without a key, it is a `flush` of
    /// the node that receives it, whichever slots that node owns.
    invalidate = 12,
  };

  kind what = kind::get;
  std::string_view payload{};
  /// For calls, the expiry of a new value that gets none of its own.
  uint64_t expires_at_ms = 0;
  /// Of a transaction: the key's version, or 0 if it must not exist. Of a
  /// flush: the `keyspace::placements` for which the owners were chosen. Of a
  /// scan: its `cache_cursor`. Of an item call or a confirmation: the sender's
  /// packed `port_report`.
  std::optional<uint64_t> expected{};
  uint64_t max_reply_bytes = 32 << 20;
  /// The request may as well miss, and need not wait for a slot to be ready.
  bool is_read = false;

  bool is_on_key() const {
    return what <= kind::item_call;
  }
};

/// Whether a failure means that the owner of a key could not serve the request,
/// so that a read counts as a miss.
inline bool is_owner_unavailable(errc code) {
  return code == errc::unavailable || code == errc::timed_out
         || code == errc::deadline_expired || code == errc::connection_lost;
}

std::string encode(const cache_request& x);
/// The payload is a view into `bytes`.
std::optional<cache_request> decode_cache_request(std::string_view bytes);
/// The `invalidate` request for an encoded write, which may contain its key.
std::string invalidation_of(std::string_view write, size_t key_bytes);
void append_call(const argument_list& call, std::string& payload);
/// The value is a view into `bytes`.
std::optional<item> decode_item(std::string_view bytes);

struct cache_result {
  enum class status : uint8_t { ok, malformed, too_large };

  status what = status::ok;
  std::string bytes{};
};

/// Runs a request that `is_on_key`.
cache_result execute(const cache_request& x, item_access& key,
                     const procedure_table& procedures, uint64_t random);

} // namespace covey::core
