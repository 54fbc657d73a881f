// Commands that do the same to each of their keys, such as MGET, MSET and DEL.

#pragma once

#include "covey/core/redis/command_spec.hpp"

namespace covey::core {

inline bool runs_key_by_key(const command_spec& spec) {
  return spec.has(command_flag::per_key | command_flag::array_reply)
         || spec.sets_pairs();
}

/// The same command for each key. If keys and values do not pair up, it returns
/// one command that fails with the same error.
std::vector<std::vector<std::string>>
lines_by_key(const command_spec& spec, std::vector<std::string> line);

/// The command's reply from those of `lines_by_key`, which it moves from.
reply join_replies(const command_spec& spec, reply* first, size_t count);

} // namespace covey::core
