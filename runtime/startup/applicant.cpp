#include "covey/runtime/startup/applicant.hpp"

#include "covey/runtime/config/config_cluster.hpp"
#include "covey/storage/file_system.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <random>

namespace covey::runtime {

namespace {

void add(std::vector<node_address>& to, const node_address& x,
         const node_config& config) {
  auto known = std::any_of(to.begin(), to.end(), [&](const node_address& y) {
    return x.host == y.host && x.port == y.port;
  });
  auto me
    = x.host == config.node.address && x.port == announced_port(config.node);
  if (!known && !me)
    to.push_back(x);
}

void add(std::vector<node_address>& to, const core::epoch& epoch,
         const node_config& config) {
  for (const auto& m : epoch.members)
    if (m.state != core::member_state::removed)
      add(to, {m.host, m.port}, config);
}

} // namespace

core::uuid random_member_id() {
  std::random_device entropy;
  auto half = [&] {
    return uint64_t{entropy()} << 32 | entropy();
  };
  core::uuid result{half(), half()};
  return result ? result : random_member_id();
}

bool store_admission(const node_config& config, storage::member_mark& mark,
                     const core::epoch& epoch, uint64_t seed_hash,
                     storage::failure& error) {
  mark.epoch = epoch;
  mark.seed_hash = seed_hash;
  if (!storage::write_member(config.node.data_directory, mark, error))
    return false;
  spdlog::info("node {} is a member of cluster {} as of epoch {}.{}",
               config.node.name, epoch.cluster, epoch.id.generation,
               epoch.id.number);
  return true;
}

std::vector<wire::StatusReply> ask_other_members(const node_config& config) {
  std::vector<node_address> others;
  // Another node may listen at an address that this one has left.
  auto epoch = config.epoch;
  epoch.members.erase(epoch.members.begin() + config.self);
  add(others, epoch, config);
  if (others.empty())
    return {};
  return inquiry{config}.status(others);
}

applicant::applicant(const node_config& config,
                     const storage::member_mark& mark)
  : ask_(config) {
  const auto& me = config.node;
  seeker_.who = own_member(me);
  seeker_.who.id = mark.id;
  seeker_.owns_name = config.founders.has_value();
  seeker_.cluster = config.epoch.cluster;
  seeker_.replaces = config.cluster.replaces;
  if (auto free = storage::free_bytes(me.data_directory))
    seeker_.disk_room
      = 1 + *free - std::min(*free, config.storage.min_free_mb << 20);
  // It may be elsewhere since.
  if (mark.epoch)
    if (auto before = mark.epoch->find_member(me.name))
      seeker_.earlier = mark.epoch->members[*before].id;
  for (const auto& x : config.join)
    add(nodes_, x, config);
  add(nodes_, config.epoch, config);
  for (const auto& m : config.listed)
    add(nodes_, {m.host, m.port}, config);
  if (mark.epoch)
    add(nodes_, *mark.epoch, config);
}

place_answer applicant::ask(const node_address& node) const {
  place_answer result;
  auto status = ask_.status({node}).front();
  if (status.code() != 0) {
    result.text = address_text(node) + " did not respond: " + status.text();
    return result;
  }
  if (auto request = place_request(seeker_, status, result))
    result = read_place(seeker_, *request, ask_.change(node, *request));
  result.text = address_text(node) + " responded: " + result.text;
  return result;
}

} // namespace covey::runtime
