#include "covey/core/leaderless/quorums/consistency.hpp"

#include "covey/core/base/check.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

namespace {

constexpr size_t max_homes = 16;

uint32_t majority(home_set among) {
  return count(among) / 2 + 1;
}

/// The homes in `data_centre`.
home_set homes_in(const std::vector<std::string>& data_centres,
                  std::string_view data_centre) {
  home_set result = 0;
  for (size_t i = 0; i < data_centres.size(); ++i)
    if (data_centres[i] == data_centre)
      result |= only(i);
  return result;
}

std::vector<requirement::part>
majority_of_each(const std::vector<std::string>& data_centres) {
  std::vector<requirement::part> result;
  home_set covered = 0;
  for (size_t i = 0; i < data_centres.size(); ++i) {
    if (contains(covered, i))
      continue;
    auto among = homes_in(data_centres, data_centres[i]);
    result.push_back({among, majority(among)});
    covered |= among;
  }
  return result;
}

} // namespace

requirement::requirement(std::vector<part> parts, bool overlaps_itself)
  : overlaps_itself_(overlaps_itself) {
  if (!parts.empty())
    first_ = parts.front();
  if (parts.size() > 1)
    parts_ = std::make_shared<const std::vector<part>>(std::move(parts));
  home_set all = 0;
  auto shared = false;
  for (const auto& x : *this) {
    needed_ += x.count;
    shared = shared || (all & x.among) != 0;
    all |= x.among;
  }
  if (!shared)
    return;
  // While a slot moves, a home that stays counts twice.
  home_order order;
  for (auto place : places_in(all))
    order.push_back(place);
  needed_ = count(choose(order));
}

const requirement::part* requirement::unmet(home_set answered) const {
  for (const auto& x : *this)
    if (count(x.among & answered) < x.count)
      return &x;
  return nullptr;
}

home_set requirement::choose(const home_order& order) const {
  home_set result = 0;
  if (parts_ == nullptr) {
    auto left = first_.count;
    for (const auto* i = order.begin(); i != order.end() && left != 0; ++i)
      if (contains(first_.among & ~result, *i)) {
        result |= only(*i);
        --left;
      }
    return left == 0 ? result : 0;
  }
  for (auto place : order)
    for (const auto& x : *parts_)
      if (contains(x.among, place) && count(x.among & result) < x.count)
        result |= only(place);
  return met(result) ? result : 0;
}

std::optional<requirement>
requirement_of(const consistency& level,
               const std::vector<std::string>& data_centres,
               std::string_view local) {
  COVEY_CHECK(level.level != consistency_level::keyspace_default);
  COVEY_CHECK(data_centres.size() <= max_homes);
  auto all = first_homes(data_centres.size());
  auto near = homes_in(data_centres, local);
  std::vector<requirement::part> parts;
  switch (level.level) {
    case consistency_level::one:
      parts = {{all, 1}};
      break;
    case consistency_level::two:
      parts = {{all, 2}};
      break;
    case consistency_level::three:
      parts = {{all, 3}};
      break;
    case consistency_level::number:
      parts = {{all, level.count}};
      break;
    case consistency_level::quorum:
      parts = {{all, majority(all)}};
      break;
    case consistency_level::all:
      parts = {{all, count(all)}};
      break;
    case consistency_level::local_one:
      parts = {{near, 1}};
      break;
    case consistency_level::local_quorum:
      parts = {{near, majority(near)}};
      break;
    case consistency_level::each_quorum:
      parts = majority_of_each(data_centres);
      break;
    default:
      return std::nullopt;
  }
  auto overlaps = std::any_of(parts.begin(), parts.end(), [](const auto& x) {
    return 2 * x.count > count(x.among);
  });
  requirement result{std::move(parts), overlaps};
  // Counts of zero come from a level without a number or a slot without homes.
  if (result.needed() == 0 || !result.possible(0))
    return std::nullopt;
  return result;
}

namespace {

/// What to ask of the homes that are `left` where others are lost: as many as
/// `whole` asks for where none is, or all. So one of them is asked that has an
/// acknowledged write, if any has.
std::vector<requirement::part>
parts_of_rest(const requirement& whole, bool by_data_centre,
              const std::vector<std::string>& data_centres, home_set left) {
  std::vector<requirement::part> result;
  for (const auto& x : whole) {
    auto among = left;
    if (by_data_centre)
      among &= homes_in(data_centres, data_centres[__builtin_ctz(x.among)]);
    if (among != 0)
      result.push_back({among, std::min(x.count, count(among))});
  }
  if (result.empty())
    result.push_back({left, std::min(whole.begin()->count, count(left))});
  return result;
}

} // namespace

std::optional<requirement> requirement_of_move(
  const consistency& level, const std::vector<std::string>& data_centres,
  home_set before, home_set after, std::string_view local, uint32_t former) {
  if (former == 0)
    former = std::max(count(before), count(after));
  auto of_set = [&](home_set set) -> std::optional<requirement> {
    std::vector<std::string> there;
    std::vector<uint32_t> places;
    for (uint32_t i = 0; i < data_centres.size(); ++i)
      if ((set >> i & 1) != 0) {
        there.push_back(data_centres[i]);
        places.push_back(i);
      }
    auto need = requirement_of(level, there, local);
    if (!need)
      return std::nullopt;
    std::vector<requirement::part> parts(need->begin(), need->end());
    for (auto& part : parts) {
      home_set moved = 0;
      for (size_t i = 0; i < places.size(); ++i)
        if ((part.among >> i & 1) != 0)
          moved |= only(places[i]);
      part.among = moved;
    }
    return requirement{std::move(parts), need->overlaps_itself()};
  };
  auto result = of_set(after);
  if (!result)
    return std::nullopt;
  std::vector<requirement::part> old;
  if (count(before) < former && former != count(after)
      && result->overlaps_itself()) {
    // Of a number that is not asked for any more: each may be the only one.
    old = {{before, count(before)}};
  } else if (count(before) < former) {
    auto by_data_centre = level.level == consistency_level::local_one
                          || level.level == consistency_level::local_quorum
                          || level.level == consistency_level::each_quorum;
    old = parts_of_rest(*result, by_data_centre, data_centres, before);
  } else {
    auto one = of_set(before);
    if (!one)
      return std::nullopt;
    old.assign(one->begin(), one->end());
  }
  old.insert(old.end(), result->begin(), result->end());
  return requirement{std::move(old), result->overlaps_itself()};
}

} // namespace covey::core
