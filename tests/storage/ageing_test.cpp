// What a store keeps of its past: file IDs, deletion markers and deleted
// values.

#define CAF_SUITE storage.ageing

#include "covey/storage/upkeep/upkeep_record.hpp"
#include "covey/storage/wiredtiger/connection.hpp"
#include "covey/tests/storage/file_ids.hpp"
#include "covey/tests/storage/row_store_fixture.hpp"

#include <fstream>
#include <random>
#include <set>
#include <thread>

namespace ageing_test {

using namespace covey::storage;
using namespace covey::storage::test;

namespace {

const std::string secret = "a secret that must leave the disk";

struct fixture : row_store_fixture {
  /// Opening the store for this adds one.
  uint64_t highest_id() {
    close();
    return age_file_ids(options.directory, 0);
  }

  /// Of the blocks that a scan reads.
  uint64_t bytes_read_by_scan(const std::string& prefix) {
    auto before = figure("disk_read_bytes");
    scan(*writer, table, prefix, prefix + "\xff");
    return figure("disk_read_bytes") - before;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(ageing, fixture)

CAF_TEST(neither new files nor restarts raise the highest file id) {
  open_with_runs();
  auto before = highest_id();
  for (int restart = 0; restart < 3; ++restart) {
    open();
    for (int i = 0; i < 10; ++i) {
      fill("k", 50, std::to_string(i));
      flush();
    }
  }
  CAF_CHECK_EQUAL(highest_id(), before);
  open();
  CAF_CHECK(has_all_rows());
}

CAF_TEST(one process takes the ids below the highest one in turn) {
  open();
  close();
  failure error;
  auto connection = wiredtiger_connection::open(options, error);
  CAF_REQUIRE(connection != nullptr);
  auto* session = connection->open_session();
  CAF_REQUIRE(!connection->files.prepare(session));
  const std::string uri = "file:short-lived.wt";
  std::set<uint64_t> ids;
  for (size_t i = 0; i <= file_creator::max_free_ids; ++i) {
    std::string config;
    CAF_REQUIRE_EQUAL(
      connection->files.create(session, uri, "key_format=u", 4096), 0);
    CAF_REQUIRE_EQUAL(read_metadata(session, uri, config), 0);
    ids.insert(std::stoull(config_value(config, "id")));
    CAF_REQUIRE_EQUAL(session->drop(session, uri.c_str(), nullptr), 0);
  }
  CAF_CHECK_EQUAL(ids.size(), file_creator::max_free_ids + 1);
  CAF_CHECK_LESS(*ids.rbegin(), file_creator::reserving_id);
}

CAF_TEST(no checkpoint runs while a start may change the ids) {
  open();
  close();
  options.checkpoint_interval_s = 1;
  failure error;
  auto connection = wiredtiger_connection::open(options, error);
  CAF_REQUIRE(connection != nullptr);
  auto* session = connection->open_session();
  const std::string uri = "file:new.wt";
  CAF_REQUIRE_EQUAL(
    session->create(session, uri.c_str(), "key_format=S,value_format=S"), 0);
  WT_CURSOR* cursor = nullptr;
  CAF_REQUIRE_EQUAL(
    session->open_cursor(session, uri.c_str(), nullptr, nullptr, &cursor), 0);
  cursor->set_key(cursor, "key");
  cursor->set_value(cursor, "value");
  CAF_REQUIRE_EQUAL(cursor->insert(cursor), 0);
  auto has_checkpoint = [&] {
    std::string config;
    CAF_REQUIRE_EQUAL(read_metadata(session, uri, config), 0);
    return config.find("WiredTigerCheckpoint") != std::string::npos;
  };
  std::this_thread::sleep_for(std::chrono::seconds{2});
  CAF_CHECK(!has_checkpoint());
  CAF_REQUIRE(connection->start_checkpoints().empty());
  await(has_checkpoint);
}

CAF_TEST(an aged store gets its ids back and keeps its rows) {
  open_with_runs();
  fill("logged", 10, "value");
  auto before = highest_id();
  CAF_REQUIRE_GREATER(age_file_ids(options.directory, 1'000'000), 1'000'000U);
  open();
  CAF_CHECK(has_all_rows());
  fill("later", 10, "value");
  CAF_CHECK_LESS_OR_EQUAL(highest_id(), before);
  open();
  CAF_CHECK(has_all_rows());
}

CAF_TEST(a scan does not pay for the rows that its range once had) {
  open_with_runs();
  // The large rows keep the share of garbage low.
  fill("large", 600, std::string(50'000, 'v'));
  fill("set", 60'000, "1");
  flush();
  changes gone;
  for (uint64_t i = 0; i < 60'000; ++i)
    if (i % 100 != 0)
      gone[key("set", i)].reset();
  commit(gone);
  await([this] {
    return figure("memtable_bytes") < 100'000
           && bytes_read_by_scan("set") < 100'000;
  });
  CAF_CHECK(has_all_rows());
}

CAF_TEST(a removed range leaves the segments while other rows are written) {
  open_with_runs();
  fill("large", 600, std::string(50'000, 'v'));
  fill("old", 300, secret + std::string(10'000, 'v'));
  flush();
  fill("old", 300, std::nullopt);
  await([this] {
    fill("counter", 1, "1");
    return files_with(secret, "run.").empty();
  });
  CAF_CHECK(has_all_rows());
}

CAF_TEST(an erasure clears every kind of file while the tables are written) {
  open_with_runs();
  auto other = store->open_session();
  auto change_others = [&](bool deletes) {
    other->begin();
    for (table_id id : {table_id{0}, system_table, partition_log_table})
      for (uint64_t i = 0; i < 400; ++i)
        deletes ? other->remove(id, key("secret", i))
                : other->put(id, key("secret", i), secret + key("-", i));
    CAF_REQUIRE(other->commit() == status::ok);
    other->release_files();
  };
  change_others(false);
  fill("secret", 400, secret);
  store->checkpoint();
  flush();
  change_others(true);
  fill("secret", 400, std::nullopt);
  store->checkpoint();
  CAF_REQUIRE_NOT_EQUAL(files_with(secret), "");

  std::map<std::string, std::string> entries;
  std::mt19937_64 random{1};
  store->erasure()->begin(true, 0);
  for (int i = 0; store->erasure()->progress().is_running; ++i) {
    CAF_REQUIRE_LESS(i, 100'000);
    auto name = key("entry", random() % 2000);
    write(*other, partition_log_table, name,
          entries[name] = std::string(random() % 5000, 'e'));
    if (i % 20 == 0)
      store->checkpoint();
    std::this_thread::sleep_for(std::chrono::milliseconds{1});
  }
  CAF_CHECK_EQUAL(files_with(secret), "");
  other.reset();
  open();
  CAF_CHECK(has_all_rows());
  CAF_CHECK(scan(*writer, partition_log_table, "", "")
            == rows(entries.begin(), entries.end()));
}

CAF_TEST(the times of the upkeep survive a restart) {
  options.erase_interval_s = 1000;
  open();
  erase();
  close();
  auto then_s = upkeep_now_s() - 900;
  upkeep_record{then_s, 0, then_s}.save(options.directory);
  open();
  CAF_CHECK(store->erasure()->progress().is_due);
  CAF_CHECK_GREATER_OR_EQUAL(figure("scrub_age_s"), 900U);
  erase();
  CAF_CHECK(!store->erasure()->progress().is_due);
  open();
  CAF_CHECK(!store->erasure()->progress().is_due);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace ageing_test
