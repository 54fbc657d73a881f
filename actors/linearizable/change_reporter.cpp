#include "covey/actors/linearizable/change_reporter.hpp"

#include "covey/core/linearizable/rows/key_change.hpp"

namespace covey {

change_reporter::change_reporter(std::shared_ptr<change_queue> to,
                                 uint32_t keyspace)
  : to_(std::move(to)), keyspace_(keyspace) {
  report_unknown_change();
}

change_reporter::~change_reporter() {
  report_unknown_change();
}

void change_reporter::report_unknown_change() {
  if (!is_wanted())
    return;
  core::change_list changes;
  changes.add({});
  to_->add(keyspace_, changes.take_encoded());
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
