#include "covey/core/leaderless/quorums/consistency.hpp"

#include "covey/core/base/check.hpp"

#include <algorithm>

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

bool requirement::met(home_set answered) const {
  return unmet(answered) == nullptr;
}

const requirement::part* requirement::unmet(home_set answered) const {
  auto i = std::find_if(parts.begin(), parts.end(), [answered](const part& x) {
    return core::count(x.among & answered) < x.count;
  });
  return i == parts.end() ? nullptr : &*i;
}

bool requirement::possible(home_set failed) const {
  return met(~failed);
}

home_set requirement::choose(const home_order& order) const {
  home_set result = 0;
  for (auto place : order) {
    COVEY_CHECK(place < 32);
    auto home = only(place);
    auto wanted = std::any_of(parts.begin(), parts.end(), [&](const part& x) {
      return (x.among & home) != 0 && core::count(x.among & result) < x.count;
    });
    if (wanted)
      result |= home;
  }
  return met(result) ? result : 0;
}

uint32_t requirement::needed() const {
  uint32_t result = 0;
  home_set all = 0;
  auto shared = false;
  for (auto& x : parts) {
    result += x.count;
    shared = shared || (all & x.among) != 0;
    all |= x.among;
  }
  if (!shared)
    return result;
  // While a slot moves, a home that stays counts twice.
  home_order order;
  for (uint8_t i = 0; i < max_homes; ++i)
    if ((all >> i & 1) != 0)
      order.push_back(i);
  return core::count(choose(order));
}

std::optional<requirement>
requirement_of(const consistency& level,
               const std::vector<std::string>& data_centres,
               std::string_view local) {
  COVEY_CHECK(level.level != consistency_level::keyspace_default);
  COVEY_CHECK(data_centres.size() <= max_homes);
  auto all = first_homes(data_centres.size());
  auto near = homes_in(data_centres, local);
  requirement result;
  switch (level.level) {
    case consistency_level::one:
      result.parts = {{all, 1}};
      break;
    case consistency_level::two:
      result.parts = {{all, 2}};
      break;
    case consistency_level::three:
      result.parts = {{all, 3}};
      break;
    case consistency_level::number:
      result.parts = {{all, level.count}};
      break;
    case consistency_level::quorum:
      result.parts = {{all, majority(all)}};
      break;
    case consistency_level::all:
      result.parts = {{all, count(all)}};
      break;
    case consistency_level::local_one:
      result.parts = {{near, 1}};
      break;
    case consistency_level::local_quorum:
      result.parts = {{near, majority(near)}};
      break;
    case consistency_level::each_quorum:
      result.parts = majority_of_each(data_centres);
      break;
    default:
      return std::nullopt;
  }
  // Counts of zero come from a level without a number or a slot without homes.
  if (result.needed() == 0 || !result.possible(0))
    return std::nullopt;
  result.overlaps_itself_
    = std::any_of(result.parts.begin(), result.parts.end(), [](auto& x) {
        return 2 * x.count > count(x.among);
      });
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
  for (const auto& x : whole.parts) {
    auto among = left;
    if (by_data_centre)
      among &= homes_in(data_centres, data_centres[__builtin_ctz(x.among)]);
    if (among != 0)
      result.push_back({among, std::min(x.count, count(among))});
  }
  if (result.empty())
    result.push_back({left, std::min(whole.parts[0].count, count(left))});
  return result;
}

} // namespace

std::optional<requirement> requirement_of_move(
  const consistency& level, const std::vector<std::string>& data_centres,
  home_set before, home_set after, std::string_view local, uint32_t former) {
  if (former == 0)
    former = std::max(count(before), count(after));
  auto of_set = [&](home_set set) {
    std::vector<std::string> there;
    std::vector<uint32_t> places;
    for (uint32_t i = 0; i < data_centres.size(); ++i)
      if ((set >> i & 1) != 0) {
        there.push_back(data_centres[i]);
        places.push_back(i);
      }
    auto result = requirement_of(level, there, local);
    for (size_t p = 0; result && p < result->parts.size(); ++p) {
      auto& part = result->parts[p];
      home_set moved = 0;
      for (size_t i = 0; i < places.size(); ++i)
        if ((part.among >> i & 1) != 0)
          moved |= only(places[i]);
      part.among = moved;
    }
    return result;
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
    old = std::move(one->parts);
  }
  result->parts.insert(result->parts.begin(), old.begin(), old.end());
  return result;
}

} // namespace covey::core
