// Commands that combine the values of several keys.

#include "covey/core/linearizable/rows/collection_parts.hpp"
#include "covey/core/linearizable/rows/row_collection.hpp"
#include "covey/core/linearizable/rows/string_pieces.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/linearizable/row_commands.hpp"

#include <algorithm>
#include <deque>

namespace covey::core::on_rows {

namespace {

/// Calls `finish` with the combination of the sets named in `line` from `first`
/// up to `end`. An intersection may stop once it has `enough` members.
template <class F>
reply with_combination(database& db, set_operation how,
                       const command_line& line, size_t first, size_t end,
                       F finish, size_t enough = SIZE_MAX) {
  std::deque<row_collection> sets;
  for (auto i = first; i < end; ++i) {
    auto head = db.find(line[i]);
    if (head && head->kind != value_kind::set)
      return reply::error(wrong_kind);
    sets.emplace_back(db, value_kind::set, head);
  }
  if (how == set_operation::union_of) {
    collection_items members;
    for (auto& set : sets)
      for (const auto& member : set.all())
        members.push_back(member);
    std::sort(members.begin(), members.end());
    members.erase(std::unique(members.begin(), members.end()), members.end());
    return finish(members);
  }
  // Only one set is read whole, so the others may be of any size.
  auto intersects = how == set_operation::intersection;
  auto start = !intersects ? sets.begin()
                           : std::min_element(sets.begin(), sets.end(),
                                              [](auto& x, auto& y) {
                                                return x.size() < y.size();
                                              });
  auto filter = [&](collection_items members) {
    for (auto set = sets.begin();
         set != sets.end() && db.status() == operation_status::ok; ++set) {
      auto drops = [&](const auto& member) {
        return set->find(member.first).has_value() != intersects;
      };
      if (set != start && set->size() > 0)
        members.erase(std::remove_if(members.begin(), members.end(), drops),
                      members.end());
    }
    return members;
  };
  if (enough >= start->size())
    return finish(filter(start->all()));
  collection_items members;
  uint64_t cursor = 0;
  size_t read = 0;
  do {
    collection_items page;
    cursor = start->page(cursor, std::max(enough, read), page);
    read += page.size();
    page = filter(std::move(page));
    members.insert(members.end(), page.begin(), page.end());
  } while (cursor != 0 && members.size() < enough
           && db.status() == operation_status::ok);
  return finish(members);
}

} // namespace

reply combine(set_operation how, database& db, const command_line& line) {
  return with_combination(db, how, line, 1, line.size(), [](const auto& items) {
    std::vector<reply> members;
    members.reserve(items.size());
    for (const auto& x : items)
      members.push_back(reply::bulk(std::string{x.first}));
    return reply::set(std::move(members));
  });
}

reply combine_and_store(set_operation how, database& db,
                        const command_line& line) {
  return with_combination(
    db, how, line, 2, line.size(), [&](const auto& items) {
      store_collection(db, line[1], value_kind::set, items,
                       db.default_expiry_ms());
      return reply::integer(static_cast<int64_t>(items.size()));
    });
}

reply sintercard(database& db, const command_line& line) {
  sintercard_options options;
  if (auto error = parse_sintercard(line, options); error.is_error())
    return error;
  return with_combination(
    db, set_operation::intersection, line, 2, 2 + options.keys,
    [&](const auto& items) {
      return reply::integer(
        std::min(options.limit, static_cast<int64_t>(items.size())));
    },
    static_cast<size_t>(options.limit));
}

reply bitop(database& db, const command_line& line) {
  bit_operation how{};
  if (auto error = parse_bitop(line, how); error.is_error())
    return error;
  std::vector<std::string> values;
  for (size_t i = 3; i < line.size(); ++i) {
    auto head = find_with_value(db, line[i]).value_or(key_head{});
    if (head.kind != value_kind::string)
      return reply::error(wrong_kind);
    if (!head.value.empty() && !hold_element(db, head.value.size()))
      return {};
    values.push_back(std::move(head.value));
  }
  auto value = combined(how, {values.begin(), values.end()});
  auto size = static_cast<int64_t>(value.size());
  if (size > 0)
    db.store_string(line[2], value, db.default_expiry_ms());
  else if (auto old = db.find(line[2]))
    db.remove(line[2], *old);
  return reply::integer(size);
}

} // namespace covey::core::on_rows
