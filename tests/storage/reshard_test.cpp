// Rewriting a store with another number of shards or from an old layout, on
// real files.

#define CAF_SUITE storage.reshard

#include "covey/core/leaderless/records/forgotten_requests.hpp"
#include "covey/storage/directory_lock.hpp"
#include "covey/storage/file_system.hpp"
#include "covey/storage/migration/old_layouts.hpp"
#include "covey/storage/migration/store_reader.hpp"
#include "covey/storage/migration/store_swap.hpp"
#include "covey/storage/wiredtiger/files.hpp"
#include "covey/storage/wiredtiger/trees.hpp"
#include "covey/tests/storage/sample_store.hpp"
#include "covey/tests/storage/temporary_directory.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>

namespace reshard_test {

using namespace covey;
using namespace covey::storage;
using namespace covey::storage::test;

namespace {

struct fixture {
  std::unique_ptr<data_directory> open() {
    failure error;
    auto result = data_directory::open(
      sample_options(path, stored_shards(path).value()), error);
    CAF_REQUIRE_EQUAL(error.text, "");
    return result;
  }

  void create(uint32_t shards, const store_rows& more = {}) {
    std::filesystem::remove_all(path);
    auto options = sample_options(path, shards);
    failure error;
    auto store = data_directory::open(options, error);
    CAF_REQUIRE_EQUAL(error.text, "");
    write_sample(*store);
    put_rows(store->engine(), more);
  }

  void change_to(uint32_t shards) {
    CAF_REQUIRE_EQUAL(
      data_directory::rewrite(sample_options(path, shards), {}).text, "");
    CAF_REQUIRE(stored_shards(path) == shards);
  }

  store_rows with_prefix(const std::string& prefix) {
    store_rows result;
    for (const auto& [at, value] : all_rows(open()->engine()))
      if (at.first == system_table && at.second.rfind(prefix, 0) == 0)
        result[at] = value;
    return result;
  }

  /// One shard with one record, as release 0.4.0 leaves it.
  void create_with_rows_tree(const std::vector<std::string>& keys) {
    auto options = sample_options(path, 1);
    failure error;
    put_rows(data_directory::open(options, error)->engine(),
             {{{0, record_key(0, 0, 1, "kept")}, "record"}});
    auto connection = wiredtiger_connection::open(options.engine, error);
    CAF_REQUIRE_EQUAL(error.text, "");
    wiredtiger_session trees{*connection};
    CAF_REQUIRE_EQUAL(
      create_tree(trees.handle(), options.engine, partition_rows_table), 0);
    trees.begin();
    trees.remove(system_table, "manifest/rows");
    for (const auto& key : keys)
      trees.append("table:rows", key, "row");
    CAF_REQUIRE(trees.commit() == status::ok);
    CAF_REQUIRE(
      write_layout(options.engine, {"covey store 2", "runs"}).empty());
  }

  /// The values of the records and the partitions' rows of a current store.
  std::string stored_values() {
    std::string result;
    for (const auto& [at, value] : all_rows(open()->engine()))
      result += at.first == system_table ? "" : value + ' ';
    CAF_CHECK(stored_format(path).title == current_format.title);
    CAF_CHECK(!file_exists(path + "/rows.wt"));
    return result;
  }

  /// Checks that a store of two shards was not rewritten.
  void check_refused(const failure& error, const std::string& words) {
    CAF_CHECK_NOT_EQUAL(error.text.find(words), std::string::npos);
    CAF_CHECK(error.kind != failure_kind::damage);
    CAF_CHECK(!has_unfinished_swap(path));
    CAF_CHECK(holds_exactly(open()->engine(), sample_rows(2, 42)));
  }

