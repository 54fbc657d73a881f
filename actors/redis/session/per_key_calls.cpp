#include "covey/actors/redis/session/per_key_calls.hpp"

#include "covey/actors/ports/availability.hpp"

#include <algorithm>

namespace covey::redis {

namespace {

using core::reply;

/// Runs a DEL that cannot be atomic as reads, for the reply, and plain deletes.
void delete_plainly(const redis_call& call, std::vector<std::string> keys) {
  std::sort(keys.begin(), keys.end());
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  // The keyspace's default for reads may need the other data centres.
  auto scope = scope_of(call.host, call.client);
  scope.level = write_level(call.host, scope);
  keyspace_client keyspace{call.host, scope};
  auto existing = std::make_shared<int64_t>(0);
  key_batch reads;
  reads.keys = std::move(keys);
  reads.on_error = call.done;
  auto deletes = reads;
  deletes.what = key_batch::action::remove;
  deletes.on_success = [existing, done = call.done] {
    done(reply::integer(*existing));
  };
  reads.consume = [existing](size_t, const client_answer& a) {
    *existing += a.values.empty() ? 0 : 1;
    return size_t{0};
  };
  reads.on_success = [keyspace, deletes = std::move(deletes)]() mutable {
    keyspace.for_each_key(std::move(deletes));
  };
  keyspace.for_each_key(std::move(reads));
}

} // namespace

void sum_over_keys(redis_call& call) {
  const auto* spec = call.spec;
  key_batch batch;
  batch.keys = call.take_operands();
  auto lacks_majority =
    [&call, scope = scope_of(call.host, call.client)](const std::string& key) {
      return allows_only_plain_writes(call.host, scope, key);
    };
  if (spec->writes
      && std::any_of(batch.keys.begin(), batch.keys.end(), lacks_majority))
    return delete_plainly(call, std::move(batch.keys));
  batch.what = spec->writes ? key_batch::action::call : key_batch::action::read;
  batch.procedure = spec->name;
  auto total = std::make_shared<int64_t>(0);
  // These commands do not look at the name of their key.
  batch.consume = [spec, total, context = call.host.local_context(),
                   line = core::argument_list{std::string{spec->name}, {}}](
                    size_t, client_answer& a) {
    auto state = state_of(a);
    *total += spec->writes
                ? core::decode_reply(a.reply).value_or(reply{}).number
                : spec->run({line, state, context}).number;
    return size_t{0};
  };
  batch.on_success = [total, done = call.done] {
    done(reply::integer(*total));
  };
  batch.on_error = call.done;
  call.keyspace().for_each_key(std::move(batch));
}

} // namespace covey::redis
