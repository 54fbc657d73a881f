// How each port reports each error code, and the outcome in the metrics.

#pragma once

#include "covey/actors/node/request_latencies.hpp"

#include <string>
#include <vector>

namespace covey::test {

/// For a write that has failed with the text "why", and was not applied.
struct failure_row {
  errc code;
  request_outcome outcome;
  std::string redis;
  std::string dynamodb;
  std::string memcached = "SERVER_ERROR why";
  errc native = code;
};

inline std::vector<failure_row> failure_table() {
  constexpr auto invalid = request_outcome::invalid;
  constexpr auto refused = request_outcome::refused;
  constexpr auto timed_out = request_outcome::timed_out;
  constexpr auto failed = request_outcome::failed;
  const std::string internal = "InternalServerError";
  const std::string rejected = "RequestRejectedException";
  const std::string throttling = "ThrottlingException";
  return {
    {errc::overloaded, refused, "TRYAGAIN why", throttling},
    {errc::unavailable, failed, "CLUSTERDOWN why", internal},
    {errc::timed_out, timed_out, "TRYAGAIN why", internal},
    {errc::quorum_not_met, failed, "NOREPLICAS why", internal},
    {errc::connection_lost, failed, "TRYAGAIN why", internal},
    {errc::shutting_down, refused, "CLUSTERDOWN why", internal},
    {errc::empty_key, invalid,
     "ERR an empty key cannot be written: use a key of at least one byte",
     rejected},
    {errc::key_too_large, invalid, "ERR the key is too large: why", rejected},
    {errc::value_too_large, invalid, "ERR why", rejected,
     "SERVER_ERROR object too large for cache"},
    {errc::unknown_keyspace, invalid, "ERR why", rejected,
     "SERVER_ERROR memcached.keyspace is default: why"},
    {errc::unknown_level, invalid, "ERR why", internal},
    {errc::deadline_expired, timed_out, "TRYAGAIN why", internal},
    {errc::bad_context, invalid, "ERR why", internal},
    {errc::too_many_siblings, invalid, "ERR why", internal},
    {errc::clock_skew, failed, "ERR why", internal},
    {errc::bad_message, invalid, "ERR why", rejected},
    {errc::disk_full, failed, "MISCONF why", rejected},
    {errc::storage_failed, failed, "ERR why", internal},
    {errc::stale_epoch, failed, "TRYAGAIN why", internal},
    {errc::not_owner, failed, "TRYAGAIN why", internal},
    {errc::wrong_cluster, failed, "ERR why", internal},
    {errc::disk_lost, failed, "CLUSTERDOWN why", internal},
    {errc::change_refused, invalid, "ERR why", internal},
    {errc::behind, failed, "TRYAGAIN why", internal},
    {errc::outdated, failed, "ERR why", internal},
    {errc::changed, failed, "ERR why", internal},
    {errc::leased, failed, "ERR why", internal},
    {errc::ballot_too_low, failed, "ERR why", internal},
    {errc::read_only, invalid, "READONLY why", rejected},
    {errc::permission_denied, invalid, "ERR why", internal},
    {errc::cursor_lost, invalid, "ERR why", internal},
    {errc::over_quota, refused, "OOM command not allowed: why",
     "ItemCollectionSizeLimitExceededException",
     "SERVER_ERROR out of memory storing object"},
    {errc::throttled, refused, "TRYAGAIN why", throttling},
    {errc::locked, failed, "CLUSTERDOWN why", internal, "SERVER_ERROR why",
     errc::unavailable},
    {errc::procedure_refused, failed, "ERR a procedure has refused the call",
     internal, "SERVER_ERROR a procedure has refused the call",
     errc::bad_message}};
}

} // namespace covey::test
