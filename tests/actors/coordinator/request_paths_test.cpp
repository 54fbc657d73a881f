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

#include <random>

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
    std::optional<uint16_t> slot;
    if (verb == client_verb::scan)
      slot = 0;
    CAF_REQUIRE(cx.planner.locate(r, core::keyspace_id("default"), slot));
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

  /// Runs a get whose replicas hold `records`. `choices` seeds the order of
  /// their responses, their failures and their digests. Adds the operations
  /// that were sent to `log`.
  client_answer run_get(pending_request& r,
                        const std::vector<std::string>& records,
                        uint64_t choices, std::vector<std::string>& log) {
    std::mt19937_64 random{choices};
    auto own = r.own;
    std::vector<replica_op> open;
    for (auto step = reads.start(r, need(r)); step != next_step::finish;) {
      cx.router.take_batches([&](auto, const auto&, const auto& ops) {
        open.insert(open.end(), ops.begin(), ops.end());
      });
      CAF_REQUIRE(!open.empty());
      std::swap(open[random() % open.size()], open.back());
      auto op = std::move(open.back());
      open.pop_back();
      auto t = ticket::unpack(op.id);
      log.push_back(std::to_string(t.place) + std::string{op.payload()});
      const auto& bytes = records[t.place];
      auto a = refusal(op.id, errc::storage_failed);
      if (random() % 8 == 0) {
        a.kind = answer_kind::failed;
      } else if (!op.is<replica_read>()) {
        a.kind = answer_kind::durable;
      } else if (op.as<replica_read>().digest_number != 0
                 && random() % 3 == 0) {
        a.kind = answer_kind::digest;
        a.digest = core::version_hash(
          core::decode_record(bytes).value_or(core::record{}));
      } else {
        a.kind = answer_kind::record;
        a.bytes = bytes;
      }
      step = reads.on_response(r, t, a);
    }
    requests.remove(own);
    reads.on_flush();
    return std::move(responses(1)[0]);
  }
  /// Absent, or up to three siblings that may be deleted or expire about now.
  std::string random_record(std::mt19937_64& random) const {
    const std::string letters = "abcdefghijklmnopqrstuvwxyz";
    core::record r;
    for (auto n = random() % 4 == 0 ? random() % 4 : 1; n > 0; --n) {
      core::write w;
      w.fresh.id = {random() | 1, 1 + random() % 1000};
      w.fresh.stamp = 1 + random() % 10;
      w.fresh.request = {random() % 2 * n, 0};
      w.fresh.tombstone = random() % 5 == 0;
      if (random() % 2 == 0)
        w.fresh.expires_at_ms = now_us / 1000 - 1 + random() % 3;
      if (!w.fresh.tombstone)
        w.fresh.value = std::string_view{letters}.substr(random() % 27);
      if (random() % 2 == 0)
        w.seen = r.seen;
      core::apply(r, w, core::conflict_policy::siblings);
    }
    std::string result;
    if (!r.empty())
      core::encode(r, result);
    return result;
  }

  path_context cx{node, {}, {play_replica().handle}};
  request_table<pending_request> requests;
  update_path updates{cx};
  read_path reads{cx, requests, updates};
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

CAF_TEST(the rank follows changes of links and liveness) {
  auto list = homes_of("default", "k");
  using members = std::vector<core::member_index>;
  auto ranked = [&] {
    members result;
    for (auto place : cx.router.rank(list))
      result.push_back(list[place]);
    return result;
  };
  CAF_CHECK_EQUAL(ranked(), (members{0, 1, 2}));
  core::liveness_view liveness;
  liveness.members.resize(3);
  liveness.members[1].state = core::health::suspect;
  cx.router.set_liveness(std::make_shared<core::liveness_view>(liveness));
  CAF_CHECK_EQUAL(ranked(), (members{0, 2, 1}));
  node->disk.catching_up = true;
  CAF_CHECK_EQUAL(ranked(), (members{2, 0, 1}));
  cx.router.set_link(2, replica_actor{});
  CAF_CHECK_EQUAL(ranked(), (members{0, 1}));
}

