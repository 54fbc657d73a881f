// Runs arbitrary bytes as the input of a Memcached connection.

#pragma once

#include "covey/core/base/check.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/core/cache/cached_item.hpp"
#include "covey/core/memcached/item_procedure.hpp"
#include "covey/core/memcached/reply_writer.hpp"

#include <string>

namespace covey::core::test {

/// Returns the replies if the input arrives in pieces of `piece` bytes. Items
/// are reached as on another node if `is_remote`.
inline std::string memcached_replies(std::string_view bytes, size_t piece,
                                     bool is_remote) {
  using namespace memcached;
  item_log log{8 << 10, 1};
  parser_state state;
  std::string held;
  std::string replies;
  for (size_t i = 0; i < bytes.size(); i += piece) {
    held += bytes.substr(i, piece);
    std::string_view rest = held;
    for (command x; parse(rest, state, {100, 4096, false}, x);) {
      auto key = x.item_key();
      cached_item target{log, {key, hash64(key)}, {}, {5'000, 5'000, 0, 200}};
      std::string buffer;
      reply remote;
      auto result = x.what == action::refuse ? x.error : outcome{};
      if (x.what == action::item && is_remote) {
        remote = item_procedure().on_item(target, call_of(key, x.op));
        result = outcome_of(remote).value_or(outcome{status::failed});
      } else if (x.what == action::item) {
        COVEY_CHECK(!key.empty() && key.size() <= max_key_bytes);
        result = execute(x.op, target, buffer);
      }
      write_reply(x, result, replies);
      if (x.closes)
        return replies;
    }
    held = std::string{rest};
    COVEY_CHECK(held.size() <= 4096 + 2048);
  }
  return replies;
}

/// The replies must not depend on how the input arrives, or where it runs.
inline bool has_stable_replies(std::string_view bytes, size_t piece) {
  return memcached_replies(bytes, bytes.size() + 1, false)
         == memcached_replies(bytes, piece, true);
}

} // namespace covey::core::test
