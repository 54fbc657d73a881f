// Puts that come late or again, and records that others have spoilt.

#define CAF_SUITE actors.storage_shard_repeated

#include "covey/storage/layout.hpp"
#include "covey/tests/actors/storage/shard_fixture.hpp"

#include <algorithm>

namespace storage_shard_repeated_test {

using namespace covey;

namespace {

struct fixture : test::shard_fixture {
  /// A put that has seen all that is there, as a read-modify-write has.
  replica_op next(const std::string& value) {
    auto op = operation(replica_verb::put, "k", value, ks);
    op.as<local_write>().request = {1, ++requests};
    op.as<replica_put>().asked_us = now_us;
    op.as<replica_put>().seen = seen;
    return op;
  }
  void put_next(const std::string& value) {
    pass_ms(200);
    ask({next(value)});
    CAF_REQUIRE(asker.answers.front().kind == answer_kind::committed);
    seen = core::decode_record(asker.answers.front().bytes)->seen;
  }
  /// Until the record remembers nothing that came before.
  void change_often() {
    for (size_t i = 0; i < core::record::max_executed; ++i)
      put_next("later");
  }
  replica_op again(replica_op op) {
    op.id += 1000;
    op.as<replica_put>().repeated = true;
    op.deadline_us = now_us + 1'000'000;
    return op;
  }
  /// The record of another replica that has executed only `op`.
  static core::record executed_elsewhere(replica_op op) {
    core::record result;
    core::write w;
    w.fresh.id = {77, 1};
    w.fresh.stamp = 1;
    w.fresh.request = op.as<local_write>().request;
    w.fresh.value = "old";
    core::apply(result, w, core::conflict_policy::siblings);
    return result;
  }
  std::string value() {
    ask({operation(replica_verb::read, "k", {}, ks)});
    auto r = core::decode_record(asker.answers.front().bytes);
    return r->siblings.size() == 1 ? std::string{r->siblings[0].value} : "";
  }

