// The comparison of a damaged range with peers, and operations that meet it.

#define CAF_SUITE core.row_repair

#include "covey/core/base/hash.hpp"
#include "covey/core/linearizable/repair/chunk_repair.hpp"
#include "covey/tests/core/linearizable/executor_fixture.hpp"

#include <caf/test/unit_test.hpp>

namespace row_repair_test {

using namespace covey;
using namespace covey::core;
using kind = rows_reply::kind;
using outcome = chunk_repair::outcome;

namespace {

row_chunk chunk_of(std::map<std::string, std::string, std::less<>> rows) {
  core::test::memory_rows stored;
  stored.rows = std::move(rows);
  return read_chunk(stored, "a", "z");
}

chunk_repair repair_with_two_peers() {
  auto own = chunk_of({{"b", "old"}, {"c", "deleted"}, {"d", "1"}, {"x", "2"}});
  return {{7, 1, 10, "a", "z", hash64(own.rows)}, own, {1, 2}, 0};
}

/// Fails the reads of the rows whose keys end with `unreadable`.
class damaged_rows final : public row_reader {
public:
  explicit damaged_rows(row_reader& inner) : inner_(inner) {}

  std::optional<std::string_view> get(std::string_view key) override {
    if (key.substr(key.size() - std::min(key.size(), unreadable.size()))
        != unreadable)
      return inner_.get(key);
    has_failed_ = true;
    return std::nullopt;
  }
  void scan(std::string_view from, std::string_view to,
            const row_visitor& visit) override {
    inner_.scan(from, to, visit);
  }
  void scan_backwards(std::string_view from, std::string_view to,
                      const row_visitor& visit) override {
    inner_.scan_backwards(from, to, visit);
  }
  bool failed() const override {
    return has_failed_;
  }
  row_damage take_damage() override {
    return std::exchange(has_failed_, false) ? damage : row_damage::none;
  }

