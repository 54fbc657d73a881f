#define CAF_SUITE core.member_table

#include "covey/core/cluster/gossip/row_delta.hpp"
#include "covey/core/cluster/gossip/watch_circle.hpp"
#include "covey/tests/core/cluster/gossip/membership_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <map>

namespace member_table_test {

using namespace covey::core;
using covey::core::test::member_ids;

namespace {

member_row row_of(const uuid& id, uint64_t run, uint64_t version) {
  member_row row;
  row.id = id;
  row.run = run;
  row.version = version;
  row.heartbeat = version;
  return row;
}

} // namespace

CAF_TEST(the later run or version of a row wins) {
  auto ids = member_ids(3);
  member_table table{ids, 0};
  using outcome = member_table::outcome;
  CAF_CHECK(table.merge(row_of(ids[1], 5, 2), 1) == outcome::new_run);
  CAF_CHECK(table.merge(row_of(ids[1], 5, 2), 1) == outcome::old);
  CAF_CHECK(table.merge(row_of(ids[1], 5, 3), 1) == outcome::newer);
  CAF_CHECK(table.merge(row_of(ids[1], 4, 9), 1) == outcome::old);
  CAF_CHECK(table.merge(row_of(ids[1], 6, 1), 1) == outcome::new_run);
  CAF_CHECK_EQUAL(table.row(1).run, 6u);
  CAF_CHECK(table.merge(row_of(ids[0], 6, 1), 1) == outcome::refused);
}

CAF_TEST(digests are answered with what is newer and asked for what is older) {
  auto ids = member_ids(4);
  member_table table{ids, 0};
  table.merge(row_of(ids[1], 5, 5), 1);
  table.merge(row_of(ids[2], 5, 5), 1);
  gossip_message in;
  in.digests = {{ids[1], 5, 4}, {ids[2], 5, 6}, {ids[3], 0, 0}};
  auto out = table.answer(in);
  CAF_REQUIRE_EQUAL(out.rows.size(), 1u);
  CAF_CHECK(out.rows[0].id == ids[1]);
  CAF_REQUIRE_EQUAL(out.digests.size(), 1u);
  CAF_CHECK(out.digests[0].id == ids[2]);
  CAF_CHECK_EQUAL(out.digests[0].version, 5u);
}

CAF_TEST(a table of a thousand members travels in bounded messages) {
  auto ids = member_ids(1000);
  member_table full{ids, 0, 17};
  member_table empty{ids, 999};
  for (size_t i = 1; i < 1000; ++i)
    full.merge(row_of(ids[i], 5, 5), 1);
  size_t messages = 0;
  auto give = [&](const gossip_message& in) {
    CAF_CHECK(in.rows.size() <= max_gossip_rows);
    CAF_CHECK(in.digests.size() <= max_gossip_digests);
    ++messages;
  };
  for (int i = 0; i < 5; ++i) {
    auto offer = full.offer(999);
    give(offer);
    for (const auto& row : offer.rows)
      empty.merge(row, 1);
    auto wants = empty.answer(offer);
    give(wants);
    auto rows = full.answer(wants);
    give(rows);
    for (const auto& row : rows.rows)
      empty.merge(row, 1);
  }
  for (member_index i = 1; i < 999; ++i)
    CAF_CHECK_EQUAL(empty.row(i).run, 5u);
  CAF_CHECK_EQUAL(messages, 15u);
}

CAF_TEST(news go with offers unasked and not for ever) {
  auto ids = member_ids(1000);
  member_table table{ids, 0};
  auto row = row_of(ids[5], 5, 1);
  table.merge(row, 1);
  auto carries = [&] {
    for (const auto& x : table.offer(1).rows)
      if (x.id == ids[5])
        return true;
    return false;
  };
  CAF_CHECK(carries());
  int offers = 1;
  while (carries())
    ++offers;
  CAF_CHECK(offers >= 10 && offers <= 30);
  row.version = 2;
  table.merge(row, 1);
  CAF_CHECK(!carries());
  row.version = 3;
  row.accuses.push_back({ids[6], 5, 1});
  table.merge(row, 1);
  CAF_CHECK(carries());
}

CAF_TEST(a failure report is pushed although every row has changed) {
  auto ids = member_ids(1000);
  member_table table{ids, 0};
  auto report = row_of(ids[500], 5, 1);
  report.accuses.push_back({ids[6], 5, 1});
  table.merge(report, 1);
  table.offer(1);
  for (size_t i = 1; i < 1000; ++i)
    table.merge(row_of(ids[i], 5, 1), 1);
  auto rows = table.offer(1).rows;
  CAF_REQUIRE_EQUAL(rows.size(), 1 + recent_changes::max_per_offer);
  CAF_CHECK(rows[1].id == ids[500]);
}

CAF_TEST(short digests go only to a boot generation that reads them) {
  auto ids = member_ids(3);
  member_table table{ids, 0};
  auto row = row_of(ids[1], 5, 1);
  CAF_CHECK(table.offer(1).short_digests.empty());
  row.reads_deltas = true;
  table.merge(row, 1);
  CAF_CHECK_EQUAL(table.offer(1).short_digests.size(), 2u);
  CAF_CHECK(table.offer(1).digests.empty());
  table.lived(1, 6, 0, 1);
  CAF_CHECK(table.offer(1).short_digests.empty());
  CAF_CHECK_EQUAL(table.offer(1).digests.size(), 2u);
}

CAF_TEST(a new heartbeat travels as a delta and other changes as a row) {
  auto ids = member_ids(3);
  member_table ahead{ids, 0};
  member_table behind{ids, 1};
  auto row = row_of(ids[2], 5, 1);
  for (auto* table : {&ahead, &behind})
    table->merge(row, 1);
  auto request = [&] {
    gossip_message in;
    in.short_digests = {{2, fingerprint(behind.row(2)), behind.row(2).version}};
    return ahead.answer(in);
  };
  CAF_CHECK(request().empty());
  row.version = row.heartbeat = 2;
  row.carriers_ms = 77;
  row.told.disk_free = 78;
  ahead.merge(row, 1);
  auto reply = request();
  CAF_REQUIRE(reply.rows.empty() && reply.deltas.size() == 1);
  CAF_CHECK(behind.merge(reply.deltas[0], 9) == member_table::outcome::newer);
  CAF_CHECK_EQUAL(behind.row(2).carriers_ms, 77u);
  CAF_CHECK_EQUAL(behind.row(2).told.disk_free, 78u);
  CAF_CHECK_EQUAL(behind.life_of(2).heartbeat, 2u);
  CAF_CHECK_EQUAL(behind.renewed_ms(2), 9u);
  CAF_CHECK(behind.merge(reply.deltas[0], 9) == member_table::outcome::old);
  row.version = 3;
  row.moving.adopted = 4;
  ahead.merge(row, 1);
  auto misfit = delta_of(row, {2, fingerprint(row), 3});
  CAF_CHECK(behind.merge(misfit, 9) == member_table::outcome::old);
  misfit.of.member = 3;
  CAF_CHECK(behind.merge(misfit, 9) == member_table::outcome::refused);
  reply = ahead.answer(behind.answer(request()));
  CAF_REQUIRE(reply.deltas.empty() && reply.rows.size() == 1);
  CAF_CHECK_EQUAL(reply.rows[0].moving.adopted, 4u);
}

CAF_TEST(a row that lost fields in an older node is replaced whole) {
  auto ids = member_ids(3);
  member_table complete{ids, 0};
  member_table stripped{ids, 1};
  auto row = row_of(ids[2], 5, 1);
  stripped.merge(row, 1);
  row.version = 2;
  row.build = "0.3.0-1a2b3c4";
  complete.merge(row, 1);
  gossip_message in;
  in.short_digests = {{2, fingerprint(stripped.row(2)), 1}};
  auto reply = complete.answer(stripped.answer(complete.answer(in)));
  CAF_REQUIRE_EQUAL(reply.rows.size(), 1u);
  CAF_CHECK_EQUAL(reply.rows[0].build, row.build);
}

CAF_TEST(who is given the place of another begins with nothing) {
  auto ids = member_ids(4);
  auto old = ids[1];
  membership aut{{}, {ids.begin(), ids.begin() + 3}, 0, 100, 1, 10'000};
  gossip_message in;
  in.rows = {row_of(old, 7, 5), row_of(ids[2], 7, 5)};
  in.rows[0].moving.settled = 4;
  aut.receive(in, 10'000);
  aut.refused(1, true);
  aut.refresh(10'000, 1'000'000);
  CAF_CHECK(aut.view().members[1].state == health::suspect);
  std::vector<uuid> now{ids[0], ids[3], ids[2]};
  aut.grow(now, {}, 10'000);
  CAF_CHECK(aut.refresh(10'000, 1'000'000));
  CAF_CHECK(aut.view().members[1].state == health::up);
  CAF_CHECK_EQUAL(aut.view().members[1].run, 0u);
  CAF_CHECK_EQUAL(aut.view().members[1].moving.settled, 0u);
  CAF_CHECK_EQUAL(aut.view().members[2].run, 7u);
  // What is still told of the old one is of nobody.
  in.rows[0].version = 6;
  aut.receive(in, 10'000);
  CAF_CHECK_EQUAL(aut.table().row(1).run, 0u);
  in.rows[0].id = ids[3];
  aut.receive(in, 10'000);
  CAF_CHECK_EQUAL(aut.table().row(1).run, 7u);
}

CAF_TEST(each member is watched by six others or by all) {
  for (size_t n : {1, 2, 3, 6, 7, 8, 20, 1000}) {
    watch_circle circle{member_ids(n)};
    const auto expected = std::min<size_t>(6, n - 1);
    std::map<member_index, size_t> watchers;
    for (size_t i = 0; i < n; ++i) {
      auto me = static_cast<member_index>(i);
      auto list = circle.watched_by(me);
      CAF_CHECK_EQUAL(list.size(), expected);
      for (auto m : list) {
        CAF_CHECK(m != me);
        CAF_CHECK(circle.watches(me, m));
        ++watchers[m];
      }
    }
    for (size_t i = 0; i < n && n > 1; ++i)
      CAF_CHECK_EQUAL(watchers[static_cast<member_index>(i)], expected);
  }
}

CAF_TEST(who watches whom does not depend on the order of the members) {
  auto ids = member_ids(20);
  watch_circle circle{ids};
  auto turned = ids;
  std::reverse(turned.begin(), turned.end());
  watch_circle other{turned};
  for (member_index w = 0; w < 20; ++w)
    for (member_index m = 0; m < 20; ++m)
      CAF_CHECK_EQUAL(circle.watches(w, m),
                      other.watches(static_cast<member_index>(19 - w),
                                    static_cast<member_index>(19 - m)));
}

} // namespace member_table_test
