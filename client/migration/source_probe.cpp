#include "covey/client/migration/source_probe.hpp"

#include "covey/core/base/text.hpp"

#include <algorithm>

namespace covey::client {

core::reply source_probe::ask(const redis_command& x) {
  // The source may have closed an idle connection.
  if (connection_.is_open())
    if (auto answer = connection_.call(x); connection_.is_open())
      return answer;
  selected_ = 0;
  return connection_.open(source_) ? connection_.call(x)
                                   : core::reply::error(connection_.error());
}

std::optional<core::migration::source_status> source_probe::status() {
  auto info = ask({"INFO"});
  if (!info.is_error())
    return core::migration::parse_source_status(info.text);
  error_ = info.text;
  return std::nullopt;
}

void source_probe::move_to(const core::migration::cluster_node& node) {
  connection_.close("the shard has another primary");
  source_.address.port = node.port;
  if (source_.foreign_tls && !node.hostname.empty())
    source_.address.host = node.hostname;
  else if (!node.ip.empty())
    source_.address.host = node.ip;
}

core::migration::cluster_nodes source_probe::nodes() {
  auto answer = ask({"CLUSTER", "NODES"});
  error_ = answer.is_error() ? answer.text : "CLUSTER NODES is malformed";
  return core::migration::parse_cluster_nodes(
    answer.is_error() ? std::string_view{} : answer.text);
}

std::optional<std::string> source_probe::setting(const std::string& name) {
  auto answer = ask({"CONFIG", "GET", name});
  if (answer.items.size() != 2)
    return std::nullopt;
  return answer.items[1].text;
}

std::vector<core::reply>
source_probe::read(uint64_t database,
                   const std::vector<redis_command>& commands) {
  if (database != selected_) {
    auto answer = connection_.call({"SELECT", std::to_string(database)});
    if (answer.is_error())
      connection_.close(answer.text);
    selected_ = database;
  }
  return connection_.pipeline(commands);
}

uint64_t source_probe::required_replicas() {
  // All versions know the setting by its old name.
  auto number = core::to_integer(setting("min-slaves-to-write").value_or(""));
  return static_cast<uint64_t>(std::max<int64_t>(number.value_or(1), 1));
}

} // namespace covey::client
