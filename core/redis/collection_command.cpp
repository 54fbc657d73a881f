#include "covey/core/redis/collection_command.hpp"

#include "covey/core/base/hash.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/glob.hpp"
#include "covey/core/values/reply_sink.hpp"

#include <algorithm>
#include <forward_list>
#include <set>

namespace covey::core {

namespace {

/// A collection that is stored as one value.
class packed_collection final : public collection_access {
public:
  explicit packed_collection(collection_items items)
    : items_(std::move(items)), size_(items_.size()) {}

  size_t size() const override {
    return size_;
  }
  std::optional<std::string_view> find(std::string_view field) override {
    if (auto i = changes_.find(field); i != changes_.end())
      return i->second;
    const auto* value = find_item(items_, field);
    return value != nullptr ? std::optional{*value} : std::nullopt;
  }
  bool put(std::string_view field, std::string_view value) override {
    auto is_new = !find(field);
    size_ += is_new ? 1 : 0;
    changes_[field] = values_.emplace_front(value);
    return is_new;
  }
  bool erase(std::string_view field) override {
    if (!find(field))
      return false;
    --size_;
    changes_[field] = std::nullopt;
    return true;
  }
  collection_items all() override {
    return items_;
  }
  collection_items sample(size_t count, uint64_t random) override {
    return draw(items_, count, random);
  }
  /// All at once, as Redis does with a small collection.
  uint64_t page(uint64_t, size_t, collection_items& out) override {
    out = items_;
    return 0;
  }

  void save(value_kind kind, value_state& state) const {
    if (changes_.empty())
      return;
    if (size_ == 0)
      state.remove();
    else
      state.keep(encode_items(changed(items_, changes_), kind));
  }

private:
  collection_items items_;
  size_t size_;
  item_changes changes_;
  std::forward_list<std::string> values_;
};

} // namespace

collection_items draw(const collection_items& items, size_t count,
                      uint64_t random) {
  std::set<size_t> places;
  // Floyd's algorithm needs only as many draws as there are results.
  auto size = items.size();
  for (auto last = size - std::min(count, size); last < size; ++last)
    if (!places.insert(hash64({}, random + last) % (last + 1)).second)
      places.insert(last);
  collection_items result;
  for (auto place : places)
    result.push_back(items[place]);
  return result;
}

reply on_collection(const command_call& x, value_kind kind,
                    collection_function* run) {
  if (x.state.elements != nullptr)
    return run(x, *x.state.elements);
  auto items = decode_items(x.state.value, kind);
  if (!items)
    return reply::error("ERR the stored hash or set is corrupt: delete or "
                        "overwrite the key");
  packed_collection packed{std::move(*items)};
  auto result = run(x, packed);
  packed.save(kind, x.state);
  return result;
}

reply list_items(const command_call& x, collection_access& items,
                 reply::kind what, bool wants_names) {
  auto all = wants_names ? items.all_names() : items.all();
  reply_items result{x.sink, what, all.size()};
  for (const auto& [name, value] : all)
    result.add_bulk(wants_names ? name : value);
  return result.finish();
}

reply remove_items(const command_call& x, collection_access& items) {
  int64_t removed = 0;
  for (size_t i = 2; i < x.arguments.size(); ++i)
    removed += items.erase(x.arguments[i]) ? 1 : 0;
  return reply::integer(removed);
}

reply random_items(const command_call& x, collection_access& from,
                   bool with_values) {
  constexpr int64_t most = 1'000'000;
  // The same large one may come again and again.
  constexpr size_t most_bytes = 32 << 20;
  auto n = x.arguments.size() > 2 ? to_integer(x.arguments[2]) : 1;
  if (!n)
    return reply::error(not_an_integer);
  if (*n < -most)
    return reply::error("ERR value is out of range");
  // With repetition, a pool of several times the count is as good as all.
  auto items = from.sample(static_cast<size_t>(*n >= 0 ? *n : -*n * 8),
                           x.context.random);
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
    for (size_t place = 0; place < items.size(); ++place)
      add(place);
  } else {
    for (; *n < 0 && !items.empty() && bytes <= most_bytes; ++*n)
      add(hash64({}, x.context.random + static_cast<uint64_t>(*n))
          % items.size());
  }
  if (*n < 0 && !items.empty())
    return reply::error("ERR the reply is too large: use a smaller count");
  if (x.arguments.size() == 2)
    return result.empty() ? reply{} : std::move(result.front());
  return with_values ? reply::pairs(std::move(result))
                     : reply::array(std::move(result));
}

reply scan_items(const command_call& x, collection_access& from,
                 bool with_values) {
  const auto& xs = x.arguments;
  constexpr int64_t max_count = 10'000;
  auto cursor = to_integer(xs[2]);
  if (!cursor)
    return reply::error("ERR invalid cursor");
  std::string_view pattern = "*";
  int64_t count = 10;
  // Redis reads the options only if the key exists.
  for (size_t i = 3; i < xs.size() && from.size() > 0; i += 2) {
    auto option = lower(xs[i]);
    if (option == "novalues" && lower(xs[0]) == "hscan") {
      with_values = false;
      --i;
      continue;
    }
    if (i + 1 == xs.size() || (option != "match" && option != "count"))
      return reply::error(syntax_error);
    if (option == "match")
      pattern = xs[i + 1];
    else if (auto n = to_integer(xs[i + 1]); !n || *n < 1)
      return reply::error(n ? syntax_error : not_an_integer);
    else
      count = std::min(*n, max_count);
  }
  collection_items items;
  auto next = from.page(static_cast<uint64_t>(*cursor),
                        static_cast<size_t>(count), items);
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
  return reply::array(
    {reply::bulk(std::to_string(next)), reply::array(std::move(found))});
}

} // namespace covey::core
