#include "covey/client/client_impl.hpp"
#include "covey/client/connection/lasting_dialer.hpp"
#include "covey/client/version_context.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/core/base/printable.hpp"
#include "covey/core/values/reply.hpp"

#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>

#include <algorithm>
#include <stdexcept>

namespace covey::client {

namespace {

/// So that no deadline overflows.
constexpr auto longest_timeout
  = std::chrono::milliseconds{std::chrono::hours{24}};

std::mt19937_64 seeded_rng() {
  std::random_device device;
  std::seed_seq seed{device(), device(), device(), device(),
                     device(), device(), device(), device()};
  return std::mt19937_64{seed};
}

/// What an update has answered.
void take(const core::reply& x, result& r) {
  using kind = core::reply::kind;
  r.number = x.number;
  r.applied = x.what != kind::nil && (x.what != kind::integer || x.number != 0);
  if (!x.is_error())
    return;
  r.applied = false;
  r.code = errc::bad_message;
  r.text = x.text;
}

key_version version_from_wire(const wire::Version& x) {
  return {x.era(), x.counter()};
}

void take_steps(wire::TransactionResult& x, result& r) {
  r.applied = x.applied();
  r.steps.reserve(static_cast<size_t>(x.steps_size()));
  for (auto& step : *x.mutable_steps()) {
    auto& taken = r.steps.emplace_back();
    if (step.found())
      taken.value = std::move(*step.mutable_value());
    taken.version = version_from_wire(step.version());
    taken.expires_at_ms = step.expires_at_ms();
  }
}

template <class Reply>
Reply to_reply(outcome& o) {
  Reply reply;
  if (auto* found = std::get_if<Reply>(&o.reply))
    reply = std::move(*found);
  reply.set_code(static_cast<uint32_t>(o.code));
  reply.set_text(o.text);
  return reply;
}

/// A transaction has no absolute expiry times.
request_options with_relative_expiry(request_options x) {
  using std::chrono::milliseconds;
  if (x.expires_at_ms == 0)
    return x;
  auto left = milliseconds{x.expires_at_ms}
              - std::chrono::duration_cast<milliseconds>(
                std::chrono::system_clock::now().time_since_epoch());
  x.time_to_live = left > milliseconds::zero() ? left : milliseconds{-1};
  return x;
}

/// A linearizable keyspace cannot keep a concurrent write as a sibling, so a
/// write with an outdated context fails.
callback failing_on_conflict(bool removes, callback done) {
  return [removes, done = std::move(done)](result&& r) {
    if (r.applied) {
      r.context = version_context(removes ? key_version{} : r.version);
    } else if (r.ok()) {
      r.code = errc::bad_context;
      r.text = "the key has changed since the context was read; get the key "
               "again, or use update()";
    }
    done(std::move(r));
  };
}

} // namespace

wire::PutRequest put_request(std::string&& key,
                             const request_options& options) {
  wire::PutRequest request;
  request.set_keyspace(options.keyspace);
  request.set_key(std::move(key));
  request.set_context(options.context);
  request.set_level(static_cast<uint32_t>(options.level.level));
  request.set_level_count(options.level.count);
  request.set_quorum(static_cast<uint32_t>(options.quorum));
  request.set_ttl_ms(wire_ttl_ms(options.time_to_live));
  request.set_expires_at_ms(options.expires_at_ms);
  return request;
}

result to_result(outcome& o) {
  result r;
  r.code = o.code;
  r.text = std::move(o.text);
  r.maybe_written = o.maybe_written;
  r.data_centre = std::move(o.data_centre);
  if (auto* put = std::get_if<wire::PutReply>(&o.reply)) {
    r.acked = put->acked();
    r.needed = put->needed();
    r.homes = put->homes();
    r.context = std::move(*put->mutable_context());
    if (auto x = core::decode_reply(put->reply()); x && !put->reply().empty())
      take(*x, r);
    r.version = version_from_wire(put->version());
    if (put->has_transaction())
      take_steps(*put->mutable_transaction(), r);
  } else if (auto* get = std::get_if<wire::GetReply>(&o.reply)) {
    r.acked = get->answered();
    r.needed = get->needed();
    r.version = version_from_wire(get->version());
    r.linearizable = get->has_version();
    r.context = r.linearizable ? version_context(r.version)
                               : std::move(*get->mutable_context());
    r.values.reserve(static_cast<size_t>(get->values_size()));
    for (auto& value : *get->mutable_values())
      r.values.push_back(std::move(value));
    r.expires_at_ms.assign(get->expires_at_ms().begin(),
                           get->expires_at_ms().end());
  }
  return r;
}

client::impl::impl(settings given)
  : options(std::move(given)), rng(seeded_rng()),
    system(borrow_system(options.tls, options.login)) {
  router_config config;
  config.nodes = options.nodes;
  config.by_slot = options.by_slot;
  config.hold_back = options.hold_back;
  config.hedge_after = options.hedge_after;
  config.data_centre = options.data_centre;
  config.failover = options.failover;
  config.agent = options.agent;
  config.name = core::printable_text(options.name, options.name.size());
  config.seed = rng();
  config.dial_timeout += login_time(options.login);
  connector = spawn_lasting_dialer(*system, options.tls, options.login);
  router = system->spawn(covey::client::router, std::move(config), connector);
}

client::impl::~impl() {
  caf::anon_send_exit(connector, caf::exit_reason::user_shutdown);
  caf::anon_send_exit(router, caf::exit_reason::user_shutdown);
  // Answers what is in flight: no callback runs after this.
  caf::scoped_actor self{*system};
  self->wait_for(router);
}

void client::impl::submit(request_body&& request, const request_options& how,
                          std::function<void(outcome&)> done) {
  call c;
  c.request = std::move(request);
  // A change of the epoch carries no id that would make it safe to repeat.
  auto repeats = !std::holds_alternative<wire::KeyspaceRequest>(c.request)
                 && !std::holds_alternative<wire::MemberRequest>(c.request)
                 && !std::holds_alternative<wire::UserRequest>(c.request);
  c.deadline
    = system->clock().now()
      + std::clamp(how.timeout, std::chrono::milliseconds{0}, longest_timeout);
  c.retries = repeats ? options.retries : 0;
  c.done = std::move(done);
  caf::anon_send(router, std::move(c));
}

core::request_id bound_to_keys(core::request_id id, const wire::PutRequest& x) {
  auto hash = core::hash64(x.key(), x.tombstone() ? 1 : 0);
  for (const auto& step : x.transaction().steps())
    hash = core::hash64(step.key(), hash + static_cast<uint64_t>(step.kind()));
  return {id.high, id.low ^ hash};
}

void client::impl::write(wire::PutRequest&& request, const request_options& how,
                         callback done) {
  auto id
    = how.request ? bound_to_keys(how.request, request) : new_request_id();
  request.set_request_high(id.high);
  request.set_request_low(id.low);
  submit(std::move(request), how, [done = std::move(done)](outcome& o) {
    done(to_result(o));
  });
}

core::request_id client::impl::new_request_id() {
  // Processes that start from one memory snapshot have the same generator.
  auto time = std::chrono::system_clock::now().time_since_epoch().count();
  std::lock_guard<std::mutex> guard{rng_mutex};
  auto high = rng();
  return {high, rng() ^ static_cast<uint64_t>(time)};
}

void client::restore(std::string key, std::string record, bool revives,
                     const request_options& options, callback done) {
  auto request = put_request(std::move(key), options);
  request.set_restored_keyspace(std::move(*request.mutable_keyspace()));
  request.clear_keyspace();
  request.set_revives(revives);
  request.set_standby(options.standby);
  request.set_value(std::move(record));
  impl_->write(std::move(request), options, std::move(done));
}

client::client(settings config) {
  if (config.nodes.empty())
    throw std::invalid_argument{
      "at least one seed node is required: set settings::nodes"};
  if (config.failover == failover_policy::never && config.data_centre.empty())
    throw std::invalid_argument{"failover policy 'never' requires a local data "
                                "centre: set settings::data_centre"};
  impl_ = std::make_unique<impl>(std::move(config));
}

client::~client() = default;

core::request_id client::new_request_id() {
  return impl_->new_request_id();
}

void client::put(std::string key, std::string value,
                 const request_options& options, callback done) {
  if (auto version = version_in_context(options.context)) {
    transaction body;
    body.if_version(key, *version);
    body.put(std::move(key), std::move(value));
    return transact(std::move(body), with_relative_expiry(options),
                    failing_on_conflict(false, std::move(done)));
  }
  auto request = put_request(std::move(key), options);
  request.set_value(std::move(value));
  impl_->write(std::move(request), options, std::move(done));
}

void client::remove(std::string key, const request_options& options,
                    callback done) {
  if (auto version = version_in_context(options.context)) {
    transaction body;
    body.if_version(key, *version);
    body.remove(std::move(key));
    return transact(std::move(body), options,
                    failing_on_conflict(true, std::move(done)));
  }
  auto request = put_request(std::move(key), options);
  request.set_tombstone(true);
  impl_->write(std::move(request), options, std::move(done));
}

void client::impl::read(std::string&& key, const request_options& how,
                        callback done) {
  wire::GetRequest request;
  request.set_keyspace(how.keyspace);
  request.set_key(std::move(key));
  request.set_level(static_cast<uint32_t>(how.level.level));
  request.set_level_count(how.level.count);
  if (how.field)
    request.set_field(*how.field);
  submit(std::move(request), how, [done = std::move(done)](outcome& o) {
    done(to_result(o));
  });
}

void resolve_siblings(result& r, const resolver& resolve) {
  if (!resolve || r.values.size() < 2)
    return;
  auto merged = resolve(std::move(r.values));
  r.values.clear();
  r.values.push_back(std::move(merged));
}

void client::get(std::string key, const request_options& options,
                 callback done) {
  impl_->read(std::move(key), options,
              [resolve = options.resolve, done = std::move(done)](result&& r) {
                resolve_siblings(r, resolve);
                done(std::move(r));
              });
}

result client::put(std::string key, std::string value,
                   const request_options& options) {
  waiter<result> w;
  put(std::move(key), std::move(value), options, w.done());
  return w.wait();
}

result client::remove(std::string key, const request_options& options) {
  waiter<result> w;
  remove(std::move(key), options, w.done());
  return w.wait();
}

result client::get(std::string key, const request_options& options) {
  waiter<result> w;
  impl_->read(std::move(key), options, w.done());
  auto r = w.wait();
  resolve_siblings(r, options.resolve);
  return r;
}

template <class Reply>
Reply client::impl::ask(request_body&& request, const request_options& how) {
  waiter<Reply> w;
  submit(std::move(request), how, [done = w.done()](outcome& o) {
    done(to_reply<Reply>(o));
  });
  return w.wait();
}

wire::StatusReply client::status(const request_options& options,
                                 wire::StatusRequest request) {
  return impl_->ask<wire::StatusReply>(std::move(request), options);
}

wire::StatusReply client::describe(const request_options& options) {
  wire::StatusRequest request;
  request.set_basic(true);
  return impl_->ask<wire::StatusReply>(std::move(request), options);
}

wire::UserReply client::manage_users(wire::UserRequest request,
                                     const request_options& options) {
  return impl_->ask<wire::UserReply>(std::move(request), options);
}

wire::StatusReply client::clients(const request_options& options) {
  wire::StatusRequest request;
  request.set_clients(true);
  return impl_->ask<wire::StatusReply>(std::move(request), options);
}

wire::KeyspaceReply client::change_keyspace(wire::KeyspaceRequest request,
                                            const request_options& options) {
  return impl_->ask<wire::KeyspaceReply>(std::move(request), options);
}

wire::MemberReply client::change_members(wire::MemberRequest request,
                                         const request_options& options) {
  return impl_->ask<wire::MemberReply>(std::move(request), options);
}

wire::RepairReply client::repair(const wire::RepairRequest& request,
                                 const request_options& options) {
  return impl_->ask<wire::RepairReply>(wire::RepairRequest{request}, options);
}

wire::MoveRateReply client::set_move_rate(uint32_t mb_per_s,
                                          const request_options& options) {
  wire::MoveRateRequest request;
  request.set_mb_per_s(mb_per_s);
  return impl_->ask<wire::MoveRateReply>(request, options);
}

wire::RingReply client::ring(std::string key, const request_options& options) {
  wire::RingRequest request;
  request.set_keyspace(options.keyspace);
  request.set_key(std::move(key));
  return impl_->ask<wire::RingReply>(std::move(request), options);
}

} // namespace covey::client
