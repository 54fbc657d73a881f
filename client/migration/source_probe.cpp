#include "covey/client/migration/source_probe.hpp"

#include "covey/core/base/text.hpp"

#include <algorithm>

namespace covey::client {

core::reply source_probe::ask(const redis_command& x) {
  // The source may have closed an idle connection.
  if (connection_.is_open())
    if (auto answer = connection_.call(x); connection_.is_open())
      return answer;
  return connection_.open(source_) ? connection_.call(x)
                                   : core::reply::error(connection_.error());
}

std::optional<core::migration::source_status> source_probe::status() {
  auto info = ask({"INFO"});
  auto result = core::migration::parse_source_status(info.text);
  if (result.offset || result.is_sentinel)
    return result;
  error_ = info.is_error() ? info.text : "INFO has no replication offset";
  return std::nullopt;
}

bool source_probe::is_partial_shard() {
  auto nodes = ask({"CLUSTER", "NODES"});
  return nodes.is_error() || core::migration::is_partial_shard(nodes.text);
}

uint64_t source_probe::required_replicas() {
  // All versions know the setting by its old name.
  auto setting = ask({"CONFIG", "GET", "min-slaves-to-write"});
  setting.items.resize(2);
  return static_cast<uint64_t>(
    std::max<int64_t>(core::to_integer(setting.items[1].text).value_or(1), 1));
}

} // namespace covey::client
