#include "covey/core/redis/migration/cluster_layout.hpp"

#include "covey/core/base/text.hpp"
#include "covey/core/redis/migration/source_status.hpp"

#include <algorithm>

namespace covey::core::migration {

namespace {

/// The form is IP:PORT[@BUS-PORT[,HOSTNAME[,NAME=VALUE]...]].
void read_node_address(std::string_view text, cluster_node& out) {
  auto address = text.substr(0, text.find('@'));
  auto colon = address.rfind(':');
  out.ip = address.substr(0, colon);
  out.port
    = static_cast<uint16_t>(to_integer(address.substr(colon + 1)).value_or(0));
  if (auto parts = pieces_between(text, ",");
      parts.size() > 1 && parts[1].find('=') == std::string_view::npos)
    out.hostname = parts[1];
}

const cluster_node* reporting_node(const cluster_nodes& nodes) {
  for (const auto& x : nodes)
    if (x.is_self)
      return &x;
  return nullptr;
}

} // namespace

shard_slots::shard_slots(std::string_view ranges) {
  if (ranges == whole_source)
    slots_.set();
  for (auto range : pieces_between(ranges, ",")) {
    auto dash = range.find('-');
    auto first = to_integer(range.substr(0, dash)).value_or(slot_count);
    auto last = to_integer(range.substr(dash + 1)).value_or(-1);
    for (auto slot = first; slot <= last && slot < slot_count; ++slot)
      slots_.set(static_cast<size_t>(slot));
  }
}

bool shard_slots::is_foreign_write(const command& x) const {
  auto name = lower(x.front());
  // A cancelled migration deletes the keys that it has brought.
  return x.size() > 1
         && (name == "restore-asking" || name == "restore" || name == "del"
             || name == "unlink")
         && !has_key(x[1]);
}

cluster_nodes parse_cluster_nodes(std::string_view text) {
  // A line has the node's ID, address, flags, primary, four more fields, and
  // its slots. A slot that moves is in brackets.
  constexpr size_t first_slot = 8;
  cluster_nodes result;
  for (auto line : pieces_between(text, "\r\n")) {
    auto fields = pieces_between(line, " ");
    if (fields.size() < first_slot)
      return {};
    auto& x = result.emplace_back();
    x.id = fields[0];
    read_node_address(fields[1], x);
    for (auto flag : pieces_between(fields[2], ",")) {
      x.is_self = x.is_self || flag == "myself";
      x.is_failing = x.is_failing || flag == "fail" || flag == "fail?";
    }
    x.primary = fields[3] == "-" ? fields[0] : fields[3];
    for (auto i = first_slot; i < fields.size(); ++i)
      if (fields[i].front() == '[')
        x.is_moving_slots = true;
      else
        x.slots.append(x.slots.empty() ? "" : ",").append(fields[i]);
  }
  return result;
}

bool is_partial_shard(const cluster_nodes& nodes) {
  const auto* self = reporting_node(nodes);
  return self == nullptr || self->is_moving_slots
         || std::any_of(nodes.begin(), nodes.end(), [self](const auto& x) {
              return !x.slots.empty() && x.id != self->primary;
            });
}

std::vector<std::string> shard_layout(const cluster_nodes& nodes) {
  std::vector<std::string> result;
  size_t assigned = 0;
  for (const auto& x : nodes)
    if (!x.slots.empty()) {
      result.push_back(x.slots);
      assigned += shard_slots{x.slots}.size();
    }
  if (assigned != slot_count)
    return {};
  std::sort(result.begin(), result.end());
  return result;
}

const cluster_node* primary_of(const cluster_nodes& nodes,
                               const shard_slots& slots) {
  for (const auto& x : nodes)
    if (slots.overlaps(shard_slots{x.slots}))
      return &x;
  return nullptr;
}

shard_role role_in_shard(const cluster_nodes& nodes, const std::string& slots) {
  const auto* self = reporting_node(nodes);
  if (self == nullptr || !shard_slots{slots}.overlaps(shard_slots{self->slots}))
    return shard_role::deposed;
  if (self->slots != slots || self->is_moving_slots)
    return shard_role::resharded;
  auto margin = 0;
  for (const auto& x : nodes)
    if (!x.slots.empty())
      margin += x.is_failing ? -1 : 1;
  return margin > 0 ? shard_role::primary : shard_role::deposed;
}

} // namespace covey::core::migration
