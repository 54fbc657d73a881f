#include "covey/actors/redis/worker_port.hpp"

#include "covey/actors/redis/commands/redis_commands.hpp"
#include "covey/actors/redis/services/script_exchange.hpp"
#include "covey/actors/redis/services/subscription_surveys.hpp"
#include "covey/core/redis/arguments.hpp"

namespace covey::redis {

worker_port::worker_port(redis_host& host, node_services node)
  : streams(bus, stream_owner()), clients(host.shared().unsent_messages),
    everywhere(host, bus, *host.shared().subscribers),
    subscribers(host, clients, everywhere),
    publisher(host, bus, streams, subscribers, std::move(node.is_fan_out_busy)),
    surveys(host, bus,
            [this](const cluster_surveys::query& x, reply_to done) {
              answer(x, std::move(done));
            }),
    redirects(host, clients, subscribers.table, bus),
    tracking(host, clients, redirects),
    changes(host, bus, streams, publisher,
            [this](core::member_index from) {
              router.report_loss(from, core::missed::changes);
            }),
    waiters(host, streams, std::move(node.now_ms)),
    router(host, bus, streams,
           {publisher, changes, everywhere, surveys, redirects, waiters}),
    blocked(host), feed(host, clients),
    roles(subscribers.table, tracking, feed, blocked),
    queries(host, clients, roles), monitor(host, redis_commands()),
    access(host, redis_commands(), clients, roles, std::move(node.policy),
           std::move(node.access)),
    failover(host, clients, subscribers.table, publisher), moved_slots(host),
    scripts(host.shared()), functions(host, redis_commands()),
    calls(host, scripts, functions),
    runner(host, redis_commands(), calls, blocked, roles),
    gate(host, access, failover, moved_slots, roles, runner),
    observers(host, access, feed, tracking), outcomes(host, monitor, router),
    slots(host, outcomes), counts(host, runner),
    host_(host), for_sessions_{host,     redis_commands(), gate,      runner,
                               slots,    outcomes,         observers, clients,
                               roles,    monitor,          publisher, scripts,
                               functions} {
  host.workers().enroll(host, clients, everywhere, subscribers,
                        subscribers.table, publisher, surveys, redirects,
                        tracking, changes, waiters, router, feed, roles,
                        queries, monitor, access, failover, scripts, functions,
                        calls, runner, counts);
}

core::message_streams::owner worker_port::stream_owner() {
  using peer_id = core::message_bus::peer_id;
  core::message_streams::owner result;
  result.deliver = [this](peer_id from, const core::bus_record& x) {
    router.handle(from, x);
  };
  result.report_loss = [this](peer_id from, core::missed what) {
    router.report_loss(from, what);
  };
  result.wants_changes = [this](peer_id id) {
    return changes.exchange.sends_to(id);
  };
  return result;
}

void worker_port::answer(const cluster_surveys::query& x, reply_to done) {
  auto command = x.line.size() > 1 ? core::lower(x.line.front()) : "";
  if (command == "client")
    queries.run_here(x.line, 0, std::move(done));
  else if (command == redirect_query)
    redirects.accept(x.from, x.line, std::move(done));
  else if (command == "script")
    run_script_query(host_, scripts, x.line, std::move(done));
  else
    report_subscriptions(host_.workers(), x.line, x.keyspace, std::move(done));
}

std::shared_ptr<redis_session>
worker_port::open_session(redis_client client,
                          const core::resp_parser::limits& limits,
                          std::function<void()> on_output) {
  return std::make_shared<redis_session>(for_sessions_, std::move(client),
                                         limits, std::move(on_output));
}

void worker_port::deliver_events(uint32_t keyspace,
                                 core::operation_events events,
                                 std::function<void()> then) {
  waiters.deliver(keyspace, std::move(events.wakes));
  publisher.dispatch(keyspace, std::move(events.messages), std::move(then));
}

bool worker_port::resume() {
  clients.limit_backlog();
  // A peer's backlog comes before new messages.
  auto has_work = streams.flush();
  has_work |= publisher.resume();
  has_work |= router.resume();
  has_work |= changes.resume();
  has_work |= everywhere.flush();
  has_work |= feed.flush();
  return has_work;
}

void worker_port::tick() {
  waiters.tick();
  surveys.tick();
  functions.tick();
  counts.all.tick();
  counts.own.tick();
  moved_slots.tick();
  failover.tick();
}

void worker_port::sweep() {
  scripts.refresh();
  functions.forget_unused();
  slots.remove_abandoned(host_.now_us());
  if (host_.workers().index() == port_workers::first)
    access.expire();
}

} // namespace covey::redis
