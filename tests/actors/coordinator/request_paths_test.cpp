// The parts of the coordinator, each driven directly and without its actor.

#define CAF_SUITE actors.request_paths

#include "covey/actors/coordinator/forward_path.hpp"
#include "covey/actors/coordinator/read_path.hpp"
#include "covey/actors/coordinator/scan_path.hpp"
#include "covey/actors/coordinator/write_fanout.hpp"
#include "covey/actors/coordinator/write_path.hpp"
#include "covey/core/leaderless/quorums/scan_page.hpp"
#include "covey/tests/actors/coordinator/coordinator_fixture.hpp"
#include "covey/tests/core/failed_check.hpp"

namespace request_paths_test {

using namespace covey;

namespace {

struct fixture : test::node_fixture {
  fixture() {
    cx.router.set_link(1, play_replica().handle);
    cx.router.set_link(2, play_replica().handle);
  }
  pending_request& pending(client_verb verb) {
    ticket t;
    auto& r = *requests.add(t);
    r.own = t;
    r.verb = verb;
    r.key = "k";
    r.level = {core::consistency_level::quorum, 0};
    r.started_us = now_us;
    r.deadline_us = now_us + 1'000'000;
    CAF_REQUIRE(cx.planner.locate(r, core::keyspace_id("default")));
    return r;
  }
  const core::requirement& need(const pending_request& r) {
    return *cx.planner.requirement(r);
  }
  /// The queued operations, of which there must be `count`.
  std::vector<replica_op> sent(size_t count) {
    std::vector<replica_op> all;
    cx.router.take_batches([&](auto, const auto&, const auto& ops) {
      all.insert(all.end(), ops.begin(), ops.end());
    });
    CAF_REQUIRE_EQUAL(all.size(), count);
    return all;
  }
  std::vector<client_answer> responses(size_t count) {
    std::vector<client_answer> all;
    cx.responses.take_batches([&](const auto&, auto batch) {
      all = std::move(batch);
    });
    CAF_REQUIRE_EQUAL(all.size(), count);
    return all;
  }
  template <class Path>
  next_step reply(Path& path, const replica_op& op, answer_kind kind,
                  std::string bytes = {}) {
    replica_answer a;
    a.kind = kind;
    a.bytes = std::move(bytes);
    a.dot = {5, 1};
    auto t = ticket::unpack(op.id);
    return path.on_response(*requests.find(t), t, a);
  }

