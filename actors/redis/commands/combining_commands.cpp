// Commands that make something of the values of several keys: each is read by
// itself, and others may write between.

#include "covey/actors/redis/base/redis_errors.hpp"
#include "covey/actors/redis/commands/handler.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/linearizable/row_commands.hpp"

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
  key_batch batch;
  batch.keys = std::move(keys);
  batch.on_error = call.done;
  batch.max_kept_bytes = most_bytes(kind);
  batch.consume = [found, kind](size_t i, client_answer& a) {
    auto value = state_of(a).value;
    if (value && core::kind_of(*value) != kind)
      found->wrong_kind = true;
    else if (value)
      found->values[i] = core::unpack_string(std::move(*value));
    return found->values[i].size();
  };
  batch.on_success = [found, done = call.done, then = std::move(then)] {
    if (found->wrong_kind)
      done(reply::error(core::wrong_kind));
    else
      then(found->values);
  };
  call.keyspace().for_each_key(std::move(batch));
}

/// Replies with `size`. An empty result deletes the destination key.
void store_result(const keyspace_client& keyspace, const std::string& key,
                  std::string value, size_t size, const reply_to& done) {
  std::optional<core::shared_bytes> bytes;
  if (!value.empty())
    bytes = std::move(value);
  keyspace.write(
    key, std::move(bytes), 0, [size, done](const client_answer& a) {
      done(a.code == errc::none ? reply::integer(static_cast<int64_t>(size))
                                : error_of(a.failure()));
    });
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
          [keyspace = call.keyspace(), to = xs[1],
           done = call.done](const core::collection_items& items) {
            auto value = items.empty()
                           ? std::string{}
                           : core::encode_items(items, core::value_kind::set);
            store_result(keyspace, to, std::move(value), items.size(), done);
          });
}

/// SINTERCARD number key... [LIMIT most]
void sintercard(redis_call& call) {
  auto& xs = call.arguments;
  core::sintercard_options options;
  if (auto error = core::parse_sintercard(xs, options); error.is_error()) {
    call.done(std::move(error));
    return;
  }
  auto first = xs.begin() + 2;
  combine(call, {first, first + static_cast<long>(options.keys)},
          core::set_operation::intersection,
          [options, done = call.done](const core::collection_items& items) {
            auto size = static_cast<int64_t>(items.size());
            done(reply::integer(std::min(options.limit, size)));
          });
}

/// BITOP operation to key...
void bitop(redis_call& call) {
  auto& xs = call.arguments;
  core::bit_operation how{};
  if (auto error = core::parse_bitop(xs, how); error.is_error()) {
    call.done(std::move(error));
    return;
  }
  read_all(call, {xs.begin() + 3, xs.end()}, core::value_kind::string,
           [how, keyspace = call.keyspace(), to = xs[2],
            done = call.done](const std::vector<std::string>& values) {
             auto value = core::combined(how, {values.begin(), values.end()});
             auto size = value.size();
             value = core::pack_string(std::move(value));
             store_result(keyspace, to, std::move(value), size, done);
           });
}

/// Adds a command such as SUNION, and the one that stores its result.
template <core::set_operation How>
void add_set_operation(command_rows& out, std::string_view name,
                       std::string_view storing_name) {
  using line = core::command_line;
  out.push_back(row{name, -2, flag::read, show<How>, core::all_keys}.with(
    [](core::database& db, const line& x) {
      return core::on_rows::combine(How, db, x);
    }));
  out.push_back(row{storing_name, -3, flag::write | flag::replaces_first,
                    keep<How>, core::all_keys}
                  .with([](core::database& db, const line& x) {
                    return core::on_rows::combine_and_store(How, db, x);
                  }));
}

} // namespace

void add_combining_commands(command_rows& out) {
  using core::set_operation;
  add_set_operation<set_operation::intersection>(out, "sinter", "sinterstore");
  add_set_operation<set_operation::union_of>(out, "sunion", "sunionstore");
  add_set_operation<set_operation::difference>(out, "sdiff", "sdiffstore");
  out.push_back(row{"sintercard", -3, flag::read, sintercard, {-2, 0, 0}}.with(
    core::on_rows::sintercard));
  out.push_back(
    row{"bitop", -4, flag::write | flag::replaces_first, bitop, {2, -1, 1}}
      .notifies("$set")
      .with(core::on_rows::bitop));
}

} // namespace covey::redis
