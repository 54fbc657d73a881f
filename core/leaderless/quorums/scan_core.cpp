#include "covey/core/leaderless/quorums/scan_core.hpp"

#include "covey/core/cluster/ring/slot.hpp"
#include "covey/core/leaderless/quorums/scan_page.hpp"

#include <map>
#include <tuple>

namespace covey::core {

scan_core::action scan_core::start() {
  // Views point into the pages, which must not move.
  pages_.reserve(home_order::capacity);
  return ask();
}

scan_core::action scan_core::ask() {
  action result;
  result.fail = closed_ = !poll_.is_possible();
  result.read = poll_.ask();
  return result;
}

scan_core::action scan_core::failed(uint8_t home) {
  if (closed_ || !poll_.awaits(home))
    return {};
  poll_.failed(home);
  return ask();
}

scan_core::action scan_core::slow() {
  action result;
  if (!closed_)
    result.read = poll_.hedge();
  return result;
}

scan_core::action scan_core::page_from(uint8_t home, std::string bytes) {
  if (closed_ || !poll_.awaits(home))
    return {};
  if (!decode_page(bytes))
    return failed(home);
  poll_.answered(home);
  pages_.push_back(std::move(bytes));
  action result;
  if (!poll_.is_met())
    return result;
  closed_ = true;
  result.answer = conclude();
  result.fail = !result.answer;
  return result;
}

bool scan_core::conclude() {
  using position = std::pair<uint32_t, std::string_view>;
  std::vector<scan_page> parsed;
  position end{slot_count + 1, {}};
  for (const auto& bytes : pages_) {
    parsed.push_back(*decode_page(bytes));
    end = std::min(
      end, position{parsed.back().next_slot, parsed.back().next_after_key});
  }
  struct merged_row {
    record rec;
    bool doubtful = false;
  };
  std::map<position, merged_row> merged;
  for (const auto& page : parsed)
    for (const auto& [key, bytes] : page.rows) {
      position at{slot_of(key, hash_tags_), key};
      if (at > end)
        break;
      auto rec = decode_record(bytes);
      if (!rec)
        return false;
      auto [i, fresh] = merged.try_emplace(at);
      auto& x = i->second;
      if (fresh) {
        x.rec = std::move(*rec);
        continue;
      }
      x.doubtful = x.doubtful || may_have_replaced(x.rec, *rec, policy_)
                   || may_have_replaced(*rec, x.rec, policy_);
      x.rec = merge(x.rec, *rec, policy_);
    }
  for (auto& [at, x] : merged) {
    if (x.doubtful && x.rec.siblings.size() > 1)
      doubtful_.push_back(rows_.size());
    rows_.emplace_back(at.second, std::move(x.rec));
  }
  std::tie(next_slot_, next_after_key_) = end;
  return true;
}

} // namespace covey::core
