#include "covey/core/linearizable/write_out_ledger.hpp"

#include "covey/core/base/check.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

void write_out_ledger::reset(uint32_t space, uint64_t written) {
  logs_[space] = {written, written, written, 0, 0};
}

void write_out_ledger::applied(uint32_t space, uint64_t index) {
  auto& x = logs_.at(space);
  COVEY_CHECK(index >= x.applied);
  x.applied = index;
  has_news_ = true;
}

void write_out_ledger::released(uint32_t space, uint64_t index) {
  logs_.at(space).released = index;
}

void write_out_ledger::freeze() {
  has_news_ = false;
  for (auto& [space, x] : logs_) {
    COVEY_CHECK(x.written == x.frozen);
    x.frozen = x.applied;
  }
}

std::vector<uint32_t> write_out_ledger::finish_write_out() {
  std::vector<uint32_t> result;
  for (auto& [space, x] : logs_)
    if (std::exchange(x.written, x.frozen) != x.frozen)
      result.push_back(space);
  return result;
}

std::vector<write_out_ledger::log_range> write_out_ledger::take_trimmable() {
  std::vector<log_range> result;
  for (auto& [space, x] : logs_)
    if (auto last = std::min(x.written, x.released); last > x.trimmed)
      result.push_back({space, std::exchange(x.trimmed, last) + 1, last});
  return result;
}

std::vector<uint32_t> write_out_ledger::spaces() const {
  std::vector<uint32_t> result;
  result.reserve(logs_.size());
  for (const auto& x : logs_)
    result.push_back(x.first);
  return result;
}

} // namespace covey::core
