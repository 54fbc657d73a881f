// SMOVE and LCS.

#include "covey/core/linearizable/rows/row_collection.hpp"
#include "covey/core/linearizable/rows/string_pieces.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/common_subsequence.hpp"
#include "covey/core/redis/linearizable/linearizable_commands.hpp"
#include "covey/core/redis/linearizable/row_commands.hpp"
#include "covey/core/redis/linearizable/spanning_calls.hpp"
#include "covey/core/redis/value_command.hpp"

namespace covey::core::two_keys {

namespace {

reply smove(database& db, const command_line& line) {
  constexpr auto set = value_kind::set;
  auto source = spanning::kind_of_key(db, line[1], set);
  if (!source)
    return reply::integer(0);
  if (source != set
      || spanning::kind_of_key(db, line[2], set).value_or(set) != set)
    return reply::error(wrong_kind);
  static const auto& sismember = *find_value_command("sismember");
  static const auto& srem = *find_value_command("srem");
  static const auto& sadd = *find_value_command("sadd");
  if (line[1] == line[2])
    return on_rows::run(sismember, db, {"sismember", line[1], line[3]});
  auto removed = on_rows::run(srem, db, {"srem", line[1], line[3]});
  if (removed.number == 1)
    on_rows::run(sadd, db, {"sadd", line[2], line[3]});
  return removed;
}

struct lcs_options {
  bool length_only = false;
  bool indexes = false;
  bool with_run_lengths = false;
  int64_t min_run_length = 0;
};

/// Returns an error, or nil.
reply parse_lcs(const command_line& line, lcs_options& out) {
  for (size_t i = 3; i < line.size(); ++i) {
    auto option = lower(line[i]);
    if (option == "len") {
      out.length_only = true;
    } else if (option == "idx") {
      out.indexes = true;
    } else if (option == "withmatchlen") {
      out.with_run_lengths = true;
    } else if (option == "minmatchlen" && i + 1 < line.size()) {
      auto length = to_integer(line[++i]);
      if (!length)
        return reply::error(not_an_integer);
      out.min_run_length = *length;
    } else {
      return reply::error(syntax_error);
    }
  }
  if (out.length_only && out.indexes)
    return reply::error(
      "ERR If you want both the length and indexes, please just use IDX.");
  return {};
}

reply describe_runs(const std::vector<common_run>& runs,
                    const lcs_options& how) {
  auto result = reply::array();
  for (const auto& run : runs) {
    auto length = static_cast<int64_t>(run.length);
    if (length < how.min_run_length)
      continue;
    auto& match = result.items.emplace_back(reply::array()).items;
    for (auto start : {run.in_first, run.in_second}) {
      auto first = static_cast<int64_t>(start);
      match.push_back(reply::array(
        {reply::integer(first), reply::integer(first + length - 1)}));
    }
    if (how.with_run_lengths)
      match.push_back(reply::integer(length));
  }
  return result;
}

reply lcs(database& db, const command_line& line) {
  auto first = find_with_value(db, line[1]).value_or(key_head{});
  auto second = find_with_value(db, line[2]).value_or(key_head{});
  if (first.kind != value_kind::string || second.kind != value_kind::string)
    return reply::error("ERR The specified keys must contain string values");
  lcs_options how;
  if (auto error = parse_lcs(line, how); error.is_error())
    return error;
  auto runs = longest_common_subsequence(first.value, second.value);
  if (!runs)
    return reply::error("ERR Insufficient memory, transient memory for LCS "
                        "exceeds proto-max-bulk-len");
  std::string common;
  for (auto run = runs->rbegin(); run != runs->rend(); ++run)
    common.append(first.value, run->in_first, run->length);
  auto length = reply::integer(static_cast<int64_t>(common.size()));
  if (how.indexes)
    return reply::map({reply::bulk("matches"), describe_runs(*runs, how),
                       reply::bulk("len"), length});
  return how.length_only ? length : reply::bulk(std::move(common));
}

} // namespace

void add_two_key_commands(std::vector<command_spec>& out) {
  constexpr key_positions both{1, 2, 1};
  out.insert(out.end(),
             {{"smove", 4, command_flag::write | command_flag::reaches_keys,
               smove, both},
              {"lcs", -3, command_flag::read, lcs, both}});
}

} // namespace covey::core::two_keys
