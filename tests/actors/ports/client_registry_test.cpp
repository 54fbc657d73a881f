#define CAF_SUITE frontend.client_registry

#include "covey/actors/node/clients/client_registry.hpp"

#include <caf/test/unit_test.hpp>

namespace client_registry_test {

using namespace covey;

CAF_TEST(clients are listed busiest first while they are registered) {
  auto registry = std::make_shared<client_registry>();
  client_activity quiet;
  client_activity busy;
  auto first = registry->add({"covey", 0, {}, {}}, quiet);
  auto second = registry->add({"redis", 1'000'000, "host:1", {}}, busy);
  ++busy.requests.back();
  auto listed = registry->busiest(1, 3'000'000);
  CAF_CHECK_EQUAL(listed.size(), 1u);
  CAF_CHECK_EQUAL(listed.at(0).row.address(), "host:1");
  CAF_CHECK_EQUAL(listed.at(0).row.connected_s(), 2u);
  CAF_CHECK_EQUAL(listed.at(0).row.scans(), 1u);
  second.reset();
  listed = registry->busiest(2, 0);
  CAF_CHECK_EQUAL(listed.size(), 1u);
  CAF_CHECK_EQUAL(listed.at(0).row.agent(), "covey");
}

} // namespace client_registry_test
