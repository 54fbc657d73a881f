#include "covey/actors/redis/services/blocking_commands.hpp"

#include "covey/actors/redis/base/redis_errors.hpp"
#include "covey/core/base/request_hold.hpp"
#include "covey/core/linearizable/rows/row_format.hpp"
#include "covey/core/redis/arguments.hpp"

namespace covey::redis {

namespace {

constexpr uint64_t poll_period_ms = 1000;
/// A command that has not run yet does not know its timeout.
constexpr uint64_t max_first_attempt_ms = 5000;

template <class Keys>
std::vector<std::string> qualified(uint32_t keyspace, const Keys& keys) {
  std::vector<std::string> result;
  result.reserve(keys.size());
  for (const auto& key : keys)
    result.push_back(core::row_key::numbered({}, keyspace).append(key));
  return result;
}

} // namespace

void blocking_commands::run(blocking_command command, bool may_wait,
                            reply_to done) {
  auto id = ++last_id_;
  queues_.add(id,
              qualified(command.keyspace, command.spec->keys_in(command.line)));
  by_client_[command.client] = id;
  waiters_.emplace(id, waiter{std::move(command), std::move(done), now_ms_()});
  if (!may_wait)
    set_deadline(id, 0);
  attempt({id});
}

void blocking_commands::attempt(const core::wait_queues::attempts& ids) {
  for (auto id : ids) {
    const auto& x = waiters_.at(id);
    keyspace_client{host_, {x.keyspace, {}, x.is_held, x.may_span}}
      .call_blocking({x.keys, {x.line}, x.spec->writes},
                     static_cast<uint32_t>(id), [this, id](client_answer& a) {
                       complete(id, a);
                     });
  }
}

void blocking_commands::complete(waiter_id id, client_answer& response) {
  auto& x = waiters_.at(id);
  if (response.code == errc::leased && x.blocked.keys.empty()
      && now_ms_()
           >= x.began_ms
                + (x.is_held ? core::request_hold_ms : max_first_attempt_ms))
    response = error_response(errc::locked,
                              "a transaction has kept the keys locked; retry");
  if (response.code == errc::leased)
    return now_ms_() >= x.deadline_ms ? finish(id, std::move(x.at_deadline))
                                      : attempt({id});
  auto events = take_events(response);
  auto blocks = std::exchange(events.blocks, {});
  deliver(x.keyspace, std::move(events.wakes));
  auto replies
    = core::decode_reply(response.reply.view()).value_or(core::reply{});
  auto result = replies.items.empty() ? error_of(response.failure())
                                      : std::move(replies.items.front());
  // As in Redis, a pop goes on waiting when its key gets another type.
  auto ignores_error = !x.blocked.keys.empty() && result.is_error()
                       && result.text == core::wrong_kind
                       && x.spec->has(flag::outwaits_type);
  if (!replies.items.empty() && !result.is_error())
    x.is_in_line = !blocks.empty() && !blocks.front().queue.empty();
  if (blocks.empty() && !ignores_error)
    return finish(id, std::move(result), std::move(events.served));
  if (!blocks.empty())
    x.blocked = std::move(blocks.front());
  if (!x.blocked.retry.empty())
    x.line = std::exchange(x.blocked.retry, {});
  if (x.blocked.timeout_ms != 0 && x.deadline_ms == UINT64_MAX)
    set_deadline(id, x.began_ms + x.blocked.timeout_ms);
  auto retries
    = queues_.block(id, qualified(x.keyspace, x.blocked.keys), x.blocked.queue);
  if (now_ms_() >= x.deadline_ms)
    finish(id, std::move(x.at_deadline));
  else if (retries)
    attempt({id});
}

void blocking_commands::set_deadline(waiter_id id, uint64_t deadline_ms) {
  auto& x = waiters_.at(id);
  deadlines_.erase({std::exchange(x.deadline_ms, deadline_ms), id});
  deadlines_.emplace(deadline_ms, id);
}

void blocking_commands::finish(waiter_id id, core::reply x,
                               std::optional<core::served_queue> served) {
  auto ended = std::move(waiters_.extract(id).mapped());
  deadlines_.erase({ended.deadline_ms, id});
  by_client_.erase(ended.client);
  if (ended.is_in_line)
    keyspace_client{host_, {ended.keyspace, {}}}.call_blocking(
      {ended.keys, {}, false}, static_cast<uint32_t>(id),
      [](client_answer&) {});
  if (served)
    served->key = qualified(ended.keyspace, std::vector{served->key}).front();
  attempt(queues_.remove(id, served));
  ended.done(std::move(x));
}

void blocking_commands::deliver(uint32_t keyspace,
                                std::vector<core::wake_notice> wakes) {
  if (wakes.empty())
    return;
  host_.workers().post(
    port_workers::first,
    [keyspace, wakes = std::move(wakes)](blocking_commands& first) {
      for (const auto& x : wakes)
        if (x.member == first.host_.self())
          first.wake(keyspace, x.key);
        else
          first.streams_.send(static_cast<core::message_bus::peer_id>(x.member),
                              {core::bus_kind::wake, keyspace, x.key, {}});
    });
}

void blocking_commands::wake(uint32_t keyspace, std::string_view key) {
  attempt(queues_.wake(qualified(keyspace, std::vector{key}).front()));
}

bool blocking_commands::unblock(uint64_t client, core::reply why) {
  auto i = by_client_.find(client);
  if (i == by_client_.end())
    return false;
  auto id = i->second;
  if (queues_.is_attempting(id)) {
    waiters_.at(id).at_deadline = std::move(why);
    set_deadline(id, 0);
  } else {
    finish(id, std::move(why));
  }
  return true;
}

void blocking_commands::tick() {
  auto now_ms = now_ms_();
  while (!deadlines_.empty() && deadlines_.begin()->first <= now_ms) {
    auto id = deadlines_.extract(deadlines_.begin()).value().second;
    if (!queues_.is_attempting(id))
      finish(id, core::reply::null_array());
  }
  if (now_ms < next_poll_ms_)
    return;
  next_poll_ms_ = now_ms + poll_period_ms;
  attempt(queues_.wake_all());
}

} // namespace covey::redis
