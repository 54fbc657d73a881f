// SADD, SMEMBERS and their like, of one set.

#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/collection_command.hpp"
#include "covey/core/redis/command_list.hpp"

#include <algorithm>

namespace covey::core {

namespace {

constexpr auto of_set = value_kind::set;

reply sismember(const command_call& x, const collection_items& items) {
  return reply::integer(find_item(items, x.arguments[2]) != nullptr ? 1 : 0);
}

reply smismember(const command_call& x, const collection_items& items) {
  std::vector<reply> result;
  for (size_t i = 2; i < x.arguments.size(); ++i)
    result.push_back(
      reply::integer(find_item(items, x.arguments[i]) != nullptr ? 1 : 0));
  return reply::array(std::move(result));
}

reply smembers(const command_call&, const collection_items& items) {
  std::vector<reply> result;
  for (const auto& x : items)
    result.push_back(reply::bulk(std::string{x.first}));
  return reply::set(std::move(result));
}

reply scard(const command_call&, const collection_items& items) {
  return reply::integer(static_cast<int64_t>(items.size()));
}

reply sscan(const command_call& x, const collection_items& items) {
  return scan_items(x, items, false);
}

reply sadd(const command_call& x, const collection_items& items) {
  item_changes changes;
  for (size_t i = 2; i < x.arguments.size(); ++i)
    if (find_item(items, x.arguments[i]) == nullptr)
      changes[x.arguments[i]] = std::string_view{};
  if (!changes.empty())
    store(x, of_set, changed(items, changes));
  return reply::integer(static_cast<int64_t>(changes.size()));
}

reply srem(const command_call& x, const collection_items& items) {
  return remove_items(x, of_set, items);
}

reply srandmember(const command_call& x, const collection_items& items) {
  return x.arguments.size() > 3 ? reply::error(syntax_error)
                                : random_items(x, items, false);
}

reply spop(const command_call& x, const collection_items& items) {
  if (x.arguments.size() > 3)
    return reply::error(syntax_error);
  auto n = x.arguments.size() > 2 ? to_integer(x.arguments[2]) : 1;
  if (!n || *n < 0)
    return reply::error("ERR value is out of range, must be positive");
  item_changes changes;
  std::vector<reply> result;
  for (auto i :
       draw(x, std::min(static_cast<size_t>(*n), items.size()), items.size())) {
    changes[items[i].first] = std::nullopt;
    result.push_back(reply::bulk(std::string{items[i].first}));
  }
  if (!changes.empty())
    store(x, of_set, changed(items, changes));
  if (x.arguments.size() > 2)
    return reply::set(std::move(result));
  return result.empty() ? reply{} : std::move(result.front());
}

template <collection_function* Run>
reply on_set(const command_call& x) {
  return on_collection(x, of_set, Run);
}

} // namespace

void add_set_commands(std::vector<value_command>& out) {
  namespace flag = command_flag;
  out.insert(out.end(),
             {{"sismember", 3, flag::read, on_set<sismember>, of_set},
              {"smismember", -3, flag::read, on_set<smismember>, of_set},
              {"smembers", 2, flag::read, on_set<smembers>, of_set},
              {"scard", 2, flag::read, on_set<scard>, of_set},
              {"sscan", -3, flag::read, on_set<sscan>, of_set},
              {"srandmember", -2, flag::read, on_set<srandmember>, of_set},
              {"sadd", -3, flag::write, on_set<sadd>, of_set},
              {"srem", -3, flag::write, on_set<srem>, of_set},
              {"spop", -2, flag::write, on_set<spop>, of_set}});
}

} // namespace covey::core
