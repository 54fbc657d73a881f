#include "covey/tests/simulation/checks/transaction_history.hpp"

#include <algorithm>
#include <map>
#include <tuple>
#include <vector>

namespace covey::simulation {

namespace {

using transaction_order = std::vector<const transaction_event*>;

std::string transaction_violation(const transaction_event& x,
                                  const std::string& what) {
  return "transaction " + std::to_string(x.number) + " " + what;
}

/// Each read follows the write whose count it saw. Reads of the same count are
/// in the order in which they started.
transaction_order serial_order(const std::deque<transaction_event>& events) {
  transaction_order writes;
  std::multimap<std::tuple<uint64_t, bool, uint64_t>, const transaction_event*>
    sorted;
  for (const auto& x : events)
    if (x.runs > 0)
      writes.push_back(&x);
    else if (x.succeeded())
      sorted.emplace(std::tuple{x.counter, true, x.start_us}, &x);
  std::stable_sort(writes.begin(), writes.end(), [](auto* x, auto* y) {
    return x->version < y->version;
  });
  for (size_t i = 0; i < writes.size(); ++i)
    sorted.emplace(std::tuple{i + 1, false, 0}, writes[i]);
  transaction_order result;
  for (const auto& entry : sorted)
    result.push_back(entry.second);
  return result;
}

} // namespace

std::string check_transactions(const std::deque<transaction_event>& events) {
  for (const auto& x : events) {
    if (x.runs > (x.refused ? 0U : 1U))
      return transaction_violation(x, "ran twice, or despite its refusal");
    if (x.writes && x.succeeded() && x.runs == 0)
      return transaction_violation(x, "was acknowledged and lost");
  }
  std::map<uint32_t, uint64_t> registers;
  uint64_t counter = 0;
  uint64_t latest_start_us = 0;
  for (const auto* x : serial_order(events)) {
    if (x->end_us < latest_start_us)
      return transaction_violation(*x, "is ordered after a later one");
    latest_start_us = std::max(latest_start_us, x->start_us);
    counter += x->writes ? 1 : 0;
    if (x->succeeded()
        && (x->counter != counter || x->seen != registers[x->read_register]))
      return transaction_violation(*x, "saw a state that never existed");
    if (x->writes)
      registers[x->written_register] = x->number;
  }
  return {};
}

} // namespace covey::simulation
