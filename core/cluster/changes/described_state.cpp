#include "covey/core/cluster/changes/described_state.hpp"

#include "covey/core/base/hash.hpp"
#include "covey/core/cluster/access/access_change.hpp"
#include "covey/core/cluster/access/retired_secrets.hpp"
#include "covey/core/cluster/ring/cluster_limits.hpp"
#include "covey/core/cluster/ring/keyspace_options.hpp"

namespace covey::core {

namespace {

bool is_described(const keyspace& ks) {
  return !ks.removed && !ks.closes_for_good;
}

/// `from` is null for a new keyspace.
std::string option_changes(const keyspace* from, const keyspace& to) {
  std::string result;
  for (const auto& option : keyspace_options()) {
    auto old = from != nullptr ? option.value_in(*from) : option.initial;
    if (auto now = option.value_in(to); now != old)
      result += (result.empty() ? "" : ", ")
                + (from != nullptr ? value_change(option.key, old, now)
                                   : option.key + ' ' + now);
  }
  return result;
}

} // namespace

uint64_t description_hash(const epoch& x) {
  std::string text;
  byte_writer out{text};
  for (const auto& ks : target_of(x).keyspaces) {
    if (!is_described(ks))
      continue;
    out.bytes(ks.name);
    for (const auto& option : keyspace_options())
      out.bytes(option.value_in(ks));
  }
  write_policy(out, x.access);
  write_retired(out, x.access.retired);
  for (const auto& [name, value] : x.settings) {
    // A starting node may store these at any time, and no plan depends on them.
    if (is_cluster_limit(name) && !is_limit_of_leaders_only(name))
      continue;
    out.bytes(name);
    out.bytes(value);
  }
  return hash64(text);
}

std::string value_change(const std::string& name, const std::string& from,
                         const std::string& to) {
  return name + ' ' + (from.empty() ? "\"\"" : from) + " -> "
         + (to.empty() ? "\"\"" : to);
}

std::vector<std::string> setting_changes(const cluster_settings& from,
                                         const cluster_settings& to) {
  auto value_in = [](const cluster_settings& x, const std::string& name) {
    auto i = x.find(name);
    return i != x.end() ? i->second : "default";
  };
  auto all = from;
  all.insert(to.begin(), to.end());
  std::vector<std::string> result;
  for (const auto& [name, unused] : all)
    if (value_in(from, name) != value_in(to, name))
      result.push_back(
        "setting " + name
        + value_change(" changes", value_in(from, name), value_in(to, name)));
  return result;
}

std::vector<std::string> changed_values(const epoch& from, const epoch& to) {
  auto result = former_rights(from.access, to.access);
  const auto before = target_of(from);
  const auto after = target_of(to);
  for (const auto& ks : after.keyspaces) {
    const auto* old = before.find_keyspace(ks.name);
    auto text
      = option_changes(old != nullptr && !old->removed ? old : nullptr, ks);
    if (is_described(ks) && !text.empty())
      result.push_back("keyspace " + ks.name + ": " + text);
  }
  for (const auto& m : after.members)
    if (auto i = before.find_member(m.id);
        i && before.members[*i].weight != m.weight)
      result.push_back(value_change("member " + m.name + ": weight",
                                    std::to_string(before.members[*i].weight),
                                    std::to_string(m.weight)));
  return result;
}

} // namespace covey::core
