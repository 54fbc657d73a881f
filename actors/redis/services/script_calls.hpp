// Turns calls of scripts and functions into calls that can run at the data.

#pragma once

#include "covey/actors/ports/keyspace_client.hpp"
#include "covey/actors/redis/services/function_cache.hpp"
#include "covey/actors/redis/services/known_scripts.hpp"

namespace covey::redis {

class script_calls {
public:
  script_calls(redis_host& host, known_scripts& known,
               function_cache& functions)
    : host_(host), known_(known), functions_(functions) {}

  /// Gives a script the form in which it travels to a leader, and restricts it
  /// to the client's rights. It may leave the script's source in `sources`.
  /// Returns an error, or nil.
  core::reply prepare_for_leader(const redis_client& client,
                                 const core::command_spec& spec,
                                 std::vector<std::string>& arguments,
                                 std::vector<call_source>& sources);
  /// Caches the script in `arguments`, or replaces its SHA-1 with the cached
  /// source, and attaches the client's rights. Notes the SHA-1 in the current
  /// trace. Returns false if the SHA-1 is unknown. With `named`, a long script
  /// goes there, and `arguments` gets its SHA-1.
  bool resolve_script(const core::command_spec& spec,
                      std::vector<std::string>& arguments,
                      const redis_client& client, call_source* named = nullptr);
  /// The size of the script with this SHA-1, or 0 if it is unknown.
  size_t source_bytes(std::string_view sha);

private:
  /// Turns `arguments` into a call of the function's library. Returns an error,
  /// or nil.
  core::reply resolve_function(const core::command_spec& spec,
                               std::vector<std::string>& arguments,
                               const redis_client& client, call_source& named);

  redis_host& host_;
  known_scripts& known_;
  function_cache& functions_;
};

/// Replaces the name that `script_calls` has left in `argument`
/// with a copy of its source.
void copy_source(const call_source& source, std::string& argument);

/// Gives each call that names one of `sources` a copy instead.
void copy_sources(const std::vector<call_source>& sources, atomic_calls& x);
/// The size of those copies in the request, or in its parts if `x` may be
/// divided among partitions.
size_t copied_bytes(const std::vector<call_source>& sources,
                    const atomic_calls& x);

} // namespace covey::redis
