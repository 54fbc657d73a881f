#include "covey/actors/linearizable/change_reporter.hpp"

#include "covey/core/linearizable/rows/lost_changes.hpp"

namespace covey {

change_reporter::change_reporter(std::shared_ptr<change_queue> to,
                                 uint32_t keyspace)
  : to_(std::move(to)), keyspace_(keyspace) {
  if (is_wanted())
    to_->add(keyspace_, {core::encode_change({})});
}

change_reporter::~change_reporter() {
  if (is_wanted())
    to_->add(keyspace_, {core::encode_change(uncommitted_.empty()
                                               ? core::key_change{}
                                               : core::lost_changes())});
}

void change_reporter::proposed(uint64_t index,
                               std::vector<std::string> changes) {
  if (!changes.empty())
    uncommitted_.emplace_back(index, std::move(changes));
}

void change_reporter::applied(uint64_t index) {
  for (; !uncommitted_.empty() && uncommitted_.front().first <= index;
       uncommitted_.pop_front())
    to_->add(keyspace_, std::move(uncommitted_.front().second));
}

} // namespace covey
