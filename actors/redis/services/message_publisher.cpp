#include "covey/actors/redis/services/message_publisher.hpp"

namespace covey::redis {

namespace {

using core::bus_kind;

constexpr size_t max_committed_in_flight = 256;

} // namespace

message_publisher::message_publisher(redis_host& host, core::message_bus& bus,
                                     core::message_streams& streams,
                                     local_subscribers& subscribers,
                                     std::function<bool()> is_busy)
  : host_(host), streams_(streams), subscribers_(subscribers),
    broadcasts_([&bus, &streams] {
      return !bus.is_congested() && streams.may_publish();
    }),
    deliveries_([is_busy = std::move(is_busy)] {
      return !is_busy();
    }) {}

void message_publisher::announce_messages(std::function<void()> done) {
  host_.workers().call<bool>(
    port_workers::first,
    [](message_publisher& first, result_to<bool> respond) {
      first.streams_.announce_messages(first.now_ms());
      first.broadcasts_.run([respond = std::move(respond)] {
        respond(true);
      });
    },
    [this, done = std::move(done)](bool) {
      has_announced_messages_ = true;
      done();
    });
}

void message_publisher::publish(publication x, result_to<int64_t> done) {
  host_.workers().call<int64_t>(
    port_workers::first,
    [shared = std::make_shared<const publication>(std::move(x))](
      message_publisher& there, result_to<int64_t> respond) {
      there.broadcast(shared, std::move(respond));
    },
    std::move(done));
}

void message_publisher::broadcast(publication_ptr x, result_to<int64_t> done) {
  streams_.announce_messages(now_ms());
  broadcasts_.run([this, x = std::move(x), done = std::move(done)]() mutable {
    const auto& [channel, payload, is_sharded] = x->message;
    auto kind = is_sharded ? bus_kind::shard_message : bus_kind::message;
    streams_.broadcast({kind, x->keyspace, channel, payload}, now_ms());
    distribute(x, std::move(done));
  });
}

void message_publisher::distribute(const publication_ptr& x,
                                   result_to<int64_t> done) {
  struct progress {
    result_to<int64_t> done;
    int64_t deliveries = 0;
    /// One more, until all have begun.
    uint32_t awaited = 1;
  };
  auto all = std::make_shared<progress>(progress{std::move(done)});
  auto add = [all](int64_t deliveries) {
    all->deliveries += deliveries;
    if (--all->awaited == 0)
      all->done(all->deliveries);
  };
  // This worker comes last, because its delivery can start other commands.
  for (auto worker = host_.workers().count(); worker-- > 0;) {
    if (!host_.shared().has_subscribers[worker])
      continue;
    ++all->awaited;
    host_.workers().call<int64_t>(
      worker,
      [x](message_publisher& there, result_to<int64_t> respond) {
        there.deliver(x, std::move(respond));
      },
      add);
  }
  add(0);
}

void message_publisher::deliver(publication_ptr x, result_to<int64_t> done) {
  deliveries_.run([this, x = std::move(x), done = std::move(done)] {
    done(subscribers_.deliver(*x));
  });
}

void message_publisher::dispatch(uint32_t keyspace,
                                 std::vector<core::published_message> messages,
                                 std::function<void()> then) {
  if (messages.empty())
    return then();
  size_t bytes = 0;
  for (const auto& x : messages)
    bytes += x.channel.size() + x.payload.size() + sizeof(x);
  committed_.push_back(std::make_shared<committed_messages>(committed_messages{
    keyspace, std::move(messages), host_.memory().charge(), std::move(then)}));
  committed_.back()->charge.resize(bytes);
  publish_committed();
}

bool message_publisher::publish_committed() {
  auto may_publish = [this] {
    return !committed_.empty()
           && committed_in_flight_ < max_committed_in_flight;
  };
  if (!may_publish() || std::exchange(is_publishing_, true))
    return false;
  host_.slicer().run([this, may_publish] {
    do
      publish_next_committed();
    while (may_publish() && host_.slicer().has_time());
    is_publishing_ = false;
  });
  return true;
}

void message_publisher::publish_next_committed() {
  auto first = committed_.front();
  auto index = first->deliveries.size();
  publication next{first->keyspace, std::move(first->messages[index])};
  first->deliveries.emplace_back(next.message.channel, 0);
  if (index + 1 == first->messages.size())
    committed_.pop_front();
  ++committed_in_flight_;
  publish(std::move(next), [this, first, index](int64_t count) {
    --committed_in_flight_;
    first->deliveries[index].second = count;
    if (++first->delivered < first->messages.size())
      return;
    auto* outer = std::exchange(replying_, first.get());
    first->then();
    replying_ = outer;
  });
}

int64_t message_publisher::take_deliveries(std::string_view channel) {
  // The messages that are passed over are those of scripts.
  while (replying_ != nullptr
         && replying_->taken < replying_->deliveries.size())
    if (const auto& [name, count] = replying_->deliveries[replying_->taken++];
        name == channel)
      return count;
  return 0;
}

bool message_publisher::resume() {
  auto has_work = deliveries_.resume(host_.slicer());
  has_work |= broadcasts_.resume(host_.slicer());
  has_work |= publish_committed();
  return has_work;
}

} // namespace covey::redis
