#include "covey/actors/storage/range_reads.hpp"

namespace covey {

void range_reads::prefetch(range_query query, std::function<void()> done) {
  if (!reader_ || query.ranges.empty()) {
    done();
    return;
  }
  ++queries_;
  self_->request(reader_, caf::infinite, std::move(query))
    .then(
      [this, done = std::move(done)](uint64_t) {
        --queries_;
        done();
      },
      ignore_reader_exit);
}

void range_reads::read_versions(storage::table_id table,
                                const versions_query& query,
                                std::function<void(versions_page)> done) {
  ++queries_;
  self_->request(reader_, caf::infinite, table, query)
    .then(
      [this, done = std::move(done)](versions_page& page) {
        --queries_;
        done(std::move(page));
      },
      ignore_reader_exit);
}

} // namespace covey
