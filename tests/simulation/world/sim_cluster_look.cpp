// What can be seen of a simulated cluster from outside.

#include "covey/core/base/hash.hpp"
#include "covey/core/leaderless/records/record.hpp"
#include "covey/core/leaderless/repair/hint.hpp"
#include "covey/core/leaderless/repair/purge.hpp"
#include "covey/storage/layout.hpp"
#include "covey/tests/simulation/world/sim_cluster.hpp"

#include <algorithm>

namespace covey::simulation {

bool sim_cluster::is_watched(const storage::record_position& at) const {
  const auto& all = options_.shape.view->keyspaces();
  return std::any_of(all.begin(), all.end(), [&](const auto& ks) {
    return ks.group == at.group && ks.id == at.keyspace
           && ks.name.rfind(scratch_prefix, 0) != 0;
  });
}

uint64_t sim_cluster::wall_us(host n) const {
  return virtual_epoch_us + net_.now_us()
         + static_cast<uint64_t>(nodes_[n].first_skew_us);
}

uint64_t sim_cluster::machine_us(host n) const {
  return virtual_epoch_us + net_.now_us()
         + static_cast<uint64_t>(nodes_[n].skew_us - nodes_[n].behind_us)
         + nodes_[n].ahead_us;
}

uint64_t sim_cluster::token_key() const {
  return core::hash64("context of " + options_.shape.epoch->cluster);
}

/// What would be left after a power failure counts, at nodes that are down too.
void sim_cluster::check_purge(host n, storage::table_id table,
                              std::string_view key, const core::record& gone) {
  storage::record_position at;
  storage::parse_record_key(key, at);
  auto compare = [&](const std::string& where, std::string_view row) {
    if (auto r = core::decode_record(row))
      guard_.purged(net_.now_us(), at.key, gone, where, *r);
  };
  auto view = newest_view();
  for (host m = 0; m < size(); ++m) {
    // Nobody takes anything from it any more.
    if (fate_of(m) != fate::stays
        || view->at(m).state == core::member_state::removed)
      continue;
    // An old copy may have been put back after the watermark was proven. The
    // other nodes refuse its purged values, which the final reads check.
    if (is_in_doubt(m))
      continue;
    auto name = "node " + std::to_string(m);
    auto& tables = nodes_[m].disk->durable;
    auto row = tables[table].find(std::string{key});
    if (m != n && row != tables[table].end())
      compare(name, row->second);
    const std::string hints = "hint/";
    const auto& rows = tables[storage::system_table];
    for (auto i = rows.lower_bound(hints);
         i != rows.end() && i->first.compare(0, hints.size(), hints) == 0; ++i)
      if (i->first.size() > key.size()
          && std::string_view{i->first}.substr(i->first.size() - key.size())
               == key)
        if (auto h = core::decode_hint(i->second))
          compare("a hint of " + name, h->record);
  }
}

bool sim_cluster::has_record(const std::string& keyspace,
                             const std::string& key) {
  auto view = newest_view();
  const auto& ks = *view->find_keyspace(keyspace);
  auto row = storage::record_key(ks.group, core::slot_of(key, ks.hash_tags),
                                 ks.id, key);
  for (host n = 0; n < size(); ++n)
    if (is_up(n) && records(n).count(row) > 0)
      return true;
  return false;
}

bool sim_cluster::holds(host n, const storage::record_position& at) const {
  auto view = view_of(n);
  const auto* ks = view->find_keyspace(at.keyspace);
  return ks == nullptr
         || ks->at(at.slot).is_home(static_cast<core::member_index>(n));
}

view_ptr sim_cluster::view_of(host n) const {
  return nodes_[n].context->newest_view();
}

view_ptr sim_cluster::newest_view() const {
  auto result = options_.shape.view;
  for (host n = 0; n < size(); ++n)
    if (is_up(n) && result->id() < view_of(n)->id())
      result = view_of(n);
  return result;
}

view_ptr sim_cluster::newest_ever() const {
  auto result = newest_view();
  for (const auto& entry : views_)
    if (result->id() < entry.second->id())
      result = entry.second;
  return result;
}

bool sim_cluster::was_left_behind(host n, const std::string& keyspace,
                                  const std::string& key) const {
  auto now = newest_ever();
  if (!is_up(n) || view_of(n)->id() == now->id())
    return false;
  auto homes = [&](const core::cluster_view& view) {
    const auto* ks = view.find_keyspace(keyspace);
    return ks != nullptr ? ks->at(core::slot_of(key, ks->hash_tags))
                         : core::preference_list{};
  };
  return !core::same_homes(homes(*view_of(n)), homes(*now));
}

bool sim_cluster::was_removed(host n) const {
  auto view = newest_view();
  auto m = view->member_of(member(n).id);
  return !m || view->epoch().members[*m].state == core::member_state::removed;
}

bool sim_cluster::agrees() const {
  auto newest = newest_view();
  for (host n = 0; n < size(); ++n)
    if (is_up(n) && fate_of(n) == fate::stays
        && (view_of(n)->id() != newest->id()
            || nodes_[n].context->cluster.moves.left_over_since_ms != 0))
      return false;
  return newest->change() == nullptr;
}

bool sim_cluster::has_copied(host n) const {
  const auto* change = view_of(n)->change();
  return change != nullptr
         && nodes_[n].context->cluster.moves.copied == change->since.number;
}

uint64_t sim_cluster::replanned() const {
  auto result = replanned_;
  for (const auto& node : nodes_)
    if (node.context)
      result += node.context->worker.total(&node_counters::replanned);
  return result;
}

std::optional<host> sim_cluster::pick_serving() {
  auto first = net_.random()() % size();
  for (host i = 0; i < size(); ++i) {
    auto n = static_cast<host>((first + i) % size());
    if (is_up(n) && serves(n))
      return n;
  }
  return std::nullopt;
}

bool sim_cluster::connected() const {
  for (host n = 0; n < size(); ++n) {
    const auto& node = nodes_[n];
    if (node.future == fate::ended && !is_up(n))
      continue;
    if (node.future != fate::stays || !is_up(n) || node.stopping || node.done)
      return false;
    for (host peer = 0; peer < size(); ++peer)
      if (peer != n && fate_of(peer) == fate::stays
          && !node.context->cluster.peers[peer].up)
        return false;
  }
  return true;
}

host sim_cluster::at_port(uint16_t port) const {
  host n = 0;
  while (n < size() && !(is_up(n) && nodes_[n].who.port == port))
    ++n;
  return n;
}

bool sim_cluster::missed(host n) const {
  for (host other = 0; other < nodes_.size(); ++other)
    if (other != n && is_up(other)
        && nodes_[other].context->cluster.peers[n].up)
      return false;
  return true;
}

bool sim_cluster::no_hints() const {
  for (const auto& node : nodes_)
    if (node.context)
      for (const auto& x : node.context->disk.hints)
        if (x.rows > 0)
          return false;
  return true;
}

bool sim_cluster::has_hints(host n, host target) const {
  return is_up(n) && nodes_[n].context->disk.hints[target].rows > 0;
}

bool sim_cluster::all_have_watermarks() const {
  return std::all_of(nodes_.begin(), nodes_.end(), [](const sim_node& x) {
    return !x.context || x.context->statistics.watermarks[0].slots > 0;
  });
}

std::string sim_cluster::hints() const {
  std::string result;
  for (host n = 0; n < nodes_.size(); ++n)
    for (host to = 0; nodes_[n].context && to < nodes_.size(); ++to)
      if (auto rows = nodes_[n].context->disk.hints[to].rows.load(); rows > 0)
        result += " " + std::to_string(n) + " keeps " + std::to_string(rows)
                  + " for " + std::to_string(to);
  return result;
}

bool sim_cluster::is_home(host n, const std::string& key) const {
  auto view = newest_view();
  const auto& ks = *view->find_keyspace(siblings_keyspace);
  return ks.at(core::slot_of(key, ks.hash_tags))
    .is_home(static_cast<core::member_index>(n));
}

uint32_t sim_cluster::homes_of(const std::string& row) const {
  storage::record_position at;
  const auto* ks = storage::parse_record_key(row, at)
                     ? newest_view()->find_keyspace(at.keyspace)
                     : nullptr;
  return ks != nullptr ? ks->at(at.slot).homes : 0;
}

std::map<std::string, std::string> sim_cluster::records(host n) {
  std::map<std::string, std::string> result;
  if (!is_up(n))
    return result;
  auto session = nodes_[n].engine->open_session();
  for (uint32_t table = 0; table < options_.shards; ++table)
    session->scan(table, {}, {}, [&](std::string_view key, auto value) {
      storage::record_position at;
      if (storage::parse_record_key(key, at) && is_watched(at))
        result.emplace(key, value);
      return true;
    });
  return result;
}

std::vector<std::string> sim_cluster::divergence() {
  std::map<std::string, std::map<uint64_t, uint32_t>> versions;
  for (host n = 0; n < size(); ++n)
    for (const auto& [row, bytes] : records(n))
      if (auto r = core::decode_record(bytes);
          r && !(options_.purges && core::gone_at(*r)))
        ++versions[row][core::version_hash(*r)];
  std::vector<std::string> result;
  for (const auto& [row, found] : versions) {
    storage::record_position at;
    if ((found.size() != 1 || found.begin()->second != homes_of(row))
        && storage::parse_record_key(row, at))
      result.emplace_back(at.key);
  }
  return result;
}

} // namespace covey::simulation