  std::string unreadable = "bad";
  row_damage damage = row_damage::repairable;

private:
  row_reader& inner_;
  bool has_failed_ = false;
};

} // namespace

CAF_TEST(the changes cover what the peer has sent and nothing after it) {
  auto x = repair_with_two_peers();
  CAF_CHECK(x.next_peer(0, 1000) == 1);
  CAF_CHECK(!x.next_peer(999, 1000));
  CAF_CHECK(x.next_peer(1000, 1000) == 2);
  auto good = chunk_of({{"b", "new"}, {"d", "1"}, {"e", "missing"}}).rows;
  x.receive(2, {8, kind::rows, 12, "m", good});
  x.receive(2, {7, kind::rows, 12, "c", good});
  CAF_CHECK(x.result() == outcome::open);
  x.receive(2, {7, kind::rows, 12, "m", good});
  CAF_CHECK(x.result() == outcome::found && x.end() == "m"
            && x.awaited() == 12);
  CAF_CHECK(
    x.changes()
    == (row_changes{{"b", "new"}, {"c", std::nullopt}, {"e", "missing"}}));
}

CAF_TEST(only the part that no peer can read is lost) {
  auto x = repair_with_two_peers();
  x.receive(x.next_peer(0, 1000).value(), {7, kind::damaged, 0, "k"});
  x.receive(x.next_peer(0, 1000).value(), {7, kind::damaged, 0, "f"});
  CAF_CHECK(!x.next_peer(0, 1000));
  CAF_CHECK(x.result() == outcome::lost && x.end() == "f");
}

CAF_TEST(a peer that is catching up is asked again) {
  auto x = repair_with_two_peers();
  x.receive(x.next_peer(0, 1000).value(), {7, kind::damaged, 0, "k"});
  x.receive(x.next_peer(0, 1000).value(), {7, kind::unavailable});
  CAF_CHECK(x.next_peer(500, 1000) == 2);
  x.receive(2, {7, kind::same, 11});
  CAF_CHECK(x.result() == outcome::found && x.changes().empty());
  CAF_CHECK_EQUAL(x.end(), "z");
}

CAF_TEST(a damaged peer supplies only the rows that it can get) {
  core::test::memory_rows stored;
  stored.rows = {{"b", "1"}, {"bad", "replaced"}, {"y", "2"}};
  damaged_rows rows{stored};
  auto known
    = read_known_rows(rows, read_chunk(stored, "a", "x"), {"c", "cbad", "y"});
  std::string wanted;
  append_effect(wanted, "b", "1");
  append_effect(wanted, "c", std::nullopt);
  CAF_CHECK(known == wanted && !rows.failed());
}

CAF_TEST(the known rows of all damaged peers are combined) {
  auto failed = repair_with_two_peers();
  failed.receive(failed.next_peer(0, 1000).value(), {7, kind::damaged, 0, "k"});
  failed.receive(failed.next_peer(0, 1000).value(), {7, kind::damaged, 0, "m"});
  CAF_REQUIRE(!failed.next_peer(0, 1000) && failed.result() == outcome::lost);
  overlap_repair x{failed, 8, 0};
  const auto& request = x.request();
  CAF_CHECK(request.range.to == "k"
            && request.keys == (std::vector<std::string>{"b", "c", "d"}));
  auto first = chunk_of({{"b", "new"}, {"h", "beyond the next reply"}}).rows;
  x.receive(1, {7, kind::known, 20, "b", {}});
  x.receive(1, {8, kind::known, 12, "k", first});
  CAF_CHECK(!x.is_done(999, 1000) && x.is_done(1000, 1000));
  std::string second;
  append_effect(second, "c", std::nullopt);
  x.receive(2, {8, kind::known, 11, "g", second});
  CAF_CHECK(x.is_done(0, 1000) && x.end() == "g" && x.awaited() == 12);
  CAF_CHECK(x.changes() == (row_changes{{"b", "new"}, {"c", std::nullopt}}));
}

CAF_TEST_FIXTURE_SCOPE(operations, core::test::executor_fixture)

CAF_TEST(an operation on damaged rows has no effect and spoils no other) {
  damaged_rows rows{stored};
  leader.emplace(rows, options, ++term, index);
  command_list block{
    command_mode::atomic, {}, {{"SET", "a", "1"}, {"GET", "bad"}}};
  CAF_CHECK(run(block).status == operation_status::locked);
  rows.damage = row_damage::lost;
  auto result = run(block);
  CAF_CHECK(result.status == operation_status::storage_failed);
  CAF_CHECK_EQUAL(result.bytes, std::string{lost_rows_text});
  CAF_CHECK_EQUAL(call({"INCR", "a"}).number, 1);
  CAF_CHECK(!rows.failed());
}

CAF_TEST(damage outside an operation stays a failure) {
  damaged_rows rows{stored};
  rows.unreadable = row_key::totals;
  leader.emplace(rows, options, ++term, index);
  call({"INCR", "a"});
  CAF_CHECK(rows.failed());
}

CAF_TEST(an idle lane loses its results and a former member its rows) {
  auto pass = [this](const std::vector<uuid>& members) {
    now_us += options.request_retention_ms * 1000;
    leader->sessions().step(members, now_us / 1000);
    commit();
  };
  call({"SET", "key", "secret"});
  auto last
    = batch_of(command_list{command_mode::pipeline, {}, {{"GETDEL", "key"}}});
  run_batch(last);
  auto has_secret = [this] {
    return std::any_of(stored.rows.begin(), stored.rows.end(),
                       [](const auto& x) {
                         return x.second.find("secret") != std::string::npos;
                       });
  };
  pass({{1, 1}});
  CAF_CHECK(has_secret());
  pass({{1, 1}});
  CAF_CHECK(!has_secret());
  CAF_CHECK(!leader->run({1, 1}, last, context));
  pass({{2, 2}});
  CAF_CHECK_EQUAL(stored.count(row_key::sessions), 1U);
  pass({{2, 2}});
  CAF_CHECK_EQUAL(stored.count(row_key::sessions), 0U);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace row_repair_test
