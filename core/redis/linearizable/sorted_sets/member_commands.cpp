// ZADD, ZSCORE and the other commands that name, sample or scan members.

#include "covey/core/linearizable/rows/sorted_sets/scores.hpp"
#include "covey/core/redis/collection_command.hpp"
#include "covey/core/redis/keyspace_events.hpp"
#include "covey/core/redis/linearizable/sorted_sets/commands.hpp"
#include "covey/core/redis/linearizable/sorted_sets/with_set.hpp"

#include <cmath>

namespace covey::core::sorted_sets {

namespace {

struct add_options {
  bool nx = false;
  bool xx = false;
  bool gt = false;
  bool lt = false;
  bool ch = false;
  bool incr = false;
  /// The index of the first score in the command line.
  size_t first = 2;

  /// Returns false if `word` is not an option.
  bool set(std::string_view word) {
    // Most scores are ruled out without a copy.
    if (word.size() != 2 && word.size() != 4)
      return false;
    auto name = lower(word);
    auto* flag = name == "nx"     ? &nx
                 : name == "xx"   ? &xx
                 : name == "gt"   ? &gt
                 : name == "lt"   ? &lt
                 : name == "ch"   ? &ch
                 : name == "incr" ? &incr
                                  : nullptr;
    if (flag != nullptr)
      *flag = true;
    return flag != nullptr;
  }
};

/// Returns an error text, or null.
const char* parse_add_options(const command_line& line, add_options& x) {
  while (x.first < line.size() && x.set(line[x.first]))
    ++x.first;
  auto rest = line.size() - x.first;
  if (rest == 0 || rest % 2 != 0)
    return syntax_error;
  if (x.nx && x.xx)
    return "ERR XX and NX options at the same time are not compatible";
  if ((x.nx && (x.gt || x.lt)) || (x.gt && x.lt))
    return "ERR GT, LT, and/or NX options at the same time are not compatible";
  if (x.incr && rest > 2)
    return "ERR INCR option supports a single increment-element pair";
  return nullptr;
}

reply add_members(database& db, const command_line& line, add_options how) {
  if (const auto* error = parse_add_options(line, how))
    return reply::error(error);
  std::vector<double> scores;
  for (auto i = how.first; i < line.size(); i += 2) {
    auto score = to_score(line[i]);
    if (!score)
      return reply::error(not_a_float);
    scores.push_back(*score);
  }
  return with_set(db, line[1], [&](sorted_set& set) {
    uint64_t count = 0;
    for (size_t i = 0; i < scores.size(); ++i) {
      if (i > 0 && db.status() != operation_status::ok)
        break;
      const auto& member = line[how.first + 2 * i + 1];
      auto old = set.score_of(member);
      if (old ? how.nx : how.xx)
        continue;
      auto score = how.incr && old ? *old + scores[i] : scores[i];
      if (std::isnan(score))
        return reply::error("ERR resulting score is not a number (NaN)");
      if (old && ((how.gt && score <= *old) || (how.lt && score >= *old)))
        continue;
      set.put(member, score, old);
      if (how.incr)
        return double_reply(score);
      if (!old || (how.ch && score != *old))
        ++count;
    }
    return how.incr ? reply{} : count_reply(count);
  });
}

reply zincrby(database& db, const command_line& line) {
  add_options how;
  how.incr = true;
  return add_members(db, line, how);
}

reply zrem(database& db, const command_line& line) {
  return with_set(db, line[1], [&line](sorted_set& set) {
    uint64_t count = 0;
    for (size_t i = 2; i < line.size(); ++i)
      count += set.erase(line[i]) ? 1 : 0;
    return count_reply(count);
  });
}

reply zcard(database& db, const command_line& line) {
  return with_set(db, line[1], [](sorted_set& set) {
    return count_reply(set.size());
  });
}

reply score_reply(sorted_set& set, std::string_view member) {
  auto score = set.score_of(member);
  return score ? double_reply(*score) : reply{};
}

reply zscore(database& db, const command_line& line) {
  return with_set(db, line[1], [&line](sorted_set& set) {
    return score_reply(set, line[2]);
  });
}

reply zmscore(database& db, const command_line& line) {
  return with_set(db, line[1], [&line](sorted_set& set) {
    auto result = reply::array();
    for (size_t i = 2; i < line.size(); ++i)
      result.items.push_back(score_reply(set, line[i]));
    return result;
  });
}

template <bool Reverse>
reply zrank(database& db, const command_line& line) {
  if (line.size() > 4)
    return wrong_arity(Reverse ? "zrevrank" : "zrank");
  auto with_score = line.size() == 4;
  if (with_score && lower(line[3]) != "withscore")
    return reply::error(syntax_error);
  return with_set(db, line[1], [&line, with_score](sorted_set& set) {
    auto score = set.score_of(line[2]);
    if (!score)
      return with_score ? reply::null_array() : reply{};
    auto rank = set.rank(*score, line[2]);
    auto result = count_reply(Reverse ? set.size() - 1 - rank : rank);
    return with_score ? reply::array({result, double_reply(*score)}) : result;
  });
}

/// Turns the encoded scores among members and scores into replies of `kind`.
void decode_scores(database& db, std::vector<reply>& items, reply::kind kind) {
  for (size_t i = 1; i < items.size(); i += 2) {
    auto score = decode_score(items[i].text);
    if (!score)
      return db.fail_damaged();
    items[i] = double_reply(*score);
    items[i].what = kind;
  }
}

reply zscan(database& db, const command_line& line) {
  if (!to_integer(line[2]))
    return reply::error("ERR invalid cursor");
  return with_set(db, line[1], [&](sorted_set& set) {
    // Redis does not check the options if the key is absent.
    if (set.size() == 0)
      return reply::array({reply::bulk("0"), reply::array()});
    value_state unused;
    auto result = scan_items({line, unused, db.next_command_context()},
                             set.members(), true);
    if (!result.is_error())
      decode_scores(db, result.items.back().items, reply::kind::bulk);
    return result;
  });
}

reply zrandmember(database& db, const command_line& line) {
  auto count = line.size() > 2 ? to_integer(line[2]) : 1;
  auto with_scores = line.size() == 4 && lower(line[3]) == "withscores";
  if (!count)
    return reply::error(not_an_integer);
  if (*count == INT64_MIN)
    return reply::error("ERR value is out of range, value must between "
                        "-9223372036854775807 and 9223372036854775807");
  if (line.size() > 3 && !with_scores)
    return reply::error(syntax_error);
  if (with_scores && std::abs(*count) > INT64_MAX / 2)
    return reply::error("ERR value is out of range");
  return with_set(db, line[1], [&](sorted_set& set) {
    value_state unused;
    auto result = random_items({line, unused, db.next_command_context()},
                               set.members(), with_scores);
    if (with_scores)
      decode_scores(db, result.items, reply::kind::real);
    return result;
  });
}

} // namespace

reply zadd(database& db, const command_line& line) {
  return add_members(db, line, {});
}

void add_member_commands(std::vector<command_spec>& out) {
  namespace flag = command_flag;
  out.insert(
    out.end(),
    {command_spec{"zadd", -4, flag::write, zadd}.notifies(zadd_events),
     command_spec{"zincrby", 4, flag::write, zincrby}.notifies("zzincr"),
     {"zrem", -3, flag::write | flag::takes_elements, zrem},
     {"zcard", 2, flag::read, zcard},
     {"zscore", 3, flag::read, zscore},
     {"zmscore", -3, flag::read, zmscore},
     {"zrank", -3, flag::read, zrank<false>},
     {"zrevrank", -3, flag::read, zrank<true>},
     {"zscan", -3, flag::read, zscan},
     {"zrandmember", -2, flag::read, zrandmember}});
}

} // namespace covey::core::sorted_sets