CAF_TEST(a cached requirement is not used for another data centre) {
  cx.router.set_view(next_view([](core::epoch& x) {
    x.members[2].data_centre = "far";
  }));
  auto& r = pending(client_verb::get);
  r.level = {core::consistency_level::local_quorum, 0};
  for (int i = 0; i < 2; ++i) {
    r.local.clear();
    CAF_CHECK_EQUAL(need(r).needed(), 2u);
    r.local = "far";
    CAF_CHECK_EQUAL(need(r).needed(), 1u);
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
  const auto& held = *r.as<early_put>().op;
  CAF_CHECK(held.payload() == "v" && held.key == r.key);
  CAF_CHECK(held.level.level == core::consistency_level::quorum);
  CAF_CHECK_EQUAL(held.keyspace, r.keyspace->id);
  CAF_CHECK_EQUAL(held.deadline_us, r.deadline_us);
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
  for (int i = 0; i < 3; ++i) {
    auto& r = pending(client_verb::get);
    reads.start(r, need(r));
    if (i == 1)
      reads.on_flush();
  }
  auto ops = sent(4);
  for (size_t i = 0; i < ops.size(); ++i)
    reply(reads, ops[i], answer_kind::record, i < 2 ? "" : record);
  auto repair = sent(1)[0];
  CAF_CHECK(repair.payload() == record);
  CAF_CHECK(reply(reads, repair, answer_kind::durable) == next_step::finish);
  for (const auto& a : responses(3))
    CAF_CHECK_EQUAL(a.values, std::vector<std::string>{"v5"});
  CAF_CHECK_EQUAL(requests.size(), 1u);
}

CAF_TEST(a plain get sends and returns the same as a general one) {
  size_t plain_results = 0;
  for (uint64_t seed = 1; seed <= 1500; ++seed) {
    std::mt19937_64 random{seed};
    auto ks = keyspace("default");
    ks.policy = seed % 2 == 0 ? core::conflict_policy::lww : ks.policy;
    ks.emptied_us = random() % 4;
    std::vector<std::string> records(3, random_record(random));
    for (auto& x : records)
      if (random() % 6 == 0)
        x = random_record(random);
    core::consistency level{core::consistency_level::number,
                            static_cast<uint32_t>(1 + random() % 3)};
    std::vector<std::string> logs[2];
    auto get = [&](bool accepts_plain) {
      auto& r = pending(client_verb::get);
      r.keyspace = &ks;
      r.level = level;
      r.latest_only = true;
      r.accepts_plain = accepts_plain;
      return run_get(r, records, seed, logs[accepts_plain ? 1 : 0]);
    };
    auto general = get(false);
    auto plain = get(true);
    if (plain.is_plain) {
      ++plain_results;
      plain.values.push_back(plain.reply.str());
      if (plain.plain_expires_at_ms != 0)
        plain.expires_at_ms.push_back(plain.plain_expires_at_ms);
    }
    auto visible = [](const client_answer& a) {
      return std::tuple{a.code,           a.text,     a.values, a.expires_at_ms,
                        a.charge.bytes(), a.answered, a.needed};
    };
    if (general.is_plain || visible(plain) != visible(general)
        || logs[0] != logs[1])
      CAF_FAIL("seed " << seed);
  }
  CAF_CHECK_GREATER(plain_results, 200u);
}

CAF_TEST(a get that needs a version does not share a plain response) {
  for (auto accepts_plain : {true, true, false}) {
    auto& r = pending(client_verb::get);
    r.latest_only = true;
    r.accepts_plain = accepts_plain;
    reads.start(r, need(r));
  }
  for (const auto& op : sent(4))
    reply(reads, op, answer_kind::record, record);
  auto all = responses(3);
  CAF_CHECK(all[0].reply.view() == "v5" && all[1].reply.view() == "v5");
  CAF_CHECK(!all[2].is_plain && all[2].version != 0);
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
