// List commands that push, read or edit elements.

#include "covey/core/linearizable/rows/lists/row_list.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/linearizable/linearizable_commands.hpp"
#include "covey/core/redis/linearizable/row_commands.hpp"
#include "covey/core/values/reply_sink.hpp"

#include <algorithm>

namespace covey::core::lists {

namespace {

reply length_reply(uint64_t x) {
  return reply::integer(static_cast<int64_t>(x));
}

/// Returns `visit(list, head)` if the key is a list.
template <class F>
reply with_list(database& db, std::string_view key, reply if_absent, F visit) {
  auto head = db.find(key);
  if (!head)
    return if_absent;
  if (head->kind != value_kind::list)
    return reply::error(wrong_kind);
  row_list list{db, head};
  return visit(list, head);
}

/// A negative index counts from the end. The result may be outside the list.
int64_t from_start(int64_t index, const row_list& list) {
  return index < 0 ? index + static_cast<int64_t>(list.size()) : index;
}

/// The first index and the number of the elements from `start` to `stop`.
std::pair<uint64_t, uint64_t> range_in(const row_list& list, int64_t start,
                                       int64_t stop) {
  auto first = std::max<int64_t>(from_start(start, list), 0);
  auto last = std::min(from_start(stop, list), from_start(-1, list));
  if (first > last)
    return {0, 0};
  return {first, last - first + 1};
}

template <side To, bool Creates>
reply push(database& db, const command_line& line) {
  auto head = db.find(line[1]);
  if (head && head->kind != value_kind::list)
    return reply::error(wrong_kind);
  if (!head && !Creates)
    return reply::integer(0);
  row_list list{db, head};
  for (size_t i = 2; i < line.size(); ++i) {
    db.admit_value(line[i].size());
    list.push(To, line[i]);
  }
  list.save(line[1], head);
  return length_reply(list.size());
}

reply llen(database& db, const command_line& line) {
  return with_list(db, line[1], reply::integer(0), [](auto& list, auto&) {
    return length_reply(list.size());
  });
}

reply lindex(database& db, const command_line& line) {
  return with_list(db, line[1], {}, [&](row_list& list, auto&) {
    auto index = to_integer(line[2]);
    if (!index)
      return reply::error(not_an_integer);
    auto i = static_cast<uint64_t>(from_start(*index, list));
    return i < list.size() ? reply::bulk(std::string{list.at(i)}) : reply{};
  });
}

reply lset(database& db, const command_line& line) {
  return with_list(db, line[1], reply::error("ERR no such key"),
                   [&](row_list& list, auto& head) {
                     auto index = to_integer(line[2]);
                     if (!index)
                       return reply::error(not_an_integer);
                     auto i = static_cast<uint64_t>(from_start(*index, list));
                     if (i >= list.size())
                       return reply::error("ERR index out of range");
                     db.admit_value(line[3].size());
                     list.set(i, line[3]);
                     list.save(line[1], head);
                     return reply::ok();
                   });
}

reply lrange(database& db, const command_line& line) {
  auto start = to_integer(line[2]);
  auto stop = to_integer(line[3]);
  if (!start || !stop)
    return reply::error(not_an_integer);
  return with_list(db, line[1], reply::array(), [&](row_list& list, auto&) {
    auto [first, count] = range_in(list, *start, *stop);
    reply_items result{db.sink, reply::kind::array, count};
    auto missing = count;
    list.read(first, count, [&](uint64_t, std::string_view element) {
      result.add_bulk(element);
      --missing;
      return hold_element(db, element.size());
    });
    if (missing != 0)
      db.fail_damaged();
    return result.finish();
  });
}

reply ltrim(database& db, const command_line& line) {
  auto start = to_integer(line[2]);
  auto stop = to_integer(line[3]);
  if (!start || !stop)
    return reply::error(not_an_integer);
  return with_list(db, line[1], reply::ok(), [&](row_list& list, auto& head) {
    auto [first, count] = range_in(list, *start, *stop);
    list.trim(first, count);
    list.save(line[1], head);
    return reply::ok();
  });
}

reply linsert(database& db, const command_line& line) {
  auto where = lower(line[2]);
  if (where != "before" && where != "after")
    return reply::error(syntax_error);
  return with_list(
    db, line[1], reply::integer(0), [&](row_list& list, auto& head) {
      auto pivot = list.find(line[3], side::left, 1);
      if (pivot.empty())
        return reply::integer(-1);
      db.admit_value(line[4].size());
      list.insert(pivot.front() + (where == "after" ? 1 : 0), line[4]);
      list.save(line[1], head);
      return length_reply(list.size());
    });
}

/// The absolute value, also of the most negative number.
uint64_t magnitude(int64_t x) {
  return x < 0 ? 0 - static_cast<uint64_t>(x) : static_cast<uint64_t>(x);
}

/// For counts in which 0 means no limit.
uint64_t all_if_zero(int64_t x) {
  return x == 0 ? INT64_MAX : magnitude(x);
}

reply lrem(database& db, const command_line& line) {
  auto count = to_integer(line[2]);
  if (!count)
    return reply::error(not_an_integer);
  return with_list(
    db, line[1], reply::integer(0), [&](row_list& list, auto& head) {
      auto found = list.find(line[3], *count < 0 ? side::right : side::left,
                             all_if_zero(*count));
      if (!found.empty()) {
        std::sort(found.begin(), found.end());
        list.erase(found);
        list.save(line[1], head);
      }
      return length_reply(found.size());
    });
}

struct lpos_options {
  int64_t rank = 1;
  std::optional<int64_t> count;
  int64_t max_length = 0;
};

/// Returns an error, or nil.
reply parse_lpos(const command_line& line, lpos_options& out) {
  for (size_t i = 3; i < line.size(); i += 2) {
    auto option = i + 1 < line.size() ? lower(line[i]) : "";
    if (option != "rank" && option != "count" && option != "maxlen")
      return reply::error(syntax_error);
    auto number = to_integer(line[i + 1]);
    if (option != "rank" && number.value_or(-1) < 0)
      return reply::error(option == "count" ? "ERR COUNT can't be negative"
                                            : "ERR MAXLEN can't be negative");
    if (!number)
      return reply::error(not_an_integer);
    if (*number == INT64_MIN)
      return reply::error("ERR value is out of range, value must between "
                          "-9223372036854775807 and 9223372036854775807");
    if (option == "rank" && *number == 0)
      return reply::error(
        "ERR RANK can't be zero: use 1 to start from the first match, 2 from "
        "the second ... or use negative to start from the end of the list");
    if (option == "count")
      out.count = number;
    else
      (option == "rank" ? out.rank : out.max_length) = *number;
  }
  return {};
}

reply lpos(database& db, const command_line& line) {
  lpos_options how;
  if (auto error = parse_lpos(line, how); error.is_error())
    return error;
  auto none = how.count ? reply::array() : reply{};
  return with_list(db, line[1], none, [&](row_list& list, auto&) {
    auto skipped = magnitude(how.rank) - 1;
    auto found = list.find(line[2], how.rank < 0 ? side::right : side::left,
                           skipped + all_if_zero(how.count.value_or(1)),
                           all_if_zero(how.max_length));
    if (!how.count)
      return skipped < found.size() ? length_reply(found.back()) : reply{};
    auto result = reply::array();
    for (auto i = skipped; i < found.size(); ++i)
      result.items.push_back(length_reply(found[i]));
    return result;
  });
}

} // namespace

void add_list_commands(std::vector<command_spec>& out) {
  namespace flag = command_flag;
  out.insert(
    out.end(),
    {{"lpush", -3, flag::write, push<side::left, true>},
     {"rpush", -3, flag::write, push<side::right, true>},
     command_spec{"lpushx", -3, flag::write, push<side::left, false>}.notifies(
       "llpush"),
     command_spec{"rpushx", -3, flag::write, push<side::right, false>}.notifies(
       "lrpush"),
     {"llen", 2, flag::read, llen},
     {"lindex", 3, flag::read, lindex},
     {"lset", 4, flag::write, lset},
     {"lrange", 4, flag::returns_reads, lrange},
     {"ltrim", 4, flag::write | flag::takes_elements, ltrim},
     {"linsert", 5, flag::write, linsert},
     {"lrem", 4, flag::write | flag::takes_elements, lrem},
     {"lpos", -3, flag::read, lpos}});
}

} // namespace covey::core::lists
