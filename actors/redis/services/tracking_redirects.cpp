#include "covey/actors/redis/services/tracking_redirects.hpp"

#include "covey/actors/redis/services/message_publisher.hpp"
#include "covey/actors/redis/session/redis_session.hpp"
#include "covey/core/base/bytes.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/resp_writer.hpp"

namespace covey::redis {

namespace {

using core::reply;

constexpr const char* lost_target
  = "the node of its target for CLIENT TRACKING REDIRECT cannot be reached";

redis_session* session_of(redis_host& worker, uint64_t client) {
  auto i = worker.sessions().find(client);
  return i != worker.sessions().end() ? i->second : nullptr;
}

void push_bytes(redis_host& worker, redis_session& session, std::string bytes) {
  if (session.unsent().backlog() >= worker.most_answer_bytes())
    return session.kill("the client has too many unread invalidations");
  session.deliver(worker.pubsub().subscribers().share(std::move(bytes)));
}

/// Returns false if this worker has no such client.
bool push_invalidation(redis_host& worker, uint64_t client, const reply& keys) {
  auto* session = session_of(worker, client);
  if (session == nullptr)
    return false;
  auto protocol = session->client().protocol;
  if (protocol != 3 && !worker.pubsub().subscriptions().contains(client))
    return true;
  auto message
    = protocol == 3
        ? reply::push({reply::bulk("invalidate"), {}})
        : reply::push(
          {reply::bulk("message"), reply::bulk("__redis__:invalidate"), {}});
  std::string bytes;
  if (keys.items.empty())
    core::write_reply(message, protocol, bytes);
  // Some libraries read only the first key of a message.
  for (const auto& key : keys.items) {
    message.items.back() = reply::array({key});
    core::write_reply(message, protocol, bytes);
  }
  push_bytes(worker, *session, std::move(bytes));
  return true;
}

/// Passes the number of receivers on this node to `done`.
void push_on_any_worker(redis_host& host, uint64_t client, reply keys,
                        result_to<int64_t> done) {
  host.workers().sum(
    [client, shared = std::make_shared<const reply>(std::move(keys))](
      redis_host& worker) {
      return push_invalidation(worker, client, *shared) ? 1 : 0;
    },
    std::move(done));
}

void report_broken_redirect(redis_host& worker, uint64_t tracker,
                            uint64_t target) {
  auto* state = worker.pubsub().tracking().find(tracker);
  if (state == nullptr || state->options.redirect.client != target)
    return;
  state->is_redirect_broken = true;
  auto& session = *worker.sessions().at(tracker);
  if (session.client().protocol != 3)
    return;
  std::string bytes;
  core::write_reply(reply::push({reply::bulk("tracking-redir-broken"),
                                 reply::integer(static_cast<int64_t>(target))}),
                    3, bytes);
  push_bytes(worker, session, std::move(bytes));
}

/// Passes 1 to `done` if this node has the client. `from` is the member of the
/// tracking client, unless that is this one.
void find_own_target(redis_host& host, uint64_t id, const std::string& user,
                     std::optional<core::member_index> from,
                     result_to<int64_t> done) {
  host.workers().sum(
    [id, user, from](redis_host& worker) {
      auto* session = session_of(worker, id);
      // Another user could otherwise flood a connection until it is closed.
      if (session == nullptr || session->client().rights->user() != user)
        return 0;
      if (from)
        session->client().redirecting_members.insert(*from);
      return 1;
    },
    std::move(done));
}

void send_to_member(redis_host& host, uint64_t tracker,
                    const tracking_target& to, const reply& keys) {
  std::string sender;
  core::byte_writer{sender}.u64(tracker);
  host.workers().call<bool>(
    port_workers::first,
    [to, sender, body = core::encode(keys)](redis_host& first,
                                            const result_to<bool>& respond) {
      respond(first.pubsub().bus().send(
        to.member.value_or(0),
        {core::bus_kind::invalidation, to.client, sender, body}));
    },
    [&host, tracker](bool is_sent) {
      if (auto* session = is_sent ? nullptr : session_of(host, tracker))
        session->kill(lost_target);
    });
}

} // namespace

void find_target(redis_host& host, uint64_t id, const std::string& user,
                 std::function<void(std::optional<tracking_target>)> done) {
  find_own_target(
    host, id, user, {},
    [&host, id, user, done = std::move(done)](int64_t found) {
      if (found > 0)
        return done(tracking_target{id});
      find_at_peers(host,
                    {std::string{redirect_query}, std::to_string(id), user},
                    [id, done](const reply& x) {
                      if (x.items.empty())
                        return done(std::nullopt);
                      done(tracking_target{id, static_cast<core::member_index>(
                                                 x.items[0].number)});
                    });
    });
}

void accept_redirect(redis_host& host, core::member_index from,
                     const std::vector<std::string>& line, reply_to done) {
  find_own_target(
    host, static_cast<uint64_t>(core::to_integer(line[1]).value_or(0)),
    line.back(), from,
    [self = host.self(), done = std::move(done)](int64_t found) {
      done(found > 0 ? reply::array({reply::integer(self)}) : reply{});
    });
}

void send_invalidation(redis_host& host, uint64_t tracker,
                       const tracking_target& to, reply keys) {
  if (to.member)
    return send_to_member(host, tracker, to, keys);
  if (push_invalidation(host, to.client != 0 ? to.client : tracker, keys))
    return;
  push_on_any_worker(host, to.client, std::move(keys),
                     [&host, tracker, target = to.client](int64_t receivers) {
                       if (receivers == 0)
                         report_broken_redirect(host, tracker, target);
                     });
}

void handle_redirected(redis_host& host, core::member_index from,
                       const core::bus_record& x, std::function<void()> done) {
  auto target = x.number;
  if (x.kind == core::bus_kind::broken_redirect)
    return host.workers().sum(
      [target, tracker = core::byte_reader{x.name}.u64()](redis_host& worker) {
        report_broken_redirect(worker, tracker, target);
        return 0;
      },
      [done = std::move(done)](int64_t) {
        done();
      });
  push_on_any_worker(
    host, target, core::decode_reply(x.body).value_or(reply{}),
    [&host, from, target, tracker = std::string{x.name},
     done = std::move(done)](int64_t receivers) {
      if (receivers == 0)
        host.pubsub().bus().send(
          from, {core::bus_kind::broken_redirect, target, tracker, {}});
      done();
    });
}

void end_redirects(redis_host& host, core::member_index member) {
  for (uint32_t i = 0; i < host.workers().count(); ++i)
    host.workers().post(i, [member](redis_host& worker) {
      for (const auto& [id, session] : worker.sessions()) {
        if (session->client().redirecting_members.erase(member) > 0)
          push_invalidation(worker, id, {});
        if (const auto* state = worker.pubsub().tracking().find(id);
            state != nullptr && state->options.redirect.member == member)
          session->kill(lost_target);
      }
    });
}

} // namespace covey::redis
