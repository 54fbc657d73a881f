// The epoch that a node starts with, and members that are none any more.

#define CAF_SUITE runtime.stored_epoch

#include "covey/actors/cluster/epoch_store.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/runtime/startup/stored_epoch.hpp"
#include "covey/storage/layout.hpp"
#include "covey/storage/set_aside.hpp"
#include "covey/tests/core/epochs.hpp"
#include "covey/tests/storage/memory_engine.hpp"
#include "covey/tests/test.hpp"

namespace stored_epoch_test {

using namespace covey;

namespace {

struct fixture {
  fixture() {
    config.epoch = core::test::make_epoch();
    config.self = 1;
    stored = config.epoch;
    ++stored.id.number;
  }
  epoch_ptr start() {
    auto session = engine.open_session();
    session->begin();
    session->put(storage::system_table,
                 storage::kept_row(epoch_store::epoch_name),
                 core::encode(stored));
    session->commit();
    return runtime::stored_epoch(engine, config, error);
  }

  storage::memory_engine engine{std::make_shared<storage::memory_disk>()};
  runtime::node_config config;
  core::epoch stored;
  storage::failure error;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(stored_epoch_tests, fixture)

CAF_TEST(the newest decided epoch counts) {
  auto found = start();
  CAF_REQUIRE(found);
  CAF_CHECK(found->id == stored.id);
}

CAF_TEST(a removed member does not start) {
  stored.members[1].state = core::member_state::removed;
  CAF_CHECK(!start());
  CAF_CHECK(error.kind == storage::failure_kind::mend);
}

CAF_TEST(
  a removed member whose place another life has comes back as a new one) {
  stored.members[1].state = core::member_state::removed;
  stored.members.push_back(stored.members[1]);
  stored.members.back().id = {7, 7};
  stored.members.back().state = core::member_state::up;
  CAF_CHECK(!start());
  CAF_CHECK(error.kind == storage::failure_kind::damage);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace stored_epoch_test
