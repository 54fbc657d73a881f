#include "covey/actors/redis/base/redis_errors.hpp"

namespace covey::redis {

namespace {

std::string describe_failure(const request_failure& x) {
  auto text = x.text.empty() ? to_string(x.code) : x.text;
  // NOREPLICAS already means that the write may have happened.
  if (x.maybe_written && x.code != errc::quorum_not_met)
    return "UNKNOWN " + text;
  switch (x.code) {
    case errc::empty_key:
      return "ERR an empty key cannot be written: use a key of at least one "
             "byte";
    case errc::key_too_large:
      return "ERR the key is too large: " + text;
    // What clients of a Redis Cluster ask again for.
    case errc::overloaded:
    case errc::throttled:
    case errc::behind:
    case errc::timed_out:
    case errc::deadline_expired:
    case errc::connection_lost:
    case errc::stale_epoch:
    case errc::not_owner:
      return "TRYAGAIN " + text;
    case errc::unavailable:
    case errc::locked:
    case errc::shutting_down:
    case errc::disk_lost:
      return "CLUSTERDOWN " + text;
    case errc::quorum_not_met:
      return "NOREPLICAS " + text;
    case errc::read_only:
      return "READONLY " + text;
    case errc::over_quota:
      return "OOM command not allowed: " + text;
    case errc::disk_full:
      return "MISCONF " + text;
    default:
      return "ERR " + text;
  }
}

} // namespace

core::reply error_of(const request_failure& x) {
  auto result = core::reply::failure(x);
  result.text = describe_failure(x);
  return result;
}

core::reply partly_applied(const core::reply& error) {
  return core::reply::failure({error.code(), true,
                               "UNKNOWN the command may be partly applied; "
                               "read its keys before you retry ("
                                 + error.text + ")"});
}

bool may_have_applied(const core::reply& error) {
  return error.as_failure().maybe_written
         || error.code() == errc::quorum_not_met;
}

core::reply needs_linearizable(const core::command_spec& spec) {
  return core::reply::error(
    "ERR the command '" + std::string{spec.name}
    + "' needs a keyspace with the policy 'linearizable': "
      "start a new node with --preset=redis, or give database N a new, empty "
      "keyspace with 'covey keyspace add NAME --serves redis:N'");
}

} // namespace covey::redis
