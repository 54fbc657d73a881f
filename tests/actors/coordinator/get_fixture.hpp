// A coordinator of n1 that is asked for one key, at home at all three members.

#pragma once

#include "covey/tests/actors/coordinator/coordinator_fixture.hpp"

namespace covey::test {

struct get_fixture : coordinator_fixture {
  client_op get(core::consistency_level at_level
                = core::consistency_level::quorum) {
    return at(request(client_verb::get, "k"), at_level);
  }

  /// The other replicas, in the order in which n1 prefers them.
  core::member_index next = 1;
  core::member_index last = 2;
  const std::string x = record_of({{7, 1}});
  const std::string y = record_of({{8, 1}});
};

} // namespace covey::test
