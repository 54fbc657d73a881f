// Records of a backup that come back.

#define CAF_SUITE actors.storage_shard_restore

#include "covey/storage/layout.hpp"
#include "covey/tests/actors/storage/shard_fixture.hpp"

namespace storage_shard_restore_test {

using namespace covey;

namespace {

struct fixture : test::shard_fixture {
  /// Whether it is committed.
  bool restore(const std::string& record, const std::string& ks = "default",
               bool revives = true) {
    auto op = operation(replica_verb::restore, "k", record, ks);
    op.as<replica_restore>().revives = revives;
    op.as<local_write>().request = {1, op.id << 8};
    ask({op});
    return !asker.answers.empty()
           && asker.answers.front().kind == answer_kind::committed;
  }
  core::record committed() {
    bytes = asker.answers.front().bytes;
    return *core::decode_record(bytes);
  }

  std::string bytes;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(storage_shard_restore_tests, fixture)

CAF_TEST(a record comes back with its versions and a stamp of now) {
  CAF_REQUIRE(restore(foreign({77, 3}, "kept")));
  CAF_CHECK_EQUAL(read("k"), "kept");
  ask({operation(replica_verb::read, "k")});
  auto r = committed();
  CAF_CHECK((r.siblings.front().id == core::dot{77, 3}));
  // What clients write now is later.
  CAF_CHECK(r.siblings.front().stamp < node->date_us());
  // A context from before is good.
  auto op = operation(replica_verb::put, "k", "next");
  op.as<replica_put>().seen.advance({77, 3});
  ask({op});
  CAF_CHECK_EQUAL(read("k"), "next");
}

CAF_TEST(restored again it changes nothing) {
  auto record = foreign({77, 3}, "kept");
  CAF_REQUIRE(restore(record));
  auto first = asker.answers.front();
  pass_ms(5);
  CAF_REQUIRE(restore(record));
  CAF_CHECK_EQUAL(asker.answers.front().bytes, first.bytes);
  CAF_CHECK_EQUAL(read("k"), "kept");
}

CAF_TEST(what has come since stays) {
  put("k", "now");
  CAF_REQUIRE(restore(foreign({77, 3}, "old")));
  CAF_CHECK_EQUAL(committed().siblings.size(), 2u);
  auto op = operation(replica_verb::put, "k", "now", "lww");
  ask({op});
  CAF_REQUIRE(restore(foreign({77, 3}, "old"), "lww"));
  auto r = committed();
  CAF_REQUIRE_EQUAL(r.siblings.size(), 1u);
  CAF_CHECK_EQUAL(std::string{r.siblings.front().value}, "now");
}

CAF_TEST(what was deleted since comes back if that is wanted) {
  auto record = foreign({77, 3}, "kept");
  CAF_REQUIRE(restore(record));
  auto op = operation(replica_verb::put, "k", "");
  op.as<replica_put>().tombstone = true;
  op.as<replica_put>().seen.advance({77, 3});
  ask({op});
  CAF_CHECK_EQUAL(read("k"), "");
  CAF_REQUIRE(restore(record, "default", false));
  CAF_CHECK_EQUAL(read("k"), "");
  CAF_REQUIRE(restore(record));
  CAF_CHECK_EQUAL(read("k"), "kept");
  // Twice is once.
  CAF_REQUIRE(restore(record));
  CAF_CHECK_EQUAL(read("k"), "kept");
}

CAF_TEST(what an emptied keyspace had comes back) {
  auto record = foreign({77, 3}, "kept");
  CAF_REQUIRE(restore(record));
  tell(shard, view_atom::value, next_view([&](core::epoch& e) {
         for (auto& ks : e.keyspaces)
           ks.emptied_us = node->date_us();
       }));
  pass_ms(1);
  CAF_REQUIRE(restore(record, "default", false));
  auto r = committed();
  CAF_REQUIRE_EQUAL(r.siblings.size(), 1u);
  CAF_CHECK(r.siblings.front().stamp
            > node->newest_view()->keyspaces().front().emptied_us);
  CAF_CHECK_EQUAL(std::string{r.siblings.front().value}, "kept");
}

CAF_TEST(a fallback does not restore) {
  auto op = operation(replica_verb::restore, "k", foreign({77, 3}));
  op.as<local_write>().parked = true;
  ask({op});
  CAF_CHECK(refused(errc::unavailable));
}

CAF_TEST(what is no record is refused) {
  for (const auto* wrong : {"", "x"}) {
    CAF_CHECK(!restore(wrong));
    CAF_CHECK(refused(errc::bad_message));
  }
  CAF_CHECK_EQUAL(read("k"), "none");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace storage_shard_restore_test
