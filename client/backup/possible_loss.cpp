#include "covey/client/backup/possible_loss.hpp"

#include "covey/client/backup/backup_time.hpp"
#include "covey/client/common/keyspace_status.hpp"
#include "covey/client/common/table.hpp"

#include <algorithm>
#include <map>
#include <optional>

namespace covey::client {

namespace {

/// The backups have all writes up to this time; 0 if none is recorded.
uint64_t saved_up_to_ms(const wire::StatusReply& status,
                        const wire::KeyspaceStatus& keyspace) {
  const auto& last = status.backup();
  auto result
    = last.began_ms() != 0 ? last.began_ms() : last.completed_us() / 1000;
  for (const auto& x : last.points().keyspaces())
    if (x.name() == keyspace.name())
      return keyspace.standby() != 0 ? x.newest_ms()
                                     : std::max(result, x.newest_ms());
  return result;
}

uint64_t seconds_since_saved(const wire::StatusReply& status,
                             uint64_t time_ms) {
  auto now_ms = status.clock_us() / 1000;
  return (now_ms - std::min(now_ms, time_ms) + 999) / 1000;
}

} // namespace

std::string possible_loss_text(const wire::StatusReply& status) {
  // The keyspaces' names, by the seconds since their last backup, if any.
  std::map<std::optional<uint64_t>, std::string> groups;
  for (const auto& x : status.keyspaces()) {
    if (is_cache(x))
      continue;
    std::optional<uint64_t> seconds;
    if (auto time_ms = saved_up_to_ms(status, x); time_ms != 0)
      seconds = seconds_since_saved(status, time_ms);
    auto& names = groups[seconds];
    names += (names.empty() ? "" : ", ") + x.name();
  }
  if (groups.size() == 1 && !groups.begin()->first)
    return "\nbackup: none is recorded, so each keyspace could lose all its "
           "data\n";
  std::string result = groups.empty() ? "" : "\n";
  for (const auto& [seconds, names] : groups)
    result += "backup: " + names + " could lose "
              + (seconds ? "the writes of the last " + show_seconds(*seconds)
                         : "all its data")
              + '\n';
  return result;
}

nlohmann::ordered_json possible_loss_json(const wire::StatusReply& status) {
  auto result = nlohmann::ordered_json::array();
  for (const auto& x : status.keyspaces()) {
    if (is_cache(x))
      continue;
    nlohmann::ordered_json row{{"keyspace", x.name()},
                               {"saved_up_to", nullptr},
                               {"could_lose_s", nullptr}};
    if (auto time_ms = saved_up_to_ms(status, x); time_ms != 0) {
      row["saved_up_to"] = time_text(time_ms);
      row["could_lose_s"] = seconds_since_saved(status, time_ms);
    }
    result.push_back(std::move(row));
  }
  return result;
}

} // namespace covey::client
