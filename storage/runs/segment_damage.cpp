#include "covey/storage/runs/segment_damage.hpp"

#include "covey/storage/wiredtiger/blocks.hpp"

#include <algorithm>

namespace covey::storage {

namespace {

std::atomic<uint64_t> last_damage_number{0};

} // namespace

int error_in(const damaged_range& x, uint64_t latest_number) {
  if (x.state == damage_state::repaired && x.number <= latest_number)
    return 0;
  return x.state == damage_state::lost ? lost_block_error : bad_block_error;
}

status status_of_read(int code) {
  switch (code) {
    case 0:
      return status::ok;
    case bad_block_error:
      return status::damaged;
    case lost_block_error:
      return status::lost;
    default:
      return status::failed;
  }
}

uint64_t segment_damage::latest_number() {
  return last_damage_number;
}

std::optional<damaged_range> segment_damage::at(std::string_view key) const {
  if (empty())
    return std::nullopt;
  std::lock_guard<std::mutex> lock{mutex_};
  for (const auto& x : ranges_)
    if (x.from <= key && key < x.to)
      return x;
  return std::nullopt;
}

std::optional<damaged_range>
segment_damage::before(std::string_view end) const {
  if (empty())
    return std::nullopt;
  std::lock_guard<std::mutex> lock{mutex_};
  for (const auto& x : ranges_)
    if (x.from < end && end <= x.to)
      return x;
  return std::nullopt;
}

std::vector<damaged_range>
segment_damage::unrepaired(std::string_view from) const {
  std::vector<damaged_range> result;
  if (empty())
    return result;
  std::lock_guard<std::mutex> lock{mutex_};
  for (const auto& x : ranges_)
    if (x.state != damage_state::repaired && from < x.to)
      result.emplace_back(x).from = std::max<std::string_view>(x.from, from);
  return result;
}

void segment_damage::split_at(const std::string& key) {
  auto i = std::find_if(ranges_.begin(), ranges_.end(), [&](const auto& x) {
    return x.from < key && key < x.to;
  });
  if (i == ranges_.end())
    return;
  auto front = *i;
  front.to = i->from = key;
  ranges_.insert(i, std::move(front));
}

void segment_damage::replace(damaged_range x) {
  split_at(x.from);
  split_at(x.to);
  auto first_at = [this](const std::string& key) {
    return std::find_if(ranges_.begin(), ranges_.end(), [&](const auto& y) {
      return y.from >= key;
    });
  };
  auto place = ranges_.erase(first_at(x.from), first_at(x.to));
  ranges_.insert(place, std::move(x));
  is_empty_ = false;
}

void segment_damage::add(const std::string& from, const std::string& to) {
  std::lock_guard<std::mutex> lock{mutex_};
  replace({from, to, damage_state::found, ++last_damage_number});
}

void segment_damage::add_empty(const std::string& from, const std::string& to) {
  std::lock_guard<std::mutex> lock{mutex_};
  replace({from, to, damage_state::repaired, 0});
}

void segment_damage::mark(const damaged_range& x) {
  if (empty())
    return;
  std::lock_guard<std::mutex> lock{mutex_};
  split_at(x.from);
  split_at(x.to);
  std::vector<damaged_range> joined;
  for (auto& next : ranges_) {
    if (x.from <= next.from && next.to <= x.to && next.number <= x.number
        && next.state != damage_state::repaired) {
      next.state = x.state;
      if (x.state == damage_state::repaired)
        next.number = ++last_damage_number;
    }
    if (joined.empty() || joined.back().to != next.from
        || joined.back().state != next.state) {
      joined.push_back(std::move(next));
      continue;
    }
    joined.back().to = std::move(next.to);
    joined.back().number = std::max(joined.back().number, next.number);
  }
  ranges_ = std::move(joined);
}

} // namespace covey::storage
