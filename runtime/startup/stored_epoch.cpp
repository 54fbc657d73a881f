#include "covey/runtime/startup/stored_epoch.hpp"

#include "covey/actors/cluster/epoch_store.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/storage/layout.hpp"
#include "covey/storage/member_file.hpp"

#include <spdlog/spdlog.h>

namespace covey::runtime {

epoch_ptr stored_epoch(storage::engine& engine, const node_config& config,
                       storage::failure& error, bool* was_removed) {
  auto session = engine.open_session();
  std::string_view bytes;
  auto row = storage::kept_row(epoch_store::epoch_name);
  auto found = session->get(storage::system_table, row, bytes);
  if (found == storage::status::not_found && !config.harmful_edit.empty()) {
    error = "the configuration was edited, and " + config.harmful_edit;
    return nullptr;
  }
  if (found == storage::status::not_found)
    return std::make_shared<const core::epoch>(config.epoch);
  if (found != storage::status::ok) {
    error = storage::unreadable_row(row);
    return nullptr;
  }
  auto stored = core::decode_epoch(bytes);
  if (!stored) {
    error = storage::unknown_row(row);
    return nullptr;
  }
  const auto& me = config.epoch.members[config.self];
  if (stored->cluster != config.epoch.cluster) {
    error = "the data directory belongs to cluster " + stored->cluster
            + ", but this node is configured for cluster "
            + config.epoch.cluster
            + ": check cluster.name and node.data-directory";
    return nullptr;
  }
  auto index = stored->find_member(me.id);
  if (!index || stored->members[*index].state == core::member_state::removed) {
    if (is_replaced(*stored, me)) {
      error = {storage::failure_kind::damage,
               "member " + me.name
                 + " has been replaced under a new ID, and the data directory "
                   "belongs to the old ID"};
      return nullptr;
    }
    if (was_removed != nullptr)
      *was_removed = true;
    error = "member " + me.name
            + " was removed from the cluster: to rejoin, use an empty data "
              "directory and set cluster.join";
    return nullptr;
  }
  return std::make_shared<const core::epoch>(std::move(*stored));
}

core::epoch_history stored_history(storage::engine& engine, uint64_t seed_hash,
                                   const core::epoch& newest) {
  auto session = engine.open_session();
  std::string_view bytes;
  std::optional<core::epoch_history> stored;
  if (session->get(storage::system_table,
                   storage::kept_row(epoch_store::history_name), bytes)
      == storage::status::ok)
    stored = core::decode_epoch_history(bytes);
  // A version that notes no history may have gone on since.
  auto whole = core::is_configured(newest.id);
  auto result = stored.value_or(core::epoch_history{seed_hash, whole, {}});
  result.add(newest);
  return result;
}

void note_epoch(const node_config& config, uint64_t seed_hash,
                const core::epoch& epoch) {
  // The first epoch changes with the configuration.
  if (epoch.id == config.epoch.id && !core::is_configured(epoch.id))
    return;
  auto me = config.epoch.members[config.self].id;
  storage::failure error;
  auto replace = [&](storage::member_mark& x) {
    x = {me, seed_hash, epoch, std::max(x.cluster_version, epoch.version)};
  };
  if (!storage::update_member(config.node.data_directory, {}, replace, error))
    spdlog::warn("node: continuing without updating the member file: {}",
                 error.text);
}

void note_epoch_at_stop(storage::engine& engine, const node_config& config,
                        uint64_t seed_hash, const core::epoch& noted) {
  storage::failure ignored;
  auto stored = stored_epoch(engine, config, ignored);
  auto address_in
    = [me = config.epoch.members[config.self].id](const core::epoch& x) {
        const auto& member = x.members[x.find_member(me).value()];
        return std::pair{member.host, member.port};
      };
  if (!stored || address_in(*stored) == address_in(noted))
    return;
  engine.sync();
  note_epoch(config, seed_hash, *stored);
}

bool is_replaced(const core::epoch& epoch, const core::member& me) {
  auto heir = epoch.find_member(me.name);
  return heir && epoch.members[*heir].id != me.id
         && epoch.members[*heir].host == me.host
         && epoch.members[*heir].port == me.port;
}

bool fits_join_list(const core::epoch& stored, const node_config& config,
                    storage::failure& error) {
  // The other founders in the list will join this node.
  auto is_founder = config.founders
                    && config.founders->find_member(config.node.name)
                    && !config.is_missing_from_join;
  if (config.join.empty() || stored.members.size() > 1 || is_founder)
    return true;
  error
    = "data directory " + config.node.data_directory
      + " belongs to a cluster of this node alone, so the node cannot join "
        "another. To join, start it with an empty directory, and bring its "
        "data along with 'covey backup'. To keep its cluster, remove --join "
        "or cluster.join until other nodes have joined it";
  return false;
}

} // namespace covey::runtime
