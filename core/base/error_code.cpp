#include "covey/core/base/error_code.hpp"

#include <iterator>
#include <string_view>

namespace covey {

request_failure request_failure::from_payload(errc cause, bool is_unknown,
                                              const std::string& bytes) {
  if (cause == errc::procedure_refused)
    return {cause, is_unknown, "a procedure has refused the call", bytes};
  return {cause, is_unknown, bytes};
}

std::string to_string(errc x) {
  // By number; 7 to 9 are unused.
  static constexpr std::string_view names[] = {"none",
                                               "overloaded",
                                               "unavailable",
                                               "timed_out",
                                               "quorum_not_met",
                                               "connection_lost",
                                               "shutting_down",
                                               "",
                                               "",
                                               "",
                                               "empty_key",
                                               "key_too_large",
                                               "value_too_large",
                                               "unknown_keyspace",
                                               "unknown_level",
                                               "deadline_expired",
                                               "bad_context",
                                               "too_many_siblings",
                                               "clock_skew",
                                               "bad_message",
                                               "disk_full",
                                               "storage_failed",
                                               "stale_epoch",
                                               "not_owner",
                                               "wrong_cluster",
                                               "disk_lost",
                                               "change_refused",
                                               "behind",
                                               "outdated",
                                               "changed",
                                               "leased",
                                               "ballot_too_low",
                                               "read_only",
                                               "permission_denied",
                                               "cursor_lost",
                                               "over_quota",
                                               "throttled",
                                               "locked",
                                               "procedure_refused"};
  static_assert(std::size(names)
                == static_cast<size_t>(errc::procedure_refused) + 1);
  auto i = static_cast<size_t>(x);
  return i < std::size(names) && !names[i].empty()
           ? std::string{names[i]}
           : "error_" + std::to_string(i);
}

bool is_retryable(errc x) {
  switch (x) {
    case errc::overloaded:
    case errc::unavailable:
    case errc::timed_out:
    case errc::quorum_not_met:
    case errc::connection_lost:
    case errc::shutting_down:
    case errc::disk_full:
    case errc::storage_failed:
    case errc::stale_epoch:
    case errc::not_owner:
    case errc::disk_lost:
    case errc::behind:
    case errc::throttled:
    case errc::locked:
      return true;
    default:
      return false;
  }
}

} // namespace covey
