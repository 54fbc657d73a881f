// The client's writes that go by the value of before.

#include "covey/client/client_impl.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/core/values/reply.hpp"
#include "covey/mergeable.hpp"

namespace covey::client {

namespace {

/// With the time to live of the options.
std::vector<std::string> set_command(std::string&& value,
                                     const request_options& options) {
  std::vector<std::string> result{"set", "", std::move(value)};
  if (options.time_to_live.count() > 0) {
    result.emplace_back("px");
    result.push_back(std::to_string(options.time_to_live.count()));
  }
  return result;
}

} // namespace

core::request_id bound_to_command(core::request_id id,
                                  const std::vector<std::string>& command) {
  auto hash = core::hash64(command.front(), 0);
  // Options and their values alternate after the key and the first argument.
  for (size_t i = 3; i < command.size(); i += 2)
    if (command[i] != "px")
      hash = core::hash64(command[i], hash);
  return {id.high, id.low ^ hash};
}

void client::run(std::vector<std::string> command, std::string key,
                 const request_options& options, callback done) {
  wire::PutRequest request;
  request.set_updated_keyspace(options.keyspace);
  command[1] = key;
  request.set_key(std::move(key));
  request.set_value(core::encode(command));
  request.set_level(static_cast<uint32_t>(options.level.level));
  request.set_level_count(options.level.count);
  request.set_quorum(static_cast<uint32_t>(options.quorum));
  auto bound = options;
  if (options.request)
    bound.request = bound_to_command(options.request, command);
  impl_->write(std::move(request), bound, std::move(done));
}

result client::put_if_absent(std::string key, std::string value,
                             const request_options& options) {
  auto command = set_command(std::move(value), options);
  command.emplace_back("nx");
  waiter<result> w;
  run(std::move(command), std::move(key), options, w.done());
  return w.wait();
}

result client::put_if_equal(std::string key, std::string expected,
                            std::string value, const request_options& options) {
  auto command = set_command(std::move(value), options);
  command.emplace_back("ifeq");
  command.push_back(std::move(expected));
  waiter<result> w;
  run(std::move(command), std::move(key), options, w.done());
  return w.wait();
}

result client::remove_if_equal(std::string key, std::string expected,
                               const request_options& options) {
  waiter<result> w;
  run({"delifeq", "", std::move(expected)}, std::move(key), options, w.done());
  return w.wait();
}

result client::increment(std::string key, int64_t by,
                         const request_options& options) {
  waiter<result> w;
  run({"incrby", "", std::to_string(by)}, std::move(key), options, w.done());
  auto r = w.wait();
  r.applied = r.ok();
  return r;
}

result client::put_if_version(std::string key, key_version expected,
                              std::string value,
                              const request_options& options) {
  transaction body;
  body.if_version(key, expected);
  body.put(std::move(key), std::move(value));
  return transact(std::move(body), options);
}

result client::remove_if_version(std::string key, key_version expected,
                                 const request_options& options) {
  transaction body;
  body.if_version(key, expected);
  body.remove(std::move(key));
  return transact(std::move(body), options);
}

result client::transact(transaction body, const request_options& options) {
  waiter<result> w;
  transact(std::move(body), options, w.done());
  return w.wait();
}

void client::apply(std::string key, edit what, const request_options& options,
                   callback done) {
  auto request = what.to_request(std::move(key), options);
  what.arguments_.clear();
  impl_->write(std::move(request), options,
               [what = std::move(what), done = std::move(done)](result&& r) {
                 what.interpret(r);
                 done(std::move(r));
               });
}

result client::apply(std::string key, edit what,
                     const request_options& options) {
  waiter<result> w;
  apply(std::move(key), std::move(what), options, w.done());
  return w.wait();
}

void client::transact(transaction body, const request_options& options,
                      callback done) {
  wire::PutRequest request;
  auto& message = *request.mutable_transaction() = std::move(body.message_);
  message.set_keyspace(options.keyspace);
  for (auto& step : *message.mutable_steps())
    if (step.kind() == wire::Transaction::Step::PUT && step.ttl_ms() == 0)
      step.set_ttl_ms(wire_ttl_ms(options.time_to_live));
  impl_->write(std::move(request), options,
               [done = std::move(done)](result&& r) {
                 r.applied = r.applied && r.ok();
                 // The leader may have deleted an expired key on the way.
                 if (!r.applied)
                   r.version = {};
                 done(std::move(r));
               });
}

} // namespace covey::client
