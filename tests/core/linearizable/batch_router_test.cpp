// Lanes, timeouts and stale reads of the router.

#define CAF_SUITE core.batch_router

#include "covey/core/base/request_hold.hpp"
#include "covey/core/linearizable/batch_router.hpp"

#include <caf/test/unit_test.hpp>

namespace batch_router_test {

using namespace covey::core;
using kind = batch_response::kind;
using sent_batch = std::pair<member_index, batch>;

namespace {

constexpr partition_id partition{1, 0};
constexpr member_index leader = 0;
constexpr member_index neighbour = 1;

struct fixture {
  fixture() {
    router.on_leader(partition, leader, 1, now_ms);
  }

  void submit(bool writes, bool may_be_stale = false, bool is_bulk = false) {
    routed_request x{
      ++tickets, writes, now_ms + 60'000, {{}, std::string{"x"}}};
    x.may_be_stale = may_be_stale;
    x.is_bulk = is_bulk;
    router.submit(partition, std::move(x), now_ms);
  }
  void hold(std::string operation = "x") {
    routed_request x{
      ++tickets, true, now_ms + request_hold_ms, {{}, std::move(operation)}};
    x.is_held = true;
    router.submit(partition, std::move(x), now_ms);
  }
  /// Ticks without a response. Returns the tickets that have completed.
  std::vector<uint64_t> stall(uint64_t duration_ms) {
    for (auto end_ms = now_ms + duration_ms; now_ms < end_ms;) {
      now_ms += 50;
      router.tick(now_ms);
      has_probed = !router.take_batches(now_ms).empty();
    }
    std::vector<uint64_t> result;
    for (const auto& x : router.take_completions())
      result.push_back(x.ticket);
    return result;
  }
  /// Without the batches that ask who leads.
  std::vector<sent_batch> take() {
    std::vector<sent_batch> result;
    for (auto& x : router.take_batches(now_ms))
      if (!x.second.items.empty())
        result.push_back(std::move(x));
    return result;
  }
  sent_batch take_one() {
    auto all = take();
    CAF_REQUIRE_EQUAL(all.size(), 1U);
    return all.front();
  }
  void respond(const sent_batch& to, kind what,
               const std::vector<operation_status>& statuses = {}) {
    std::string results;
    byte_writer out{results};
    for (auto status : statuses)
      write_result(out, {status, {}, {}});
    router.on_response(
      to.first,
      {partition, to.second.lane, to.second.number, what, 1, leader, results},
      now_ms);
  }
  /// Submits a request every 10 ms, and counts the batches.
  size_t count_batches(bool writes, size_t requests) {
    size_t result = 0;
    for (size_t i = 0; i < requests; ++i, now_ms += 10) {
      submit(writes);
      for (const auto& [to, x] : take()) {
        CAF_CHECK_EQUAL(x.writes, writes);
        ++result;
      }
    }
    return result;
  }

  uint64_t now_ms = 1000;
  uint64_t tickets = 0;
  uint64_t numbers = 0;
  /// In the last tick of `stall`.
  bool has_probed = false;
  std::optional<member_index> second_neighbour;
  batch_router router{
    {},
    [](const partition_id&) {
      return std::vector<member_index>{leader, neighbour};
    },
    [this] {
      return batch_number{1, ++numbers};
    },
    [this](const partition_id&, auto, std::optional<member_index> avoided) {
      return avoided == neighbour ? second_neighbour : std::optional{neighbour};
    }};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(router_tests, fixture)

CAF_TEST(nearby members share two lanes) {
  CAF_CHECK_EQUAL(count_batches(true, 20), 2U);
  CAF_CHECK_EQUAL(count_batches(false, 20), 2U);
}

CAF_TEST(no request waits for the round trip of an earlier distant one) {
  router.tick(now_ms, 160);
  CAF_CHECK_EQUAL(count_batches(true, 20), 20U);
  CAF_CHECK_EQUAL(count_batches(false, 100), 32U);
}

CAF_TEST(a batch is not sent again while the link is delivering) {
  submit(true);
  take_one();
  auto run = [this](bool is_transferring) {
    size_t copies = 0;
    for (auto end_ms = now_ms + 1500; now_ms < end_ms; now_ms += 50) {
      router.on_leader(partition, leader, 1, now_ms);
      router.tick(now_ms, 0, [=](member_index) {
        return is_transferring;
      });
      copies += take().size();
    }
    return copies;
  };
  CAF_CHECK_EQUAL(run(true), 0U);
  CAF_CHECK_EQUAL(run(false), 1U);
}

CAF_TEST(slices of long reads travel alone and leave lanes for other reads) {
  for (int i = 0; i < 10; ++i)
    submit(false, false, true);
  auto slices = take();
  CAF_REQUIRE_EQUAL(slices.size(), 2U);
  CAF_CHECK(slices[0].second.is_bulk && slices[0].second.items.size() == 1);
  submit(false);
  CAF_CHECK(!take_one().second.is_bulk);
}

CAF_TEST(only the stale reads that a replica defers go to the leader) {
  submit(false, true);
  submit(false, true);
  auto stale = take_one();
  CAF_CHECK(stale.first == neighbour && stale.second.may_be_stale);
  respond(stale, kind::executed,
          {operation_status::ok, operation_status::deferred});
  CAF_CHECK_EQUAL(router.take_completions().size(), 1U);
  auto strong = take_one();
  CAF_CHECK(strong.first == leader && !strong.second.may_be_stale);
  submit(false, true);
  CAF_CHECK_EQUAL(take_one().first, neighbour);
}

CAF_TEST(a replica that refuses or is lost is avoided for a while) {
  submit(false, true);
  respond(take_one(), kind::refused);
  submit(false, true);
  auto strong = take_one();
  CAF_CHECK(strong.first == leader && strong.second.items.size() == 2);
  now_ms += 500;
  submit(false, true);
  CAF_CHECK_EQUAL(take_one().first, neighbour);
  router.peer_lost(neighbour, {}, now_ms);
  CAF_CHECK_EQUAL(take_one().first, leader);
}

CAF_TEST(a refused read tries one more replica before the leader) {
  second_neighbour = 7;
  submit(false, true);
  respond(take_one(), kind::refused);
  auto second = take_one();
  CAF_CHECK(second.first == 7 && second.second.may_be_stale);
  respond(second, kind::refused);
  CAF_CHECK_EQUAL(take_one().first, leader);
}

CAF_TEST(stale reads need no leader) {
  submit(false);
  router.peer_lost(leader, {}, now_ms);
  now_ms += 3000;
  submit(false, true);
  auto stale = take_one();
  router.tick(now_ms);
  auto failed = router.take_completions();
  CAF_REQUIRE_EQUAL(failed.size(), 1U);
  CAF_CHECK_EQUAL(failed.front().ticket, 1U);
  respond(stale, kind::executed, {operation_status::ok});
  CAF_CHECK(router.take_completions().at(0).what
            == routed_completion::kind::done);
}

CAF_TEST(a held request outlasts a stall and keeps its batch number) {
  hold();
  submit(true);
  auto first = take_one();
  CAF_CHECK_EQUAL(stall(request_hold_ms - 100), std::vector<uint64_t>{2});
  CAF_CHECK(has_probed);
  router.on_leader(partition, neighbour, 2, now_ms);
  auto again = take_one();
  CAF_CHECK(again.first == neighbour
            && again.second.number == first.second.number);
  respond(again, kind::executed, {operation_status::ok, operation_status::ok});
  auto done = router.take_completions();
  CAF_REQUIRE_EQUAL(done.size(), 1U);
  CAF_CHECK(done[0].ticket == 1
            && done[0].what == routed_completion::kind::done);
}

CAF_TEST(
  once an outage has outlasted the hold time held requests fail at once) {
  router.peer_lost(leader, {}, now_ms);
  hold();
  CAF_CHECK(stall(request_hold_ms - 50).empty());
  CAF_CHECK_EQUAL(stall(100), std::vector<uint64_t>{1});
  hold();
  CAF_CHECK_EQUAL(stall(50), std::vector<uint64_t>{2});
}

CAF_TEST(after a stall only its caller sends a blocking operation) {
  auto pop = encode_operation(
    command_list{command_mode::blocking, {}, {{"brpop", "k", "0"}}});
  for (uint64_t duration_ms : {100U, 5000U}) {
    router.peer_lost(leader, {}, now_ms);
    hold(pop);
    hold();
    CAF_CHECK(stall(duration_ms).empty());
    router.on_leader(partition, leader, 1, now_ms);
    auto returned = router.take_completions();
    auto sent = take_one();
    CAF_REQUIRE_EQUAL(returned.size(), duration_ms == 100 ? 0U : 1U);
    CAF_CHECK_EQUAL(sent.second.items.size(), 2 - returned.size());
    for (const auto& x : returned)
      CAF_CHECK(x.result.status == operation_status::deferred);
    respond(sent, kind::executed, {operation_status::ok, operation_status::ok});
    router.take_completions();
  }
}

CAF_TEST(an unlogged result counts only if no other copy can run) {
  auto submit_poll = [this] {
    routed_request x{++tickets, true, now_ms + 60'000, {{}, std::string{"x"}}};
    x.may_go_unlogged = true;
    router.submit(partition, std::move(x), now_ms);
    return take_one();
  };
  auto only = submit_poll();
  CAF_CHECK(only.second.may_go_unlogged);
  respond(only, kind::unlogged, {operation_status::ok});
  CAF_CHECK_EQUAL(router.take_completions().size(), 1U);
  auto first = submit_poll();
  router.on_leader(partition, neighbour, 2, now_ms);
  auto second = take_one();
  CAF_CHECK(!second.second.may_go_unlogged);
  respond(first, kind::unlogged, {operation_status::ok});
  CAF_CHECK(router.take_completions().empty());
  respond(second, kind::executed, {operation_status::ok});
  CAF_CHECK_EQUAL(router.take_completions().size(), 1U);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace batch_router_test
