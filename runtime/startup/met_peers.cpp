#include "covey/runtime/startup/met_peers.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/storage/layout.hpp"

#include <initializer_list>
#include <optional>
#include <set>
#include <vector>

namespace covey::runtime {

namespace {

std::string written_row(const core::uuid& peer) {
  return "written/" + core::to_string(peer);
}

/// Of a row that has exactly `count`.
std::optional<std::vector<uint64_t>>
read_integers(storage::session& from, const std::string& name, size_t count) {
  std::string_view bytes;
  if (from.get(storage::system_table, storage::kept_row(name), bytes)
        != storage::status::ok
      || bytes.size() != count * 8)
    return std::nullopt;
  core::byte_reader in{bytes};
  std::vector<uint64_t> result(count);
  for (auto& x : result)
    x = in.u64();
  return result;
}

kept_rows row_of(const std::string& name,
                 std::initializer_list<uint64_t> integers) {
  std::string bytes;
  core::byte_writer out{bytes};
  for (auto x : integers)
    out.u64(x);
  return {{{name, bytes}}};
}

/// Removes the rows of members whose indexes have been reused. After an error,
/// the next start tries again.
void forget_former_members(storage::session& session,
                           const core::cluster_view& view) {
  std::set<std::string> rows;
  for (const char* kind : {"met/", "written/"}) {
    auto prefix = storage::kept_row(kind);
    session.scan(storage::system_table, prefix, storage::end_of_prefix(prefix),
                 [&rows](std::string_view key, std::string_view) {
                   rows.emplace(key);
                   return true;
                 });
  }
  for (const auto& m : view.epoch().members)
    for (const auto& name : {storage::met_name(m.id), written_row(m.id)})
      rows.erase(storage::kept_row(name));
  if (rows.empty() || session.begin() != storage::status::ok)
    return;
  for (const auto& key : rows)
    session.remove(storage::system_table, key);
  session.commit();
}

} // namespace

void load_met_peers(storage::engine& engine, const node_context& node) {
  auto session = engine.open_session();
  auto view = node.newest_view();
  forget_former_members(*session, *view);
  for (core::member_index m = 0; m < view->members(); ++m) {
    const auto& id = view->at(m).id;
    if (auto run = read_integers(*session, storage::met_name(id), 1))
      node.cluster.peers[m].run = run->front();
    if (auto written = read_integers(*session, written_row(id), 2)) {
      node.cluster.peers[m].written_run = written->front();
      node.cluster.peers[m].written = written->back();
    }
  }
}

kept_rows met_run(const core::uuid& peer, uint64_t run) {
  return row_of(storage::met_name(peer), {run});
}

kept_rows met_written(const core::uuid& peer, uint64_t run, uint64_t written) {
  return row_of(written_row(peer), {run, written});
}

} // namespace covey::runtime