  std::string ks = "default";
  uint64_t requests = 0;
  core::context seen;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(storage_shard_repeated_tests, fixture)

CAF_TEST(a put that its sender may have taken elsewhere is not begun) {
  auto op = next("late");
  op.as<local_write>().begin_by_us = now_us;
  pass_ms(1);
  ask({op});
  CAF_CHECK(refused(errc::deadline_expired));
  CAF_CHECK(!asker.answers[0].text.empty());
  CAF_CHECK_EQUAL(read("k"), "none");
  op.as<local_write>().begin_by_us = now_us;
  ask({op});
  CAF_CHECK_EQUAL(read("k"), "late");
}

CAF_TEST(a repeated put that its record has forgotten is not executed again) {
  auto op = next("old");
  ask({op});
  auto first = asker.answers.front();
  seen = core::decode_record(first.bytes)->seen;
  change_often();
  ask({again(op)});
  CAF_REQUIRE(asker.answers.front().kind == answer_kind::committed);
  CAF_CHECK(asker.answers.front().dot == first.dot);
  CAF_CHECK_EQUAL(read("k"), "later");
}

CAF_TEST(a copy of what a writer has replaced is known by its request) {
  auto op = next("old");
  auto later = next("later");
  later.as<replica_put>().seen.add({77, 1});
  later.as<replica_put>().seen_requests
    = {{op.as<local_write>().request, {77, 1}, now_us, false}};
  ask({later});
  CAF_CHECK(asker.answers.front().kind == answer_kind::committed);
  ask({again(op)});
  CAF_REQUIRE(asker.answers.front().kind == answer_kind::committed);
  CAF_CHECK((asker.answers.front().dot == core::dot{77, 1}));
  CAF_CHECK_EQUAL(read("k"), "later");
  // A client that sends its own request again, with what it has led to.
  auto twice = again(later);
  twice.as<replica_put>().seen_requests.push_back(
    {later.as<local_write>().request, {78, 1}, now_us, false});
  twice.as<replica_put>().seen.add({78, 1});
  ask({twice});
  CAF_CHECK(asker.answers.front().kind == answer_kind::committed);
  CAF_CHECK_EQUAL(read("k"), "later");
}

CAF_TEST(a restart does not bring back what was replaced before it) {
  auto op = next("old");
  ask({op});
  seen = core::decode_record(asker.answers.front().bytes)->seen;
  change_often();
  flush_all();
  crash();
  start();
  // Another home has executed a copy of it, and nobody has seen that one.
  auto other = executed_elsewhere(op);
  std::string bytes;
  core::encode(other, bytes);
  ask({operation(replica_verb::write, "k", bytes)});
  flush_all();
  // A get that has put it together hears of it.
  CAF_REQUIRE_EQUAL(asker.answers.size(), 1u);
  auto told = core::decode_record(asker.answers[0].bytes);
  CAF_REQUIRE(told && told->siblings.size() == 1);
  CAF_CHECK(told->seen.covers(other.siblings.front().id));
  CAF_CHECK_EQUAL(read("k"), "later");
}

CAF_TEST(a replaced value is not stored from an otherwise newer record) {
  auto op = next("old");
  ask({op});
  seen = core::decode_record(asker.answers.front().bytes)->seen;
  change_often();
  auto current = asker.answers.front().bytes;
  // Another replica executed the same request, and has caught up since.
  auto caught_up
    = core::merge(executed_elsewhere(op), *core::decode_record(current),
                  core::conflict_policy::siblings);
  CAF_REQUIRE_EQUAL(caught_up.siblings.size(), 2u);
  std::string bytes;
  core::encode(caught_up, bytes);
  ask({operation(replica_verb::write, "k", bytes)});
  flush_all();
  CAF_CHECK_EQUAL(value(), "later");
  // The repair of a get that read this replica earlier is corrected too.
  ask({operation(replica_verb::write, "k", bytes)});
  flush_all();
  auto told = core::decode_record(asker.answers.at(0).bytes);
  CAF_CHECK(told && told->siblings.size() == 1);
}

CAF_TEST(a repeated put about which nobody can tell is refused) {
  change_often();
  auto op = next("old");
  change_often();
  flush_all();
  crash();
  start();
  ask({again(op)});
  CAF_CHECK(refused(errc::unavailable));
  CAF_CHECK_EQUAL(read("k"), "later");
  // One that was first sent after that is new for certain.
  pass_ms(200);
  ask({again(next("new"))});
  CAF_CHECK_EQUAL(read("k"), "new");
}

CAF_TEST(where the last write wins a repeated put comes when it was asked for) {
  ks = "lww";
  auto op = next("old");
  change_often();
  flush_all();
  crash();
  start();
  ask({again(op)});
  CAF_CHECK(asker.answers.front().kind == answer_kind::committed);
  CAF_CHECK_EQUAL(value(), "later");
}

CAF_TEST(where the last write wins a late put comes when it was asked for) {
  ks = "lww";
  auto op = next("old");
  pass_ms(2 * config.put_patience_us / 1000);
  ask({next("later")});
  ask({op});
  CAF_CHECK(asker.answers.front().kind == answer_kind::committed);
  CAF_CHECK_EQUAL(value(), "later");
}

CAF_TEST(a late put follows what was written just before it was asked for) {
  ks = "lww";
  auto first = next("first");
  first.as<replica_put>().floor_stamp = now_us + 50'000;
  ask({first});
  auto op = next("second");
  pass_ms(config.put_patience_us / 1000);
  ask({op});
  CAF_CHECK_EQUAL(value(), "second");
}

CAF_TEST(a value that is there already is no sibling of itself) {
  put("k", "v");
  put("k", "v");
  CAF_CHECK_EQUAL(value(), "v");
  // One that expires does not take the place of one that stays.
  auto op = operation(replica_verb::put, "k", "v", ks);
  op.as<replica_put>().expires_at_ms = now_us / 1000 + 60'000;
  ask({op});
  CAF_CHECK_EQUAL(value(), "");
}

CAF_TEST(a stamp ahead of time does not tell whether a repeated put is old) {
  ks = "lww";
  auto ahead = next("ahead");
  ahead.as<replica_put>().floor_stamp = now_us + 3'600'000'000;
  ask({ahead});
  auto op = next("new");
  ask({again(op)});
  CAF_CHECK(refused(errc::unavailable));
  CAF_CHECK_EQUAL(value(), "ahead");
  op.as<replica_put>().floor_stamp = ahead.as<replica_put>().floor_stamp + 1;
  ask({again(op)});
  CAF_CHECK_EQUAL(value(), "new");
  // One that was not repeated replaces it, however long it took.
  op = next("newer");
  pass_ms(config.put_patience_us / 1000);
  ask({op});
  CAF_CHECK_EQUAL(value(), "newer");
}

CAF_TEST(concurrent values may be as many bytes as a record may) {
  crash();
  config.max_record_bytes = 1000;
  start();
  auto large = std::string(400, 'v');
  // One value alone is the gateway's to refuse.
  put("one", std::string(2000, 'v'));
  CAF_CHECK(asker.answers.front().kind == answer_kind::committed);
  put("k", std::string(400, 'a'));
  put("k", std::string(400, 'b'));
  CAF_CHECK(asker.answers.front().kind == answer_kind::committed);
  put("k", large);
  CAF_CHECK(refused(errc::too_many_siblings));
  CAF_CHECK_NOT_EQUAL(asker.answers[0].text.find("limits.record-bytes"),
                      std::string::npos);
  // Who has seen them all has a way out.
  ask({operation(replica_verb::read, "k")});
  seen = core::decode_record(asker.answers.front().bytes)->seen;
  ask({next(large)});
  CAF_CHECK(asker.answers.front().kind == answer_kind::committed);
  CAF_CHECK_EQUAL(read("k"), large);
}

CAF_TEST(what has expired or was deleted is no sibling of what comes after) {
  crash();
  config.max_siblings = 2;
  start();
  for (core::member_index m = 0; m < 3; ++m)
    node->cluster.clocks.measured(m, {0, 0});
  node->cluster.clocks.judge({0, 1, 2}, 0);
  for (auto i = 0; i < 4; ++i) {
    auto op = operation(replica_verb::put, "k", "short");
    op.as<replica_put>().expires_at_ms = now_us / 1000 + 1000;
    ask({op});
    CAF_CHECK(asker.answers.front().kind == answer_kind::committed);
    pass_ms(600'000);
  }
  put("k", "new");
  CAF_CHECK_EQUAL(read("k"), "new");
}

CAF_TEST(a damaged record fails alone) {
  put("k");
  put("other");
  flush_all();
  auto row
    = storage::record_key(keyspace("default").group, core::slot_of("k", false),
                          core::keyspace_id("default"), "k");
  auto session = engine->open_session();
  CAF_REQUIRE(session->begin() == storage::status::ok);
  session->put(0, row, "damaged");
  CAF_REQUIRE(session->commit() == storage::status::ok);
  ask({operation(replica_verb::put, "k"), operation(replica_verb::put, "other"),
       operation(replica_verb::write, "k", foreign({5, 1})),
       operation(replica_verb::write, "other", foreign({5, 1}))});
  flush_all();
  std::vector<errc> codes;
  for (const auto& answer : asker.answers)
    if (answer.kind != answer_kind::committed)
      codes.push_back(answer.code);
  std::sort(codes.begin(), codes.end());
  CAF_CHECK((codes
             == std::vector<errc>{errc::none, errc::none, errc::storage_failed,
                                  errc::storage_failed}));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace storage_shard_repeated_test
