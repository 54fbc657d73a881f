#include "covey/actors/node/clients/published_views.hpp"

namespace covey {

leader_view host_views::find(const core::partition_id& id) {
  auto all = contents_.lock();
  auto i = all->terms.find(id);
  if (i == all->terms.end())
    return {};
  if (all->rows == nullptr) {
    is_wanted_ = true;
    return {};
  }
  return {i->second, all->rows};
}

void host_views::publish(const core::partition_id& id,
                         std::shared_ptr<const view_terms> terms) {
  auto all = contents_.lock();
  if (terms != nullptr)
    all->terms[id] = std::move(terms);
  else
    all->terms.erase(id);
  ++version_;
}

void host_views::publish_rows(std::shared_ptr<const core::row_snapshot> rows) {
  // The old rows are freed after the lock is released.
  auto all = contents_.lock();
  all->rows.swap(rows);
  ++version_;
}

uint64_t host_views::new_leadership() {
  static std::atomic<uint64_t> last{0};
  return ++last;
}

} // namespace covey
