// Commands that read, count, store or remove a range of a sorted set.

#include "covey/core/redis/linearizable/sorted_sets/commands.hpp"
#include "covey/core/redis/linearizable/sorted_sets/intervals.hpp"

#include <algorithm>

namespace covey::core::sorted_sets {

namespace {

/// The arguments of ZRANGE and its older forms.
struct range_query {
  /// Set in advance if the command's name decides them.
  std::optional<bound_type> type;
  std::optional<bool> reverse;
  bool stores = false;

  bool with_scores = false;
  int64_t offset = 0;
  /// Negative: no limit.
  int64_t limit = -1;
  interval bounds;
};

/// Reads the options from `line[first]` on. Returns an error text, or null.
const char* parse_range_options(const command_line& line, size_t first,
                                range_query& x) {
  for (auto i = first; i < line.size(); ++i) {
    auto option = lower(line[i]);
    if (option == "withscores" && !x.stores) {
      x.with_scores = true;
    } else if (option == "limit" && i + 2 < line.size()) {
      auto offset = to_integer(line[++i]);
      auto limit = to_integer(line[++i]);
      if (!offset || !limit)
        return not_an_integer;
      x.offset = *offset;
      x.limit = *limit;
    } else if (option == "rev" && !x.reverse) {
      x.reverse = true;
    } else if ((option == "byscore" || option == "bylex") && !x.type) {
      x.type = option == "bylex" ? bound_type::lex : bound_type::score;
    } else {
      return syntax_error;
    }
  }
  x.type = x.type.value_or(bound_type::rank);
  if (x.type == bound_type::rank && x.limit != -1)
    return "ERR syntax error, LIMIT is only supported in combination with "
           "either BYSCORE or BYLEX";
  if (x.type == bound_type::lex && x.with_scores)
    return "ERR syntax error, WITHSCORES not supported in combination with "
           "BYLEX";
  return nullptr;
}

/// Applies LIMIT, which counts from the end if the query is reversed.
rank_range limited(rank_range all, const range_query& x) {
  if (x.offset < 0)
    return {};
  auto skipped = std::min(static_cast<uint64_t>(x.offset), all.size());
  auto count = all.size() - skipped;
  if (x.limit >= 0)
    count = std::min(count, static_cast<uint64_t>(x.limit));
  auto first
    = x.reverse == true ? all.end - skipped - count : all.first + skipped;
  return {first, first + count};
}

reply run_query(database& db, const command_line& line, range_query x) {
  size_t key = x.stores ? 2 : 1;
  if (const auto* error = parse_range_options(line, key + 3, x))
    return reply::error(error);
  auto reverse = x.reverse.value_or(false);
  auto by_rank = x.type == bound_type::rank;
  size_t swap = reverse && !by_rank ? 1 : 0;
  auto error
    = x.bounds.parse(*x.type, line[key + 1 + swap], line[key + 2 - swap]);
  if (error.is_error())
    return error;
  return with_set(db, line[key], [&](sorted_set& set) {
    auto ranks = x.bounds.ranks_in(set, reverse);
    auto elements = set.read(by_rank ? ranks : limited(ranks, x));
    if (x.stores)
      return store_elements(db, line[1], elements);
    if (reverse)
      std::reverse(elements.begin(), elements.end());
    return to_reply(elements, x.with_scores, db.sink);
  });
}

reply zrange(database& db, const command_line& line) {
  return run_query(db, line, {});
}

reply zrangestore(database& db, const command_line& line) {
  range_query query;
  query.stores = true;
  return run_query(db, line, query);
}

template <bound_type Type, bool Reverse>
reply zrange_by(database& db, const command_line& line) {
  range_query query;
  query.type = Type;
  query.reverse = Reverse;
  return run_query(db, line, query);
}

reply count_range(database& db, const command_line& line, bound_type type,
                  bool removes) {
  interval bounds;
  if (auto error = bounds.parse(type, line[2], line[3]); error.is_error())
    return error;
  return with_set(db, line[1], [&](sorted_set& set) {
    auto ranks = bounds.ranks_in(set);
    if (removes)
      set.erase(ranks);
    return count_reply(ranks.size());
  });
}

template <bound_type Type>
reply zcount(database& db, const command_line& line) {
  return count_range(db, line, Type, false);
}

template <bound_type Type>
reply zremrange(database& db, const command_line& line) {
  return count_range(db, line, Type, true);
}

} // namespace

void add_range_commands(std::vector<command_spec>& out) {
  namespace flag = command_flag;
  using by = bound_type;
  out.insert(
    out.end(),
    {{"zrange", -4, flag::returns_reads, zrange},
     {"zrangestore",
      -5,
      flag::write | flag::replaces_first,
      zrangestore,
      {1, 2, 1}},
     {"zrevrange", -4, flag::returns_reads, zrange_by<by::rank, true>},
     {"zrangebyscore", -4, flag::returns_reads, zrange_by<by::score, false>},
     {"zrevrangebyscore", -4, flag::returns_reads, zrange_by<by::score, true>},
     {"zrangebylex", -4, flag::returns_reads, zrange_by<by::lex, false>},
     {"zrevrangebylex", -4, flag::returns_reads, zrange_by<by::lex, true>},
     {"zcount", 4, flag::read, zcount<by::score>},
     {"zlexcount", 4, flag::read, zcount<by::lex>},
     {"zremrangebyrank", 4, flag::write | flag::takes_elements,
      zremrange<by::rank>},
     {"zremrangebyscore", 4, flag::write | flag::takes_elements,
      zremrange<by::score>},
     {"zremrangebylex", 4, flag::write | flag::takes_elements,
      zremrange<by::lex>}});
}

} // namespace covey::core::sorted_sets
