// When a disk may use its Raft voter id.

#define CAF_SUITE consensus.voter_identity

#include "covey/actors/linearizable/voter_identity.hpp"
#include "covey/tests/storage/memory_engine.hpp"

#include <caf/test/unit_test.hpp>

namespace voter_identity_test {

using namespace covey;

namespace {

struct fixture {
  void restart() {
    identity.reset();
    engine.emplace(disk);
    identity.emplace(*engine);
    facts.doubts = 0;
  }
  bool may_vote() {
    return identity->update(facts, random += 2);
  }

  std::shared_ptr<storage::memory_disk> disk
    = std::make_shared<storage::memory_disk>();
  std::optional<storage::memory_engine> engine{disk};
  std::optional<voter_identity> identity{*engine};
  voter_identity::facts facts{0, 0, false, true};
  uint64_t random = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(voter_identity_tests, fixture)

CAF_TEST(a doubted disk votes again only under a new listed id) {
  CAF_CHECK(may_vote());
  facts.doubts = 1;
  CAF_CHECK(!may_vote());
  // Neither the end of the doubt nor a restart revives the old id.
  restart();
  CAF_CHECK(!may_vote());
  facts.listed = identity->unlisted().value();
  CAF_CHECK(may_vote());
  restart();
  CAF_CHECK(may_vote());
}

CAF_TEST(an id that this disk has not drawn is never used) {
  facts.listed = 99;
  CAF_CHECK(!may_vote());
  CAF_CHECK(identity->unlisted().value() != 99U);
}

CAF_TEST(a doubt from before the restart also replaces the id) {
  facts.is_in_doubt = true;
  CAF_CHECK(!may_vote());
}

CAF_TEST(a doubt that ends before any partition exists changes nothing) {
  facts = {0, 1, true, false};
  may_vote();
  facts.is_in_doubt = false;
  may_vote();
  facts.has_partitions = true;
  CAF_CHECK(may_vote());
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace voter_identity_test
