#include "covey/actors/redis/pubsub_hub.hpp"

#include "covey/actors/redis/blocked_clients.hpp"
#include "covey/actors/redis/redis_session.hpp"
#include "covey/core/redis/resp_writer.hpp"

#include <algorithm>

namespace covey::redis {

namespace {

using core::bus_kind;
using core::channel_kind;
using core::reply;

constexpr uint64_t survey_timeout_us = 1'000'000;

reply message_for(const core::subscription_table::match& match,
                  std::string_view channel, std::string_view payload) {
  auto result = reply::push(
    {reply::bulk(match.kind == channel_kind::plain     ? "message"
                 : match.kind == channel_kind::pattern ? "pmessage"
                                                       : "smessage")});
  if (match.kind == channel_kind::pattern)
    result.items.push_back(reply::bulk(match.entry->first));
  result.items.push_back(reply::bulk(std::string{channel}));
  result.items.push_back(reply::bulk(std::string{payload}));
  return result;
}

core::shared_message_ptr share_message(const reply& message, int protocol,
                                       core::answer_charge charge) {
  auto result = std::make_shared<core::shared_message>();
  core::write_reply(message, protocol, result->bytes);
  result->bytes.shrink_to_fit();
  result->charge = std::move(charge);
  result->charge.resize(result->bytes.size() + sizeof(*result));
  return result;
}

bool may_receive(const redis_session& session, std::string_view keyspace) {
  return session.state().client.rights->may().has(core::keyspace_right::read,
                                                  keyspace);
}

} // namespace

int64_t pubsub_hub::publish(uint32_t keyspace, std::string_view channel,
                            std::string_view payload, bool is_sharded) {
  bus_.broadcast({is_sharded ? bus_kind::shard_message : bus_kind::message,
                  keyspace, channel, payload});
  return deliver(keyspace, channel, payload, is_sharded);
}

std::string_view pubsub_hub::name_of(uint32_t keyspace) const {
  const auto* found = host_.view().find_keyspace(keyspace);
  return found != nullptr ? std::string_view{found->name} : core::all_keyspaces;
}

int64_t pubsub_hub::count_receivers(uint32_t keyspace, std::string_view channel,
                                    bool is_sharded) const {
  auto source = name_of(keyspace);
  int64_t result = 0;
  for (const auto& match : subscriptions_.matches(channel, is_sharded))
    for (auto id : match.entry->second)
      result += may_receive(*host_.sessions().at(id), source) ? 1 : 0;
  return result;
}

int64_t pubsub_hub::deliver(uint32_t keyspace, std::string_view channel,
                            std::string_view payload, bool is_sharded) {
  auto source = name_of(keyspace);
  int64_t count = 0;
  // Closing a session changes the table, so that has to wait.
  std::set<redis_session*> slow;
  auto max_backlog = host_.most_answer_bytes();
  for (const auto& match : subscriptions_.matches(channel, is_sharded)) {
    std::array<core::shared_message_ptr, 2> by_protocol;
    for (auto id : match.entry->second) {
      auto* session = host_.sessions().at(id);
      if (!may_receive(*session, source))
        continue;
      auto protocol = session->state().client.protocol;
      auto& message = by_protocol[protocol == 3 ? 1 : 0];
      // Each pattern needs its own copy of the message.
      if (session->unsent().backlog() >= max_backlog
          || (!message && budget_->held() > 2 * budget_->limit())) {
        slow.insert(session);
        continue;
      }
      if (!message)
        message = share_message(message_for(match, channel, payload), protocol,
                                charge());
      session->deliver(message);
      ++count;
    }
  }
  for (auto* session : slow)
    session->kill("the subscriber has too many unread messages");
  if (budget_->held() > budget_->limit())
    drop_slowest();
  return count;
}

void pubsub_hub::drop_slowest() {
  std::vector<std::pair<size_t, uint64_t>> backlogs;
  for (const auto& [id, session] : host_.sessions())
    if (session->unsent().backlog() > 0)
      backlogs.emplace_back(session->unsent().backlog(), id);
  std::sort(backlogs.rbegin(), backlogs.rend());
  for (const auto& [bytes, id] : backlogs)
    if (budget_->held() > budget_->limit() / 4 * 3)
      host_.sessions().at(id)->kill("unsent messages exceed limits.answers-mb");
}

void pubsub_hub::dispatch(uint32_t keyspace, core::operation_events events,
                          std::function<void()> then) {
  for (const auto& x : events.wakes)
    if (x.member == host_.self())
      host_.blocked().wake(keyspace, x.key);
    else
      bus_.send(static_cast<peer_id>(x.member),
                {bus_kind::wake, keyspace, x.key, {}});
  if (events.messages.empty())
    return then();
  size_t bytes = 0;
  for (const auto& x : events.messages)
    bytes += x.channel.size() + x.payload.size() + sizeof(x);
  committed_.push_back({keyspace, std::move(events.messages), 0,
                        host_.memory().charge(), std::move(then)});
  committed_.back().charge.resize(bytes);
  if (!std::exchange(is_publishing_, true))
    host_.slicer().run([this] {
      publish_committed();
    });
}

void pubsub_hub::publish_committed() {
  do {
    auto& first = committed_.front();
    const auto& x = first.messages[first.next++];
    publish(first.keyspace, x.channel, x.payload, x.is_sharded);
    if (first.next == first.messages.size()) {
      auto then = std::move(first.then);
      committed_.pop_front();
      then();
    }
  } while (!committed_.empty() && host_.slicer().has_time());
  is_publishing_ = !committed_.empty();
  if (is_publishing_)
    host_.slicer().run([this] {
      publish_committed();
    });
}

reply pubsub_hub::report(const core::subscription_survey& survey,
                         std::string_view keyspace) const {
  if (keyspace.empty())
    return survey.report(subscriptions_);
  return survey.report(subscriptions_, [this, keyspace](uint64_t id) {
    return host_.sessions().at(id)->state().subscribed_keyspace == keyspace;
  });
}

void pubsub_hub::survey(std::vector<std::string> line,
                        std::string_view keyspace, bool asks_peers,
                        reply_to done) {
  auto query = core::encode(line);
  open_survey x{core::subscription_survey{std::move(line)},
                {},
                host_.now_us() + survey_timeout_us,
                std::move(done)};
  auto own = report(x.survey, keyspace);
  // Random, so that a response from before a restart matches nothing.
  auto id = host_.random();
  if (asks_peers && !own.is_error() && surveys_.count(id) == 0)
    for (auto peer : bus_.peers())
      if (bus_.send(peer, {bus_kind::query, id, keyspace, query}))
        x.awaited.insert(peer);
  x.survey.add(std::move(own));
  if (x.awaited.empty())
    x.done(x.survey.result());
  else
    surveys_.emplace(id, std::move(x));
}

void pubsub_hub::finish_survey(uint64_t id) {
  auto ended = std::move(surveys_.extract(id).mapped());
  ended.done(ended.survey.result());
}

void pubsub_hub::tick() {
  std::vector<uint64_t> due;
  for (const auto& [id, x] : surveys_)
    if (x.deadline_us <= host_.now_us())
      due.push_back(id);
  for (auto id : due)
    finish_survey(id);
}

bool pubsub_hub::resume() {
  auto reads = bus_.has_input() && !is_reading_ && !is_busy_();
  if (reads) {
    is_reading_ = true;
    host_.slicer().run([this] {
      read_bus();
    });
  }
  if (waiting_.empty() || is_congested())
    return reads;
  for (const auto& f : std::exchange(waiting_, {}))
    f();
  return true;
}

void pubsub_hub::read_bus() {
  do
    bus_.consume([this](peer_id from, const core::bus_record& x) {
      handle(from, x);
    });
  while (bus_.has_input() && host_.slicer().has_time());
  is_reading_ = false;
}

void pubsub_hub::handle(peer_id from, const core::bus_record& x) {
  switch (x.kind) {
    case bus_kind::message:
    case bus_kind::shard_message:
      deliver(static_cast<uint32_t>(x.number), x.name, x.body,
              x.kind == bus_kind::shard_message);
      return;
    case bus_kind::wake:
      host_.blocked().wake(static_cast<uint32_t>(x.number), x.name);
      return;
    case bus_kind::query:
      if (auto line = core::decode_arguments(x.body)) {
        auto own = report(core::subscription_survey{std::move(*line)}, x.name);
        bus_.send(from, {bus_kind::response, x.number, {}, core::encode(own)});
      }
      return;
    case bus_kind::response:
      if (auto i = surveys_.find(x.number);
          i != surveys_.end() && i->second.awaited.erase(from) != 0) {
        i->second.survey.add(core::decode_reply(x.body).value_or(reply{}));
        if (i->second.awaited.empty())
          finish_survey(x.number);
      }
      return;
  }
}

} // namespace covey::redis
