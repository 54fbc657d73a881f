// Commands that make something of the values of several keys: each is read by
// itself, and others may write between.

#include "covey/actors/redis/key_batch.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/combination.hpp"

#include <algorithm>

namespace covey::redis {

namespace {

using core::reply;

/// Of all values: the thread is that of all requests, and sets may have many
/// small members.
constexpr size_t most_bytes(core::value_kind kind) {
  return kind == core::value_kind::string ? 8 << 20 : 2 << 20;
}

using values_to = std::function<void(const std::vector<std::string>&)>;

/// Reads what `keys` have, nothing for those that are not there. Errors are
/// answered: also if one has a value of another kind.
void read_all(redis_call& call, std::vector<std::string> keys,
              core::value_kind kind, values_to then) {
  struct operands {
    std::vector<std::string> values;
    bool wrong_kind = false;
  };
  auto found = std::make_shared<operands>();
  found->values.resize(keys.size());
  auto batch = read_batch(call, std::move(keys));
  batch.max_kept_bytes = most_bytes(kind);
  batch.consume = [found, kind](size_t i, client_answer& a) {
    auto value = state_of(a).value;
    if (value && core::kind_of(*value) != kind)
      found->wrong_kind = true;
    else if (value)
      found->values[i] = std::move(*value);
    return found->values[i].size();
  };
  batch.on_success = [found, done = call.done, then = std::move(then)] {
    if (found->wrong_kind)
      done(reply::error(core::wrong_kind));
    else
      then(found->values);
  };
  run_batch(call.host, std::move(batch));
}

/// An empty result deletes the destination key.
client_op store_result(const operation_factory& operations,
                       const std::string& key, std::string value) {
  return value.empty() ? operations.remove(key)
                       : operations.put(key, std::move(value));
}

/// `then` gets what the sets make together.
void combine(redis_call& call, std::vector<std::string> keys,
             core::set_operation how,
             std::function<void(const core::collection_items&)> then) {
  read_all(call, std::move(keys), core::value_kind::set,
           [how, done = call.done,
            then = std::move(then)](const std::vector<std::string>& values) {
             std::vector<core::collection_items> sets;
             for (const auto& value : values) {
               auto items
                 = value.empty()
                     ? core::collection_items{}
                     : core::decode_items(value, core::value_kind::set);
               if (!items) {
                 done(reply::error("ERR the stored hash or set is corrupt: "
                                   "delete or overwrite the key"));
                 return;
               }
               sets.push_back(std::move(*items));
             }
             then(core::combined(how, sets));
           });
}

/// SUNION key...
template <core::set_operation How>
void show(redis_call& call) {
  auto& xs = call.arguments;
  combine(call, {xs.begin() + 1, xs.end()}, How,
          [done = call.done](const core::collection_items& items) {
            std::vector<reply> members;
            members.reserve(items.size());
            for (const auto& x : items)
              members.push_back(reply::bulk(std::string{x.first}));
            done(reply::set(std::move(members)));
          });
}

/// SUNIONSTORE to key...
template <core::set_operation How>
void keep(redis_call& call) {
  auto& xs = call.arguments;
  // The client may have gone on when the sets are there.
  combine(call, {xs.begin() + 2, xs.end()}, How,
          [&host = call.host, operations = call.operations(), to = xs[1],
           done = call.done](const core::collection_items& items) {
            auto value = items.empty()
                           ? std::string{}
                           : core::encode_items(items, core::value_kind::set);
            send_put(host, store_result(operations, to, std::move(value)),
                     reply::integer(static_cast<int64_t>(items.size())), done);
          });
}

/// SINTERCARD number key... [LIMIT most]
void sintercard(redis_call& call) {
  auto& xs = call.arguments;
  auto n = core::to_integer(xs[1]);
  if (!n || *n < 1) {
    call.done(reply::error("ERR numkeys should be greater than 0"));
    return;
  }
  if (static_cast<size_t>(*n) > xs.size() - 2) {
    call.done(
      reply::error("ERR Number of keys can't be greater than number of args"));
    return;
  }
  auto rest = xs.begin() + 2 + *n;
  int64_t most = 0;
  if (rest != xs.end()) {
    auto is_limit = xs.end() - rest == 2 && core::lower(*rest) == "limit";
    most = is_limit ? core::to_integer(rest[1]).value_or(-1) : -1;
    if (most < 0) {
      call.done(reply::error(is_limit ? "ERR LIMIT can't be negative"
                                      : core::syntax_error));
      return;
    }
  }
  combine(call, {xs.begin() + 2, rest}, core::set_operation::intersection,
          [most, done = call.done](const core::collection_items& items) {
            auto size = static_cast<int64_t>(items.size());
            done(reply::integer(most > 0 ? std::min(most, size) : size));
          });
}

/// BITOP operation to key...
void bitop(redis_call& call) {
  auto& xs = call.arguments;
  auto name = core::lower(xs[1]);
  auto how = name == "and"   ? core::bit_operation::and_of
             : name == "or"  ? core::bit_operation::or_of
             : name == "xor" ? core::bit_operation::xor_of
                             : core::bit_operation::not_of;
  if (how == core::bit_operation::not_of && (name != "not" || xs.size() != 4)) {
    call.done(reply::error(name == "not" ? "ERR BITOP NOT must be called with "
                                           "a single source key."
                                         : core::syntax_error));
    return;
  }
  read_all(call, {xs.begin() + 3, xs.end()}, core::value_kind::string,
           [how, &host = call.host, operations = call.operations(), to = xs[2],
            done = call.done](const std::vector<std::string>& values) {
             auto value = core::combined(how, {values.begin(), values.end()});
             auto size = static_cast<int64_t>(value.size());
             send_put(host, store_result(operations, to, std::move(value)),
                      reply::integer(size), done);
           });
}

} // namespace

void add_combining_commands(command_rows& out) {
  using core::set_operation;
  out.insert(
    out.end(),
    {{"sinter", -2, flag::read, show<set_operation::intersection>,
      core::all_keys},
     {"sunion", -2, flag::read, show<set_operation::union_of>, core::all_keys},
     {"sdiff", -2, flag::read, show<set_operation::difference>, core::all_keys},
     {"sinterstore", -3, flag::write, keep<set_operation::intersection>,
      core::all_keys},
     {"sunionstore", -3, flag::write, keep<set_operation::union_of>,
      core::all_keys},
     {"sdiffstore", -3, flag::write, keep<set_operation::difference>,
      core::all_keys},
     {"sintercard", -3, flag::read, sintercard, {-2, 0, 0}},
     {"bitop", -4, flag::write, bitop, {2, -1, 1}}});
}

} // namespace covey::redis
