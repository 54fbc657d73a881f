// Whether a node in a minority can still serve a linearizable keyspace.

#define CAF_SUITE frontend.availability

#include "covey/actors/ports/availability.hpp"
#include "covey/core/cluster/changes/partition_placement.hpp"
#include "covey/tests/core/epochs.hpp"

#include <caf/test/unit_test.hpp>

namespace availability_test {

using namespace covey;

CAF_TEST(the voters in the log count instead of the placement) {
  auto epoch = core::test::make_epoch();
  epoch.keyspaces[0].policy = core::conflict_policy::linearizable;
  core::cluster_view view{std::make_shared<const core::epoch>(epoch)};
  const auto& carts = *view.find_keyspace("carts");
  auto placed = core::partition_placement{view}.members(carts, 0).voters;
  CAF_REQUIRE_EQUAL(placed.size(), 3U);
  core::member_index former = 0;
  while (std::count(placed.begin(), placed.end(), former) != 0)
    ++former;
  // The replica of `former` is moving to `placed[2]`.
  auto is_cut_off_with
    = [&](core::member_index peer, const std::optional<logged_voters>& logged) {
        reachable_members members{view, placed[0], [&](core::member_index m) {
                                    return m == placed[0] || m == peer;
                                  }};
        if (logged)
          members.voters[{carts.id, 0}] = *logged;
        return is_cut_off(members, {carts.id, {}});
      };
  const logged_voters before{3, {placed[0], placed[1], former}};
  CAF_CHECK(!is_cut_off_with(placed[2], std::nullopt));
  CAF_CHECK(is_cut_off_with(placed[2], before));
  CAF_CHECK(is_cut_off_with(former, std::nullopt));
  CAF_CHECK(!is_cut_off_with(former, before));
  CAF_CHECK(is_cut_off_with(former, logged_voters{4, before.members}));
}

} // namespace availability_test
