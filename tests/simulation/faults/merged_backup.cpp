#include "covey/tests/simulation/faults/merged_backup.hpp"

#include "covey/tests/simulation/faults/recovery.hpp"

namespace covey::simulation {

namespace {

constexpr std::chrono::seconds session_timeout{5};
constexpr auto merged_key = "merged";
constexpr size_t merged_part_bytes = small_value_bytes - 1'000;

void fill_merged_key(sim_caller& caller, const core::keyspace& ks, host via) {
  for (size_t i = 0; i < small_record_bytes / merged_part_bytes; ++i) {
    auto name = std::to_string(via) + "-" + std::to_string(i);
    auto value = name + std::string(merged_part_bytes, '.');
    caller.call(
      at_level(core::consistency_level::one,
               ks.is_mergeable()
                 ? make_command(ks.name, {"hset", merged_key, name, value})
                 : make_put(ks.name, merged_key, value)),
      via);
  }
}

size_t bytes_of(const wire::GetReply& x) {
  size_t result = 0;
  for (const auto& value : x.values())
    result += value.size();
  return result;
}

} // namespace

std::string restore_merged_key(sim_net& net, sim_cluster& cluster,
                               sim_caller& caller,
                               const std::string& keyspace) {
  auto view = cluster.newest_view();
  const auto& ks = *view->epoch().find_keyspace(keyspace);
  auto slot = core::slot_of(merged_key, ks.hash_tags);
  auto replicas = view->find_keyspace(keyspace)->at(slot);
  if (replicas.homes < 2)
    return {};
  for (host n = 0; n < cluster.size(); ++n) {
    if (n == replicas[0])
      continue;
    net.cut(n, replicas[0]);
    net.cut(replicas[0], n);
  }
  fill_merged_key(caller, ks, replicas[0]);
  fill_merged_key(caller, ks, replicas[1]);
  // A cut drops messages, which TCP would not. The sessions must time out, or
  // their flow control would wait for these large ones forever.
  net.run_for(session_timeout);
  net.heal();
  net.run_until(
    [&cluster] {
      return cluster.connected();
    },
    settling_time(cluster));
  auto get
    = at_level(core::consistency_level::all, make_get(keyspace, merged_key));
  auto before = caller.call(get);
  wire::ScanRequest scan;
  scan.set_keyspace(keyspace);
  scan.set_slot(slot);
  scan.set_end_slot(slot + 1);
  scan.set_prefix(merged_key);
  scan.set_records(true);
  auto page = caller.call(at_level(core::consistency_level::all, scan));
  if (before.code() != 0 || page.entries_size() != 1)
    return "a merged key cannot be backed up: " + before.text() + page.text();
  wire::KeyspaceRequest empty;
  empty.set_name(keyspace);
  empty.set_alter(true);
  empty.set_empty(true);
  if (auto emptied = caller.call(empty); emptied.code() != 0)
    return keyspace + " cannot be emptied: " + emptied.text();
  auto restore = make_put({}, merged_key, page.entries(0).record());
  restore.set_restored_keyspace(keyspace);
  restore.set_revives(true);
  if (auto restored = caller.call(restore); restored.code() != 0)
    return "a merged key cannot be restored: " + restored.text();
  auto after = bytes_of(caller.call(get));
  return after == bytes_of(before)
           ? std::string{}
           : "a merged key of " + std::to_string(bytes_of(before))
               + " bytes is restored with " + std::to_string(after);
}

} // namespace covey::simulation
