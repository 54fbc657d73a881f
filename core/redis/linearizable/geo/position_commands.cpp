// GEOADD, GEOPOS, GEOHASH and GEODIST.

#include "covey/core/linearizable/rows/sorted_sets/scores.hpp"
#include "covey/core/redis/linearizable/geo/commands.hpp"
#include "covey/core/redis/linearizable/sorted_sets/commands.hpp"
#include "covey/core/redis/linearizable/sorted_sets/with_set.hpp"

#include <cmath>

namespace covey::core::geo {

namespace {

reply geoadd(database& db, const command_line& line) {
  std::vector<std::string> zadd{"zadd", std::string{line[1]}};
  auto nx = false;
  auto xx = false;
  size_t i = 2;
  for (; i < line.size(); ++i) {
    auto option = lower(line[i]);
    if (option != "nx" && option != "xx" && option != "ch")
      break;
    nx = nx || option == "nx";
    xx = xx || option == "xx";
    zadd.push_back(std::move(option));
  }
  if ((line.size() - i) % 3 != 0 || (nx && xx))
    return reply::error(syntax_error);
  for (; i < line.size(); i += 3) {
    position at;
    if (auto error = parse_position(line, i, at); error.is_error())
      return error;
    zadd.push_back(std::to_string(to_hash(at)));
    zadd.emplace_back(line[i + 2]);
  }
  return sorted_sets::zadd(db, zadd);
}

/// An array with `describe(position)` or `absent` for each named member.
template <class F>
reply describe_members(database& db, const command_line& line,
                       const reply& absent, F describe) {
  return sorted_sets::with_set(db, line[1], [&](sorted_sets::sorted_set& set) {
    auto result = reply::array();
    for (size_t i = 2; i < line.size(); ++i) {
      auto score = set.score_of(line[i]);
      result.items.push_back(score ? describe(from_score(*score)) : absent);
    }
    return result;
  });
}

reply geopos(database& db, const command_line& line) {
  return describe_members(db, line, reply::null_array(), position_reply);
}

reply geohash(database& db, const command_line& line) {
  return describe_members(db, line, {}, [](position x) {
    return reply::bulk(to_text(x));
  });
}

reply geodist(database& db, const command_line& line) {
  if (line.size() > 5)
    return reply::error(syntax_error);
  auto unit = line.size() == 5 ? metres_per_unit(line[4]) : 1.0;
  if (!unit)
    return reply::error(unknown_unit);
  return sorted_sets::with_set(db, line[1], [&](sorted_sets::sorted_set& set) {
    auto from = set.score_of(line[2]);
    auto to = set.score_of(line[3]);
    if (!from || !to)
      return reply{};
    return distance_reply(distance(from_score(*from), from_score(*to)) / *unit);
  });
}

} // namespace

reply parse_position(const command_line& line, size_t first, position& out) {
  auto longitude = sorted_sets::to_score(line[first]);
  auto latitude = sorted_sets::to_score(line[first + 1]);
  if (!longitude || !latitude)
    return reply::error(sorted_sets::not_a_float);
  out = {*longitude, *latitude};
  if (!is_valid(out))
    return reply::error("ERR invalid longitude,latitude pair "
                        + std::to_string(*longitude) + ","
                        + std::to_string(*latitude));
  return {};
}

std::optional<double> metres_per_unit(std::string_view name) {
  auto unit = lower(name);
  for (auto [known, metres] :
       {std::pair{"m", 1.0}, std::pair{"km", 1000.0}, std::pair{"ft", 0.3048},
        std::pair{"mi", 1609.34}})
    if (unit == known)
      return metres;
  return std::nullopt;
}

reply position_reply(position x) {
  auto result = reply::array();
  // Coordinates are formatted as the result of INCRBYFLOAT is.
  for (auto degrees : {x.longitude, x.latitude})
    result.items.push_back(
      {reply::kind::real, 0, sum_of(degrees, 0).value_or(""), {}});
  return result;
}

reply distance_reply(double x) {
  constexpr int64_t scale = 10'000;
  auto scaled = std::llrint(x * scale);
  return reply::bulk(std::to_string(scaled / scale) + "."
                     + std::to_string(scale + scaled % scale).substr(1));
}

void add_position_commands(std::vector<command_spec>& out) {
  namespace flag = command_flag;
  out.insert(out.end(),
             {command_spec{"geoadd", -5, flag::write, geoadd}.notifies("zzadd"),
              {"geopos", -2, flag::read, geopos},
              {"geohash", -2, flag::read, geohash},
              {"geodist", -4, flag::read, geodist}});
}

} // namespace covey::core::geo
