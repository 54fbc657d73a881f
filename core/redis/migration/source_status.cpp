#include "covey/core/redis/migration/source_status.hpp"

#include "covey/core/base/text.hpp"

#include <algorithm>
#include <set>
#include <vector>

namespace covey::core::migration {

namespace {

/// Leaves out empty pieces.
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

std::optional<uint64_t> info_number(std::string_view text) {
  auto number = to_integer(text).value_or(-1);
  if (number < 0)
    return std::nullopt;
  return static_cast<uint64_t>(number);
}

} // namespace

source_status parse_source_status(std::string_view info) {
  source_status result;
  for (auto line : pieces_between(info, "\r\n")) {
    auto name = line.substr(0, line.find(':'));
    auto value = line.substr(std::min(name.size() + 1, line.size()));
    if (name == "master_repl_offset")
      result.offset = info_number(value);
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

bool is_partial_shard(std::string_view nodes) {
  // A line has the node's ID, address, flags, primary, four more fields, and
  // its slots. A slot that moves is in brackets.
  constexpr size_t first_slot = 8;
  std::string_view own_primary;
  std::set<std::string_view> owners;
  for (auto line : pieces_between(nodes, "\r\n")) {
    auto fields = pieces_between(line, " ");
    if (fields.size() < first_slot || fields.back().front() == '[')
      return true;
    if (fields[2].find("myself") != std::string_view::npos)
      own_primary = fields[3] == "-" ? fields[0] : fields[3];
    if (fields.size() > first_slot)
      owners.insert(fields[0]);
  }
  owners.erase(own_primary);
  return own_primary.empty() || !owners.empty();
}

} // namespace covey::core::migration
