#include "covey/core/leaderless/quorums/slot_availability.hpp"

#include "covey/core/cluster/ring/slot.hpp"
#include "covey/core/leaderless/quorums/consistency.hpp"

namespace covey::core {

uint32_t unavailable_slots(const cluster_view& view, const placed_keyspace& ks,
                           const consistency& level, std::string_view local,
                           const std::vector<bool>& up) {
  uint32_t result = 0;
  std::vector<std::string> centres;
  for (uint32_t slot = 0; slot < slot_count; ++slot) {
    auto list = ks.at(static_cast<uint16_t>(slot));
    home_set reachable = 0;
    centres.resize(list.homes);
    for (uint32_t i = 0; i < list.homes; ++i) {
      centres[i] = view.at(list[i]).data_centre;
      reachable |= up[list[i]] ? only(i) : 0;
    }
    auto need = list.moves() ? requirement_of_move(
                  level, centres, list.before, list.after, local, list.former)
                             : requirement_of(level, centres, local);
    result += need && need->met(reachable) ? 0 : 1;
  }
  return result;
}

} // namespace covey::core
