// Fetches the scripts and functions that a connection's next command names.

#pragma once

#include "covey/actors/ports/rate_pause.hpp"
#include "covey/actors/redis/services/function_cache.hpp"
#include "covey/actors/redis/services/known_scripts.hpp"
#include "covey/actors/redis/session/connection_state.hpp"

#include <set>

namespace covey::redis {

/// A script that this node lacks may be on another node, and the functions are
/// stored in the keyspace. The command waits meanwhile, and so keeps its place.
class script_lookup {
public:
  /// `owner` has this object as a member.
  script_lookup(redis_host& host, known_scripts& known,
                function_cache& functions, port_session& owner)
    : host_(host), known_(known), functions_(functions), owner_(owner),
      pause_(owner) {}

  /// Call it just before `request` starts. If it returns false, the session is
  /// resumed later, and calls it again.
  bool is_ready(const connection_state& connection,
                const redis_request& request) {
    return !request.spec->has(flag::by_hash | flag::runs_queue
                              | flag::about_scripts)
           || look_up(connection, request);
  }
  /// New input has arrived, which may follow a SCRIPT LOAD on another node.
  void forget_misses() {
    if (!asked_.empty())
      asked_.clear();
  }

private:
  struct wanted_items {
    std::vector<std::string> scripts;
    std::set<uint32_t> catalogs;
  };

  /// A read of catalogs serves all commands that had arrived when it began,
  /// even if it takes longer than a lease.
  struct last_read {
    std::set<uint32_t> catalogs;
    uint64_t received_bytes = 0;
    uint64_t generation = 0;
  };

  bool is_current(uint32_t catalog);
  bool look_up(const connection_state& connection,
               const redis_request& request);
  void add_wanted(const redis_client& client, const redis_request& request,
                  wanted_items& out);

  redis_host& host_;
  known_scripts& known_;
  function_cache& functions_;
  port_session& owner_;
  rate_pause pause_;
  last_read read_;
  /// The lookups for the waiting command have been made.
  bool has_looked_ = false;
  /// A pipeline asks for each missing script only once.
  std::set<std::string> asked_;
};

} // namespace covey::redis
