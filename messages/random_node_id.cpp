#include "covey/messages/random_node_id.hpp"

#include <caf/actor_system_config.hpp>
#include <caf/node_id.hpp>

#include <algorithm>
#include <array>
#include <random>
#include <unistd.h>

namespace covey {

namespace {

constexpr char node_setting[] = "covey.is-node";
/// DO NOT CHANGE: the first bytes of the host part of a node's id.
constexpr std::array<uint8_t, 6> node_mark{'c', 'o', 'v', 'e', 'y', 'd'};

} // namespace

void random_node_id::mark_as_node(caf::actor_system_config& config) {
  caf::put(config.content, node_setting, true);
}

bool is_id_of_node(const caf::node_id& id) {
  using id_data = caf::node_id::default_data;
  return id && id->implementation_id() == id_data::class_id
         && std::equal(node_mark.begin(), node_mark.end(),
                       static_cast<const id_data&>(*id).host_id().begin());
}

void random_node_id::init(caf::actor_system_config& config) {
  caf::node_id::default_data::host_id_type host;
  std::random_device entropy;
  for (auto& byte : host)
    byte = static_cast<uint8_t>(entropy());
  if (caf::get_or(config, node_setting, false))
    std::copy(node_mark.begin(), node_mark.end(), host.begin());
  // The system has no function for it, and no actors yet that have an id.
  const_cast<caf::node_id&>(system_.node())
    = caf::make_node_id(static_cast<uint32_t>(::getpid()), host);
}

/// Modules are initialized in the order of their ids, and the middleman sets an
/// id of its own.
caf::actor_system::module::id_t random_node_id::id() const {
  return opencl_manager;
}

} // namespace covey
