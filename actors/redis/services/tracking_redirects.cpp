#include "covey/actors/redis/services/tracking_redirects.hpp"

#include "covey/actors/redis/services/cluster_surveys.hpp"
#include "covey/core/base/bytes.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/resp_writer.hpp"

namespace covey::redis {

namespace {

using core::reply;

constexpr const char* lost_target
  = "the node of its target for CLIENT TRACKING REDIRECT cannot be reached";

} // namespace

void tracking_redirects::push_bytes(client_link& to, std::string bytes) {
  if (to.backlog() >= host_.most_answer_bytes())
    return to.kill("the client has too many unread invalidations");
  to.deliver(clients_.share(std::move(bytes)));
}

bool tracking_redirects::push_invalidation(uint64_t client, const reply& keys) {
  auto* session = clients_.find(client);
  if (session == nullptr)
    return false;
  auto protocol = session->client().protocol;
  if (protocol != 3 && !subscriptions_.contains(client))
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
  push_bytes(*session, std::move(bytes));
  return true;
}

void tracking_redirects::push_on_any_worker(uint64_t client, reply keys,
                                            result_to<int64_t> done) {
  host_.workers().sum(
    [client, shared = std::make_shared<const reply>(std::move(keys))](
      tracking_redirects& worker) {
      return worker.push_invalidation(client, *shared) ? 1 : 0;
    },
    std::move(done));
}

void tracking_redirects::report_broken_redirect(uint64_t tracker,
                                                uint64_t target) {
  auto i = targets_.find(tracker);
  if (i == targets_.end() || i->second->client != target)
    return;
  i->second->is_broken = true;
  auto& session = clients_.at(tracker);
  if (session.client().protocol != 3)
    return;
  std::string bytes;
  core::write_reply(reply::push({reply::bulk("tracking-redir-broken"),
                                 reply::integer(static_cast<int64_t>(target))}),
                    3, bytes);
  push_bytes(session, std::move(bytes));
}

void tracking_redirects::find_own_target(uint64_t id, const std::string& user,
                                         std::optional<core::member_index> from,
                                         result_to<int64_t> done) {
  host_.workers().sum(
    [id, user, from](tracking_redirects& worker) {
      auto* session = worker.clients_.find(id);
      // Another user could otherwise flood a connection until it is closed.
      if (session == nullptr || session->client().rights->user() != user)
        return 0;
      if (from)
        session->client().redirecting_members.insert(*from);
      return 1;
    },
    std::move(done));
}

void tracking_redirects::send_to_member(uint64_t tracker,
                                        const tracking_target& to,
                                        const reply& keys) {
  std::string sender;
  core::byte_writer{sender}.u64(tracker);
  host_.workers().call<bool>(
    port_workers::first,
    [to, sender, body = core::encode(keys)](tracking_redirects& first,
                                            const result_to<bool>& respond) {
      respond(
        first.bus_.send(to.member.value_or(0), {core::bus_kind::invalidation,
                                                to.client, sender, body}));
    },
    [this, tracker](bool is_sent) {
      if (auto* session = is_sent ? nullptr : clients_.find(tracker))
        session->kill(lost_target);
    });
}

void tracking_redirects::find_target(
  uint64_t id, const std::string& user,
  std::function<void(std::optional<tracking_target>)> done) {
  find_own_target(
    id, user, {}, [this, id, user, done = std::move(done)](int64_t found) {
      if (found > 0)
        return done(tracking_target{id});
      find_at_peers(host_,
                    {std::string{redirect_query}, std::to_string(id), user},
                    [id, done](const reply& x) {
                      if (x.items.empty())
                        return done(std::nullopt);
                      done(tracking_target{id, static_cast<core::member_index>(
                                                 x.items[0].number)});
                    });
    });
}

void tracking_redirects::accept(core::member_index from,
                                const std::vector<std::string>& line,
                                reply_to done) {
  find_own_target(
    static_cast<uint64_t>(core::to_integer(line[1]).value_or(0)), line.back(),
    from, [self = host_.self(), done = std::move(done)](int64_t found) {
      done(found > 0 ? reply::array({reply::integer(self)}) : reply{});
    });
}

void tracking_redirects::send(uint64_t tracker, reply keys) {
  const auto& to = *targets_.at(tracker);
  if (to.member)
    return send_to_member(tracker, to, keys);
  if (push_invalidation(to.client != 0 ? to.client : tracker, keys))
    return;
  push_on_any_worker(to.client, std::move(keys),
                     [this, tracker, target = to.client](int64_t receivers) {
                       if (receivers == 0)
                         report_broken_redirect(tracker, target);
                     });
}

void tracking_redirects::handle(core::member_index from,
                                const core::bus_record& x,
                                std::function<void()> done) {
  auto target = x.number;
  if (x.kind == core::bus_kind::broken_redirect)
    return host_.workers().sum(
      [target,
       tracker = core::byte_reader{x.name}.u64()](tracking_redirects& worker) {
        worker.report_broken_redirect(tracker, target);
        return 0;
      },
      [done = std::move(done)](int64_t) {
        done();
      });
  push_on_any_worker(
    target, core::decode_reply(x.body).value_or(reply{}),
    [this, from, target, tracker = std::string{x.name},
     done = std::move(done)](int64_t receivers) {
      if (receivers == 0)
        bus_.send(from, {core::bus_kind::broken_redirect, target, tracker, {}});
      done();
    });
}

void tracking_redirects::disconnect(core::member_index member) {
  for (uint32_t i = 0; i < host_.workers().count(); ++i)
    host_.workers().post(i, [member](tracking_redirects& worker) {
      for (const auto& [id, session] : worker.clients_.all()) {
        if (session->client().redirecting_members.erase(member) > 0)
          worker.push_invalidation(id, {});
        if (auto target = worker.targets_.find(id);
            target != worker.targets_.end() && target->second->member == member)
          session->kill(lost_target);
      }
    });
}

} // namespace covey::redis
