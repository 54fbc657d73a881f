// The cache and the memtable budget that the hosts of a node share.

#define CAF_SUITE storage.row_memory

#include "covey/storage/partitions/row_buffer.hpp"

#include <caf/test/unit_test.hpp>

namespace row_memory_test {

using namespace covey::storage;

namespace {

constexpr uint64_t hosts = 8;
constexpr uint64_t megabyte = 1 << 20;

struct shared_memory_fixture {
  /// Returns the megabytes that fit.
  static uint64_t fill(row_buffer& buffer) {
    const std::string value(megabyte / 16, 'v');
    uint64_t rows = 0;
    for (buffer.share_memory(); !buffer.is_full(); buffer.share_memory()) {
      buffer.write({std::to_string(++rows), value, false});
      buffer.commit();
    }
    return rows / 16;
  }

  std::shared_ptr<row_memory> node
    = std::make_shared<row_memory>(hosts * megabyte, hosts* megabyte, hosts);
  std::string found;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(row_memory_tests, shared_memory_fixture)

CAF_TEST(one host can use most of the cache) {
  shared_row_cache cache{node};
  constexpr size_t rows = 4000;
  for (size_t i = 0; i < rows; ++i)
    cache.keep(with_hash(std::to_string(i)), std::string(1000, 'v'), 0);
  size_t hits = 0;
  for (size_t i = 0; i < rows; ++i)
    hits += cache.find(std::to_string(i), found) ? 1 : 0;
  CAF_CHECK_GREATER(hits, rows * 99 / 100);
}

CAF_TEST(a new era of one host does not drop the reads of another) {
  shared_row_cache writer{node};
  shared_row_cache reader{node};
  writer.begin_era();
  writer.keep(with_hash("outdated"), "v", 0);
  reader.keep(with_hash("current"), "v", 0);
  CAF_CHECK(!writer.find("outdated", found));
  CAF_CHECK(reader.find("current", found));
}

CAF_TEST(a host that starts again finds no row of its earlier life) {
  std::shared_ptr<shared_row_cache> of_late_helper;
  {
    row_buffer first{megabyte, node};
    of_late_helper = first.cache();
    of_late_helper->keep(with_hash("early"), "v", 0);
  }
  row_buffer second{megabyte, node};
  of_late_helper->keep(with_hash("late"), "v", 0);
  CAF_CHECK(!second.cache()->find("early", found));
  CAF_CHECK(!second.cache()->find("late", found));
}

CAF_TEST(a memtable borrows what the others leave and keeps its own share) {
  row_buffer busy{megabyte, node};
  row_buffer late{megabyte, node};
  CAF_CHECK_GREATER_OR_EQUAL(fill(busy), hosts - 1);
  CAF_CHECK_LESS_OR_EQUAL(fill(late), 1U);
  busy.freeze();
  busy.share_memory();
  late.share_memory();
  CAF_CHECK_LESS_OR_EQUAL(node->memtable_room(0), megabyte);
  busy.release_frozen();
  busy.share_memory();
  late.share_memory();
  CAF_CHECK(!late.is_full());
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace row_memory_test
