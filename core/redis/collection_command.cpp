#include "covey/core/redis/collection_command.hpp"

#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/glob.hpp"

#include <algorithm>
#include <random>

namespace covey::core {

reply on_collection(const command_call& x, value_kind kind,
                    collection_function* run) {
  // The views of the items outlive what `store` puts in its place.
  const auto value = x.state.value;
  auto items = decode_items(value, kind);
  return items ? run(x, *items)
               : reply::error("ERR the stored hash or set is corrupt: delete "
                              "or overwrite the key");
}

void store(const command_call& x, value_kind kind,
           const collection_items& items) {
  if (items.empty())
    x.state.remove();
  else
    x.state.keep(encode_items(items, kind));
}

reply remove_items(const command_call& x, value_kind kind,
                   const collection_items& items) {
  item_changes changes;
  for (size_t i = 2; i < x.arguments.size(); ++i)
    if (find_item(items, x.arguments[i]) != nullptr)
      changes[x.arguments[i]] = std::nullopt;
  if (!changes.empty())
    store(x, kind, changed(items, changes));
  return reply::integer(static_cast<int64_t>(changes.size()));
}

std::set<size_t> draw(const command_call& x, size_t n, size_t size) {
  std::mt19937_64 random{x.context.random};
  std::set<size_t> result;
  // Floyd's way: as many draws as are wanted.
  for (auto last = size - n; last < size; ++last)
    if (!result.insert(random() % (last + 1)).second)
      result.insert(last);
  return result;
}

reply random_items(const command_call& x, const collection_items& items,
                   bool with_values) {
  constexpr int64_t most = 1'000'000;
  // The same large one may come again and again.
  constexpr size_t most_bytes = 32 << 20;
  auto n = x.arguments.size() > 2 ? to_integer(x.arguments[2]) : 1;
  if (!n)
    return reply::error(not_an_integer);
  if (*n < -most)
    return reply::error("ERR value is out of range");
  std::vector<reply> result;
  size_t bytes = 0;
  auto add = [&](size_t place) {
    for (const auto* part : {&items[place].first, &items[place].second}) {
      bytes += part->size() + sizeof(reply);
      if (part == &items[place].first || with_values)
        result.push_back(reply::bulk(std::string{*part}));
    }
  };
  if (*n >= 0) {
    auto wanted = std::min(static_cast<size_t>(*n), items.size());
    for (auto place : draw(x, wanted, items.size()))
      add(place);
  } else {
    std::mt19937_64 random{x.context.random};
    for (; *n < 0 && !items.empty() && bytes <= most_bytes; ++*n)
      add(random() % items.size());
  }
  if (*n < 0 && !items.empty())
    return reply::error("ERR the reply is too large: use a smaller count");
  if (x.arguments.size() == 2)
    return result.empty() ? reply{} : std::move(result.front());
  return with_values ? reply::pairs(std::move(result))
                     : reply::array(std::move(result));
}

reply scan_items(const command_call& x, const collection_items& items,
                 bool with_values) {
  const auto& xs = x.arguments;
  if (!to_integer(xs[2]))
    return reply::error("ERR invalid cursor");
  std::string_view pattern = "*";
  for (size_t i = 3; i < xs.size(); i += 2) {
    auto option = lower(xs[i]);
    if (i + 1 == xs.size() || (option != "match" && option != "count"))
      return reply::error(syntax_error);
    if (option == "match")
      pattern = xs[i + 1];
    else if (auto n = to_integer(xs[i + 1]); !n || *n < 1)
      return reply::error(n ? syntax_error : not_an_integer);
  }
  std::vector<reply> found;
  bounded_glob glob;
  for (const auto& [field, value] : items) {
    if (!glob.matches(pattern, field))
      continue;
    found.push_back(reply::bulk(std::string{field}));
    if (with_values)
      found.push_back(reply::bulk(std::string{value}));
  }
  if (glob.exhausted())
    return reply::error(bounded_glob::too_complex);
  return reply::array({reply::bulk("0"), reply::array(std::move(found))});
}

} // namespace covey::core
