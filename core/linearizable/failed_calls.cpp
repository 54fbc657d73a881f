#include "covey/core/linearizable/failed_calls.hpp"

namespace covey::core {

namespace {

struct released_sentence {
  errc code;
  std::string_view prefix;
  /// How the text begins. A script may use the prefix for errors of its own.
  std::string_view opening;
};

/// DO NOT CHANGE: stored results have these, and a leader of release 0.6.0
/// sends them while its disk is new. The other failures begin with ERR, and are
/// all bad requests.
constexpr released_sentence released_sentences[] = {
  {errc::disk_full, "MISCONF ",
   "the disk is full on too many of the partition"},
  {errc::over_quota,
   "OOM command not allowed: ", "the keyspace has reached its size quota"},
  {errc::read_only, "READONLY ", "the keyspace is read-only"},
  {errc::storage_failed, "ERR ", "the partition's leader cannot read its data"},
  {errc::key_too_large, "ERR the key is too large: ", ""},
  {errc::timed_out, "UNKNOWN ",
   "the operation was applied, but its reply was lost"}};

} // namespace

std::optional<request_failure> failure_of_call(const reply& x) {
  if (x.number != 0)
    return x.as_failure();
  for (const auto& [code, prefix, opening] : released_sentences)
    if (x.text.rfind(prefix, 0) == 0
        && x.text.compare(prefix.size(), opening.size(), opening) == 0)
      return {{code, code == errc::timed_out, x.text.substr(prefix.size())}};
  return std::nullopt;
}

} // namespace covey::core