  temporary_directory place;
  std::string path = place / "store";
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(reshard_tests, fixture)

CAF_TEST(every row moves to the shard of its slot) {
  create(2);
  auto first_run = open()->run();
  for (uint32_t shards : {7U, 3U, 1U}) {
    change_to(shards);
    auto store = open();
    CAF_CHECK(holds_exactly(store->engine(), sample_rows(shards)));
    CAF_CHECK_EQUAL(store->flushed_commits(),
                    2 * sample_commits_per_shard + sample_raft_commits);
    const auto& runs = store->earlier_runs();
    CAF_CHECK_EQUAL(std::count(runs.begin(), runs.end(), first_run), 1);
  }
}

CAF_TEST(an empty tree of rows is replaced without a rewrite) {
  create_with_rows_tree({});
  CAF_CHECK_EQUAL(stored_values(), "record ");
  // A rewrite would have put the record into a segment.
  CAF_CHECK(!file_exists(path + "/run.0.1.wt"));
}

CAF_TEST(rows in a tree are read as they are until a rewrite) {
  create_with_rows_tree({"a", "b"});
  auto options = sample_options(path, 1);
  failure error;
  CAF_CHECK(data_directory::open(options, error) == nullptr);
  CAF_CHECK(error.kind == failure_kind::old_layout);
  auto reader = open_store_reader(options.engine, error);
  CAF_REQUIRE_EQUAL(error.text, "");
  CAF_CHECK_EQUAL(all_rows(*reader).count({partition_rows_table, "b"}), 1U);
  reader.reset();
  CAF_CHECK(stored_format(path).title != current_format.title);
  change_to(1);
  CAF_CHECK_EQUAL(stored_values(), "record row row ");
}

CAF_TEST(an older title in the layout loses no row) {
  create(2);
  auto options = sample_options(path, 2);
  CAF_REQUIRE(write_layout(options.engine, {"covey store 2", "runs"}).empty());
  CAF_CHECK(holds_exactly(open()->engine(), sample_rows(2, 42)));
  CAF_REQUIRE(write_layout(options.engine, {"covey store 1", "btree"}).empty());
  change_to(2);
  CAF_CHECK(holds_exactly(open()->engine(), sample_rows(2)));
}

CAF_TEST(incarnations and Bloom filters are not inherited) {
  store_rows more;
  for (uint32_t shard : {0U, 1U, 2U})
    for (const auto& row :
         {shard_state_row(shard), "filter/" + std::to_string(shard) + "/"})
      more[{system_table, row}] = "of the old shard";
  create(3, more);
  change_to(2);
  CAF_CHECK(holds_exactly(open()->engine(), sample_rows(2)));
}

CAF_TEST(saved trees count only if all old shards had the same format) {
  create(2, {{{system_table, trees_row(1)}, "another"}});
  change_to(1);
  CAF_CHECK(with_prefix("trees/").empty());
}

CAF_TEST(hint totals describe the hints and marks of each new shard) {
  create(2);
  change_to(3);
  for (uint32_t shard = 0; shard < 3; ++shard) {
    auto hints = with_prefix(hint_prefix(shard, sample_peer));
    uint64_t bytes = 0;
    for (const auto& [at, value] : hints)
      bytes += at.second.size() + value.size();
    auto row = with_prefix(hint_totals_row(shard)).begin()->second;
    core::byte_reader in{row};
    CAF_CHECK_EQUAL(in.u8(), 2);
    // The sample has as many marks as hints.
    CAF_CHECK_EQUAL(in.u64(), hints.size());
    CAF_CHECK_EQUAL(in.u64(), 5000 + core::first_slot_of(shard, 3));
    in.raw(2 * sizeof(uint64_t));
    CAF_CHECK_EQUAL(in.u64() + in.u64(), hints.size());
    CAF_CHECK_EQUAL(in.raw(in.remaining()),
                    as_u64(sample_peer.high) + as_u64(sample_peer.low)
                      + as_u64(hints.size()) + as_u64(bytes));
  }
}

CAF_TEST(a shard remembers the evicted requests of its predecessors) {
  store_rows saved;
  for (uint32_t shard : {0U, 1U}) {
    // Generations of two requests: the last three requests are still known.
    core::forgotten_requests requests{0, 2};
    for (uint64_t i = 1; i <= 5; ++i) {
      core::executed_request entry;
      entry.request = {shard + 1, i};
      requests.remember(entry);
      auto row = requests.to_save().value();
      saved[{system_table, forgotten_row(shard, row.place)}] = row.bytes;
      requests.committed(0);
    }
  }
  auto known_to = [this](uint32_t shard) {
    std::vector<std::string> values;
    for (const auto& [at, value] : with_prefix(forgotten_prefix(shard)))
      values.push_back(value);
    core::forgotten_requests requests{0};
    requests.restore(values);
    std::string result;
    for (uint64_t old : {1U, 2U})
      for (uint64_t i = 1; i <= 5; ++i)
        result += requests.find({old, i}) ? 'x' : '-';
    return result;
  };
  create(2, saved);
  change_to(3);
  CAF_CHECK_EQUAL(known_to(0), "--xxx-----");
  CAF_CHECK_EQUAL(known_to(1), "--xxx--xxx");
  CAF_CHECK_EQUAL(known_to(2), "-------xxx");
  change_to(1);
  CAF_CHECK_EQUAL(known_to(0), "--xxx--xxx");
  CAF_CHECK_EQUAL(with_prefix("forgotten/").size(), 6U);
}

CAF_TEST(other files in the directory stay) {
  create(1);
  failure error;
  for (const auto* name : {"/MEMBER", "/DOUBT", "/covey.log"})
    CAF_REQUIRE(replace_file(path + name, name, error));
  change_to(2);
  for (const auto* name : {"/MEMBER", "/DOUBT", "/covey.log"})
    CAF_CHECK_EQUAL(read_file(path + name, error).value_or(""), name);
  CAF_CHECK(!file_exists(staging_directory(path)));
}

CAF_TEST(a refused or cancelled rewrite leaves the old store) {
  create(2);
  auto options = sample_options(path, 4);
  auto cancel_midway = [this](uint64_t, uint64_t bytes) {
    failure error;
    CAF_CHECK(directory_lock::acquire(path, error) == nullptr);
    return bytes < 500'000;
  };
  check_refused(data_directory::rewrite(options, cancel_midway), "cancelled");
  auto store = open();
  auto in_use = data_directory::rewrite(options, {});
  store.reset();
  check_refused(in_use, "in use");
  // An eighth of this is enough to open the store.
  options.engine.min_free_mb = 2 * (free_bytes(path).value() >> 20);
  check_refused(data_directory::rewrite(options, {}), "MB of free disk space");
  options = sample_options(path, 4);
  options.member = {8, 8};
  check_refused(data_directory::rewrite(options, {}), "belongs to member");
}

CAF_TEST(lost writes are detected before and after a rewrite) {
  auto lose_a_commit = [this](uint64_t commits) {
    put_rows(open()->engine(),
             {{{system_table, sequence_row(0)}, as_u64(commits - 1)}});
  };
  create(2);
  lose_a_commit(sample_commits_per_shard);
  CAF_CHECK(data_directory::rewrite(sample_options(path, 3), {}).kind
            == failure_kind::damage);
  CAF_CHECK(stored_shards(path) == 2U);
  create(2);
  change_to(3);
  failure error;
  auto marks = marker_file::open(path, error).value().read().value();
  CAF_CHECK_EQUAL(marks.flushed,
                  (std::vector<uint64_t>{2 * sample_commits_per_shard, 0, 0}));
}

CAF_TEST(a swap whose new store is gone removes nothing) {
  create(1);
  failure error;
  CAF_REQUIRE(
    replace_file(path + "/LAYOUT", "covey store swap: removing\n", error));
  CAF_CHECK(data_directory::open(sample_options(path, 1), error) == nullptr);
  CAF_CHECK(error.kind == failure_kind::mend);
  CAF_CHECK(recover_from_rewrite(path).kind == failure_kind::damage);
  CAF_CHECK(file_exists(path + "/system.wt"));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace reshard_test
