#include "covey/core/leaderless/quorums/replica_poll.hpp"

namespace covey::core {

home_set replica_poll::choose() const {
  home_order candidates;
  for (auto replica : order_)
    if (contains(answered_, replica))
      candidates.push_back(replica);
  for (auto replica : order_)
    if (!contains(answered_ | failed_, replica))
      candidates.push_back(replica);
  return need_.choose(candidates);
}

home_set replica_poll::ask() {
  home_set result = choose() & ~asked_;
  asked_ |= result;
  return result;
}

home_set replica_poll::hedge() {
  for (auto replica : order_)
    if (!contains(asked_, replica)) {
      asked_ |= only(replica);
      return only(replica);
    }
  return 0;
}

} // namespace covey::core
