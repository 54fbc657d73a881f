// SADD, SMEMBERS and their like, of one set.

#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/collection_command.hpp"
#include "covey/core/redis/command_list.hpp"
#include "covey/core/values/reply_sink.hpp"

namespace covey::core {

namespace {

constexpr auto of_set = value_kind::set;

reply sismember(const command_call& x, collection_access& items) {
  return reply::integer(items.find(x.arguments[2]) ? 1 : 0);
}

reply smismember(const command_call& x, collection_access& items) {
  reply_items result{x.sink, reply::kind::array, x.arguments.size() - 2};
  for (size_t i = 2; i < x.arguments.size(); ++i)
    result.add(reply::integer(items.find(x.arguments[i]) ? 1 : 0));
  return result.finish();
}

reply smembers(const command_call& x, collection_access& items) {
  return list_items(x, items, reply::kind::set, true);
}

reply scard(const command_call&, collection_access& items) {
  return reply::integer(static_cast<int64_t>(items.size()));
}

reply sscan(const command_call& x, collection_access& items) {
  return scan_items(x, items, false);
}

reply sadd(const command_call& x, collection_access& items) {
  int64_t added = 0;
  for (size_t i = 2; i < x.arguments.size(); ++i)
    if (!items.find(x.arguments[i]) && items.put(x.arguments[i], {}))
      ++added;
  return reply::integer(added);
}

reply srem(const command_call& x, collection_access& items) {
  return remove_items(x, items);
}

reply srandmember(const command_call& x, collection_access& items) {
  return x.arguments.size() > 3 ? reply::error(syntax_error)
                                : random_items(x, items, false);
}

reply spop(const command_call& x, collection_access& items) {
  if (x.arguments.size() > 3)
    return reply::error(syntax_error);
  auto n = x.arguments.size() > 2 ? to_integer(x.arguments[2]) : 1;
  if (!n || *n < 0)
    return reply::error("ERR value is out of range, must be positive");
  std::vector<reply> result;
  for (const auto& item :
       items.sample(static_cast<size_t>(*n), x.context.random)) {
    items.erase(item.first);
    result.push_back(reply::bulk(std::string{item.first}));
  }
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
  out.insert(
    out.end(),
    {{"sismember", 3, flag::read, on_set<sismember>, of_set},
     {"smismember", -3, flag::read, on_set<smismember>, of_set},
     {"smembers", 2, flag::returns_reads, on_set<smembers>, of_set},
     {"scard", 2, flag::read, on_set<scard>, of_set},
     {"sscan", -3, flag::read, on_set<sscan>, of_set},
     {"srandmember", -2, flag::read, on_set<srandmember>, of_set},
     command_spec{"sadd", -3, flag::write, on_set<sadd>, of_set}.merges_as(
       merge_action::add_members),
     command_spec{"srem", -3, flag::write | flag::takes_elements, on_set<srem>,
                  of_set}
       .merges_as(merge_action::remove_members),
     {"spop", -2, flag::write | flag::never_grows | flag::takes_elements,
      on_set<spop>, of_set}});
}

} // namespace covey::core
