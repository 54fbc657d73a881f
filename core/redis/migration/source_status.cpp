#include "covey/core/redis/migration/source_status.hpp"

#include "covey/core/base/text.hpp"

#include <algorithm>

namespace covey::core::migration {

namespace {

std::optional<uint64_t> info_number(std::string_view text) {
  auto number = to_integer(text).value_or(-1);
  if (number < 0)
    return std::nullopt;
  return static_cast<uint64_t>(number);
}

bool is_version_from(std::string_view version, uint64_t major, uint64_t minor) {
  auto parts = pieces_between(version, ".");
  parts.resize(2);
  return std::pair{info_number(parts[0]).value_or(0),
                   info_number(parts[1]).value_or(0)}
         >= std::pair{major, minor};
}

} // namespace

std::vector<std::string_view> pieces_between(std::string_view text,
                                             std::string_view separators) {
  std::vector<std::string_view> result;
  while (!text.empty()) {
    auto end = std::min(text.find_first_of(separators), text.size());
    if (end > 0)
      result.push_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return result;
}

source_status parse_source_status(std::string_view info) {
  source_status result;
  std::string_view redis_version;
  std::string_view valkey_version;
  for (auto line : pieces_between(info, "\r\n")) {
    auto name = line.substr(0, line.find(':'));
    auto value = line.substr(std::min(name.size() + 1, line.size()));
    if (name == "master_repl_offset")
      result.offset = info_number(value);
    else if (name == "master_replid")
      result.replication_id = value;
    else if (name == "master_replid2")
      result.previous_id = value;
    else if (name == "second_repl_offset")
      result.first_own_offset = info_number(value).value_or(0);
    else if (name == "redis_version")
      redis_version = value;
    else if (name == "valkey_version")
      valkey_version = value;
    else if (name == "run_id" && !value.empty())
      result.run_id = value;
    else if (name.rfind("db", 0) == 0 && value.rfind("keys=", 0) == 0)
      result.databases.insert(info_number(name.substr(2)).value_or(0));
    else if (name == "redis_mode" || name == "server_mode")
      result.is_sentinel = value == "sentinel";
    else if (name == "cluster_enabled")
      result.is_in_cluster = value == "1";
    else if (name == "role")
      result.is_replica = value != "master";
    else if (name == "master_link_status")
      result.has_lost_primary = value != "up";
    else if (name == "slave_read_only")
      result.is_writable_replica = value == "0";
    else if (name == "used_memory")
      result.used_bytes = info_number(value).value_or(0);
    else if (name == "maxmemory")
      result.max_bytes = info_number(value).value_or(0);
    else if (name == "repl_backlog_size")
      result.backlog_bytes = info_number(value).value_or(0);
    else if (name == "repl_backlog_active")
      result.has_backlog = value == "1";
    else if (name == "shutdown_in_milliseconds")
      result.is_shutting_down = true;
    else if (name == "min_slaves_good_slaves")
      result.good_replicas = info_number(value);
    else if (value.find(",port=0,state=online") != std::string_view::npos)
      ++result.imports;
  }
  result.has_exact_expiry = is_version_from(redis_version, 7, 0);
  result.has_field_expiry = is_version_from(redis_version, 7, 4)
                            || is_version_from(valkey_version, 9, 0);
  if (result.is_replica)
    result.good_replicas.reset();
  return result;
}

bool would_complete_write_quorum(const source_status& x, uint64_t required) {
  if (!x.good_replicas)
    return false;
  auto real = *x.good_replicas - std::min(*x.good_replicas, x.imports);
  return real < required && required <= real + std::max<uint64_t>(x.imports, 1);
}

bool would_displace_keys(const source_status& x) {
  // A replica ignores its maxmemory.
  if (x.max_bytes == 0 || x.has_backlog || x.is_replica)
    return false;
  auto free_bytes = x.max_bytes - std::min(x.max_bytes, x.used_bytes);
  return x.backlog_bytes > free_bytes + x.max_bytes / 20;
}

bool is_refusal(std::string_view error) {
  auto code = error.substr(0, error.find(' '));
  return code == "ERR" || code == "NOPERM";
}

} // namespace covey::core::migration
