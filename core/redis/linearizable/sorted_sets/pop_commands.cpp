// Commands that remove and return the lowest or highest elements.

#include "covey/core/redis/keyspace_events.hpp"
#include "covey/core/redis/linearizable/multi_pop.hpp"
#include "covey/core/redis/linearizable/sorted_sets/commands.hpp"
#include "covey/core/redis/linearizable/sorted_sets/with_set.hpp"
#include "covey/core/redis/linearizable/spanning_calls.hpp"

#include <algorithm>

namespace covey::core::sorted_sets {

namespace {

constexpr const char* sorted_set_queue = "zset";

/// Returns pairs of member and score, or an error.
reply pop(database& db, std::string_view key, bool lowest, uint64_t count) {
  if (spanning::is_remote(db, key))
    return spanning::call(db, key,
                          {lowest ? "zpopmin" : "zpopmax", std::string{key},
                           std::to_string(count)});
  return with_set(db, key, [&db, key, lowest, count](sorted_set& set) {
    auto n = std::min(count, set.size());
    auto first = lowest ? 0 : set.size() - n;
    auto elements = set.read({first, first + n});
    set.erase({first, first + n});
    if (n > 0)
      note_take(db, key, sorted_set_queue, set.size());
    if (!lowest)
      std::reverse(elements.begin(), elements.end());
    return to_reply(elements, true);
  });
}

template <bool Lowest>
reply zpop(database& db, const command_line& line) {
  if (line.size() > 3)
    return reply::error(syntax_error);
  auto count = line.size() == 3 ? to_integer(line[2]) : 1;
  if (!count || *count < 0)
    return reply::error("ERR value is out of range, must be positive");
  auto result = pop(db, line[1], Lowest, static_cast<uint64_t>(*count));
  if (line.size() == 2 && !result.is_error())
    result.what = reply::kind::array;
  return result;
}

/// Pops from the first key that exists. Returns the key and the pairs, a null
/// array, or an error.
reply pop_first(database& db, const on_rows::multi_pop& what) {
  for (const auto& key : what.keys) {
    auto popped = pop(db, key, what.from_front, what.count);
    if (popped.is_error())
      return popped;
    if (popped.items.empty())
      continue;
    // These pairs are nested in RESP2 too.
    auto pairs = reply::array();
    for (size_t i = 0; i < popped.items.size(); i += 2) {
      auto& pair = pairs.items.emplace_back(reply::array());
      pair.items.push_back(std::move(popped.items[i]));
      pair.items.push_back(std::move(popped.items[i + 1]));
    }
    auto result = reply::array({reply::bulk(key)});
    result.items.push_back(std::move(pairs));
    return result;
  }
  return reply::null_array();
}

reply pop_or_block(database& db, on_rows::multi_pop what,
                   std::string_view timeout) {
  uint64_t timeout_ms = 0;
  if (auto error = on_rows::parse_timeout(timeout, timeout_ms);
      error.is_error())
    return error;
  auto result = pop_first(db, what);
  if (result.what == reply::kind::nil)
    db.block({std::move(what.keys), timeout_ms, sorted_set_queue});
  return result;
}

template <bool Lowest>
reply bzpop(database& db, const command_line& line) {
  auto result = pop_or_block(
    db, {{line.begin() + 1, line.end() - 1}, Lowest, 1}, line.back());
  if (result.has_items()) {
    auto pair = std::move(result.items[1].items[0].items);
    result.items[1] = std::move(pair[0]);
    result.items.push_back(std::move(pair[1]));
  }
  return result;
}

template <bool Blocks>
reply zmpop(database& db, const command_line& line) {
  on_rows::multi_pop what;
  auto error
    = on_rows::parse_multi_pop(line, Blocks ? 2 : 1, {"min", "max"}, what);
  if (error.is_error())
    return error;
  if constexpr (Blocks)
    return pop_or_block(db, std::move(what), line[1]);
  else
    return pop_first(db, what);
}

} // namespace

void add_pop_commands(std::vector<command_spec>& out) {
  namespace flag = command_flag;
  constexpr auto takes
    = flag::write | flag::takes_elements | flag::reaches_keys;
  constexpr auto blocks = takes | flag::blocking | flag::outwaits_type;
  constexpr key_positions before_timeout{1, -2, 1};
  out.insert(
    out.end(),
    {{"zpopmin", -2, flag::write | flag::takes_elements, zpop<true>},
     {"zpopmax", -2, flag::write | flag::takes_elements, zpop<false>},
     command_spec{"zmpop", -4, takes, zmpop<false>, on_rows::counted_keys}
       .notifies(sorted_pop_events),
     command_spec{"bzpopmin", -3, blocks, bzpop<true>, before_timeout}.notifies(
       "zzpopmin"),
     command_spec{"bzpopmax", -3, blocks, bzpop<false>, before_timeout}
       .notifies("zzpopmax"),
     command_spec{"bzmpop", -5, blocks, zmpop<true>,
                  on_rows::counted_keys_after_one}
       .notifies(sorted_pop_events)});
}

} // namespace covey::core::sorted_sets