  path_context cx{node, {}, {play_replica().handle}};
  request_table<pending_request> requests;
  update_path updates{cx};
  std::string record = test::coordinator_fixture::record_of({{5, 1}});
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(request_paths_tests, fixture)

CAF_TEST(the router ranks this node first and a slow replica last) {
  auto list = homes_of("default", "k");
  for (core::member_index slow = 1; slow <= 2; ++slow) {
    cx.router.latencies().reset(3 - slow);
    cx.router.latencies().add_read(slow, 50'000);
    auto order = cx.router.rank(list);
    CAF_CHECK_EQUAL(list[*order.begin()], 0u);
    CAF_CHECK_EQUAL(list[*(order.end() - 1)], slow);
  }
}

CAF_TEST(the router waits only for the first connection of a replica) {
  auto list = homes_of("default", "k");
  replica_router fresh{node, {}, 1000};
  CAF_CHECK(fresh.expects_replica(list, now_us + 999));
  CAF_CHECK(!fresh.expects_replica(list, now_us + 1000));
  cx.router.set_link(1, replica_actor{});
  CAF_CHECK(!cx.router.expects_replica(list, now_us));
}

CAF_TEST(the planner names the replicas that a level lacks) {
  auto& r = pending(client_verb::get);
  cx.router.set_link(1, replica_actor{});
  auto own = core::only(*cx.router.own_place(r.list));
  CAF_CHECK_EQUAL(
    cx.planner.explain(r, need(r), own),
    "QUORUM needs 2 of 3 replicas, 1 responded (n2: not connected)");
  r.level = {core::consistency_level::number, 4};
  CAF_CHECK(cx.planner.requirement(r) == nullptr);
}

CAF_TEST(a rejected retry may have been written) {
  auto& r = pending(client_verb::put);
  r.maybe_written = true;
  cx.responses.reject(r, errc::overloaded);
  CAF_CHECK(responses(1)[0].maybe_written);
}

CAF_TEST(a write shares one buffer and finishes with its last replica) {
  write_path path{cx, updates};
  auto& r = pending(client_verb::put);
  auto op = request(client_verb::put, "k", "v");
  path.start(r, op, need(r));
  auto local = sent(1)[0];
  reply(path, local, answer_kind::committed, record);
  auto remote = sent(2);
  CAF_CHECK(remote[0].payload().data() == remote[1].payload().data());
  reply(path, local, answer_kind::durable);
  responses(0);
  CAF_CHECK(reply(path, remote[0], answer_kind::durable) == next_step::wait);
  CAF_CHECK(responses(1)[0].code == errc::none);
  CAF_CHECK(reply(path, remote[1], answer_kind::durable) == next_step::finish);
}

CAF_TEST(a write that meets a full disk is forwarded with its value) {
  write_path path{cx, updates};
  auto& r = pending(client_verb::put);
  auto op = request(client_verb::put, "k", "v");
  path.start(r, op, need(r));
  auto full = refusal(sent(1)[0].id, errc::disk_full);
  CAF_REQUIRE(path.on_response(r, ticket::unpack(full.id), full)
              == next_step::forward);
  CAF_CHECK(r.as<early_put>().op.payload() == "v");
}

CAF_TEST(forwarding tries each other replica once) {
  forward_path path{cx};
  auto& r = pending(client_verb::put);
  auto op = request(client_verb::put, "k", "v");
  path.start(r, op);
  CAF_CHECK(reply(path, sent(1)[0], answer_kind::failed) == next_step::wait);
  CAF_CHECK(reply(path, sent(1)[0], answer_kind::failed) == next_step::finish);
  CAF_CHECK(responses(1)[0].maybe_written);
}

CAF_TEST(a local hint does not count towards the level) {
  hint_sender hints{cx};
  auto& r = pending(client_verb::put);
  for (core::member_index m = 1; m <= 2; ++m) {
    cx.router.set_link(m, replica_actor{});
    auto& put = r.kind.emplace<pending_put>(need(r), false, r.home_count());
    CAF_CHECK_EQUAL(hints.assign_fallbacks(r), m == 1);
    CAF_CHECK_EQUAL(put.absent, cx.router.unreachable(r.list));
  }
}

CAF_TEST(gets share reads until those are sent and then share repairs) {
  read_path path{cx, requests, updates};
  for (int i = 0; i < 3; ++i) {
    auto& r = pending(client_verb::get);
    path.start(r, need(r));
    if (i == 1)
      path.on_flush();
  }
  auto reads = sent(4);
  for (size_t i = 0; i < reads.size(); ++i)
    reply(path, reads[i], answer_kind::record, i < 2 ? "" : record);
  auto repair = sent(1)[0];
  CAF_CHECK(repair.payload() == record);
  CAF_CHECK(reply(path, repair, answer_kind::durable) == next_step::finish);
  for (const auto& a : responses(3))
    CAF_CHECK_EQUAL(a.values, std::vector<std::string>{"v5"});
  CAF_CHECK_EQUAL(requests.size(), 1u);
}

CAF_TEST(a scan finishes when a quorum has sent its page) {
  scan_path path{cx, requests};
  auto& r = pending(client_verb::scan);
  path.start(r, {}, need(r));
  auto ops = sent(2);
  std::string rows;
  core::append_row(rows, "x", record);
  auto page = core::encode_page(core::slot_count, {}, rows);
  CAF_CHECK(reply(path, ops[0], answer_kind::page, page) == next_step::wait);
  CAF_CHECK(reply(path, ops[1], answer_kind::page, page) == next_step::finish);
  CAF_CHECK_EQUAL(responses(1)[0].entries.size(), 1u);
}

CAF_TEST(only a well formed mutation starts a round) {
  client_mutate mutation;
  mutation.command = std::string{"\xff"};
  updates.start(pending(client_verb::put), mutation);
  CAF_CHECK(responses(1)[0].code == errc::bad_message);
  mutation.command = core::encode(std::vector<std::string>{"incr", "k"});
  updates.start(pending(client_verb::put), mutation);
  updates.advance();
  for (const auto& op : sent(3))
    CAF_CHECK(op.is<replica_prepare>());
}

CAF_TEST(each broken invariant of a request fails a check) {
  using core::test::fails_check;
  auto& r = pending(client_verb::put);
  auto check = [&] {
    r.check_invariants();
  };
  CAF_CHECK(fails_check("monostate", check));
  auto& put = r.kind.emplace<pending_put>(need(r), false, r.home_count());
  CAF_CHECK(fails_check("put.committed()", [&] {
    write_to_replicas(cx, r, put.progress.all());
  }));
  put.phase = pending_put::replicating{core::shared_bytes::copy_of(record)};
  check();
  put.progress.close();
  CAF_CHECK(fails_check("record().empty()", check));
  while (r.plan < ticket::max_plan)
    r.next_plan();
  CAF_CHECK(fails_check("max_plan", [&] {
    r.next_plan();
  }));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace request_paths_test
