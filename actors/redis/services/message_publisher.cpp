#include "covey/actors/redis/services/message_publisher.hpp"

#include "covey/actors/redis/base/shared_port_state.hpp"
#include "covey/actors/redis/services/blocked_clients.hpp"
#include "covey/actors/redis/services/port_monitor.hpp"
#include "covey/actors/redis/services/tracking_redirects.hpp"

namespace covey::redis {

namespace {

using core::bus_kind;

constexpr size_t max_committed_in_flight = 256;
constexpr size_t max_relayed_bytes = 1 << 20;
/// The memory of a message on its way between workers, apart from its text.
constexpr size_t relay_overhead_bytes = 256;

} // namespace

pubsub_hub::pubsub_hub(redis_host& host, shared_port_state& node,
                       uint32_t worker, std::function<bool()> is_busy)
  : everywhere(host, bus_, *node.subscribers), host_(host),
    subscribers_(host, node, worker), streams_(bus_, stream_owner()),
    surveys_(host, bus_), changes_(host, bus_, streams_),
    tracking_(host, node.tracking_table_bytes), broadcasts_([this] {
      return !bus_.is_congested() && streams_.may_publish();
    }),
    deliveries_([is_busy = std::move(is_busy)] {
      return !is_busy();
    }) {}

core::message_streams::owner pubsub_hub::stream_owner() {
  core::message_streams::owner result;
  result.deliver = [this](peer_id from, const core::bus_record& x) {
    handle(from, x);
  };
  result.report_loss = [this](peer_id from, core::missed what) {
    report_loss(from, what);
  };
  result.wants_changes = [this](peer_id id) {
    return changes_.exchange.sends_to(id);
  };
  return result;
}

void pubsub_hub::connect(peer_id id, bool has_log) {
  disconnect(id);
  bus_.connect(id);
  streams_.connect(id, has_log, now_ms());
  changes_.exchange.connect(id);
  const auto& view = host_.view();
  everywhere.exchange.connect(id, id >= view.members()
                                    || view.at(id).data_centre
                                         == view.at(host_.self()).data_centre);
  bus_.send(id, {bus_kind::cluster_port, host_.shared().cluster_port, "?", {}});
}

void pubsub_hub::disconnect(peer_id id) {
  auto peers = bus_.peers();
  if (std::find(peers.begin(), peers.end(), id) == peers.end())
    return;
  bus_.disconnect(id);
  streams_.disconnect(id);
  // The peer's changes are now at least delayed.
  changes_.invalidate_all();
  everywhere.exchange.disconnect(id);
  end_redirects(host_, id);
}

void pubsub_hub::report_loss(core::member_index source, core::missed what) {
  changes_.invalidate_all();
  auto closes_all = what == core::missed::messages_and_changes;
  if (!closes_all && !changes_.exchange.flags().is_active())
    return;
  host_.workers().sum(
    [closes_all, is_foreign = source != host_.self()](redis_host& worker) {
      auto& subscribers = worker.pubsub().subscribers();
      return closes_all ? subscribers.close_all()
                        : subscribers.close_event_subscribers(is_foreign);
    },
    [this, source](int64_t count) {
      if (count > 0 && on_closed)
        on_closed(source, count);
    });
}

void pubsub_hub::report_unknown_outcome() {
  // A whole pipeline fails at once.
  if (std::exchange(has_unknown_outcome_, true))
    return;
  host_.workers().post(port_workers::first, [](redis_host& first) {
    auto& hub = first.pubsub();
    hub.streams_.append({bus_kind::log_loss, 0, {}, {}}, hub.now_ms());
    hub.report_loss(first.self(), core::missed::messages_and_changes);
  });
}

void pubsub_hub::announce_messages(std::function<void()> done) {
  host_.workers().call<bool>(
    port_workers::first,
    [](redis_host& first, result_to<bool> respond) {
      auto& hub = first.pubsub();
      hub.streams_.announce_messages(hub.now_ms());
      hub.broadcasts_.run([respond = std::move(respond)] {
        respond(true);
      });
    },
    [this, done = std::move(done)](bool) {
      has_announced_messages_ = true;
      done();
    });
}

void pubsub_hub::publish(publication x, result_to<int64_t> done) {
  host_.workers().call<int64_t>(
    port_workers::first,
    [shared = std::make_shared<const publication>(std::move(x))](
      redis_host& host, result_to<int64_t> respond) {
      host.pubsub().broadcast(shared, std::move(respond));
    },
    std::move(done));
}

void pubsub_hub::broadcast(publication_ptr x, result_to<int64_t> done) {
  streams_.announce_messages(now_ms());
  broadcasts_.run([this, x = std::move(x), done = std::move(done)]() mutable {
    const auto& [channel, payload, is_sharded] = x->message;
    auto kind = is_sharded ? bus_kind::shard_message : bus_kind::message;
    streams_.broadcast({kind, x->keyspace, channel, payload}, now_ms());
    distribute(x, std::move(done));
  });
}

void pubsub_hub::distribute(const publication_ptr& x, result_to<int64_t> done) {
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
      [x](redis_host& host, result_to<int64_t> respond) {
        host.pubsub().deliver(x, std::move(respond));
      },
      add);
  }
  add(0);
}

void pubsub_hub::deliver(publication_ptr x, result_to<int64_t> done) {
  deliveries_.run([this, x = std::move(x), done = std::move(done)] {
    done(subscribers_.deliver(*x));
  });
}

void pubsub_hub::dispatch(uint32_t keyspace, core::operation_events events,
                          std::function<void()> then) {
  if (!events.wakes.empty())
    host_.workers().post(
      port_workers::first,
      [keyspace, wakes = std::move(events.wakes)](redis_host& host) {
        for (const auto& x : wakes)
          host.pubsub().wake(keyspace, x);
      });
  if (events.messages.empty())
    return then();
  size_t bytes = 0;
  for (const auto& x : events.messages)
    bytes += x.channel.size() + x.payload.size() + sizeof(x);
  committed_.push_back(std::make_shared<committed_messages>(
    committed_messages{keyspace, std::move(events.messages),
                       host_.memory().charge(), std::move(then)}));
  committed_.back()->charge.resize(bytes);
  publish_committed();
}

void pubsub_hub::wake(uint32_t keyspace, const core::wake_notice& x) {
  if (x.member == host_.self())
    host_.blocked().commands.wake(keyspace, x.key);
  else
    streams_.send(static_cast<peer_id>(x.member),
                  {bus_kind::wake, keyspace, x.key, {}});
}

bool pubsub_hub::publish_committed() {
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

void pubsub_hub::publish_next_committed() {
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

int64_t pubsub_hub::take_deliveries(std::string_view channel) {
  // The messages that are passed over are those of scripts.
  while (replying_ != nullptr
         && replying_->taken < replying_->deliveries.size())
    if (const auto& [name, count] = replying_->deliveries[replying_->taken++];
        name == channel)
      return count;
  return 0;
}

bool pubsub_hub::resume() {
  subscribers_.limit_backlog();
  has_unknown_outcome_ = false;
  // A peer's backlog comes before new messages.
  auto has_work = streams_.flush();
  has_work |= deliveries_.resume(host_.slicer());
  has_work |= broadcasts_.resume(host_.slicer());
  has_work |= publish_committed();
  has_work |= read_bus();
  has_work |= changes_.resume();
  has_work |= everywhere.flush();
  has_work |= host_.monitor().commands.flush();
  return has_work;
}

bool pubsub_hub::read_bus() {
  auto may_read = [this] {
    return bus_.has_input() && relayed_bytes_ < max_relayed_bytes
           && !surveys_.is_responding() && !changes_.is_congested();
  };
  if (!may_read() || std::exchange(is_reading_, true))
    return false;
  host_.slicer().run([this, may_read] {
    do
      bus_.consume([this](peer_id from, const core::bus_record& x) {
        if (x.kind >= bus_kind::log_entry && x.kind <= bus_kind::relayed)
          streams_.handle(from, x, now_ms());
        else
          handle(from, x);
      });
    while (may_read() && host_.slicer().has_time());
    is_reading_ = false;
  });
  return true;
}

void pubsub_hub::handle(peer_id from, const core::bus_record& x) {
  switch (x.kind) {
    case bus_kind::message:
    case bus_kind::shard_message:
      return relay(x);
    case bus_kind::wake:
      return host_.blocked().commands.wake(static_cast<uint32_t>(x.number),
                                           x.name);
    case bus_kind::query:
      return surveys_.handle_query(from, x);
    case bus_kind::response:
      return surveys_.handle_response(from, x);
    case bus_kind::change_interest:
    case bus_kind::key_changes:
    case bus_kind::logged_changes:
      return changes_.handle(from, x);
    case bus_kind::subscribers:
    case bus_kind::subscribers_seen:
      return everywhere.exchange.handle(from, x);
    case bus_kind::cluster_port:
      host_.shared().cluster_ports.at(from) = static_cast<uint16_t>(x.number);
      if (!x.name.empty())
        bus_.send(from, {x.kind, host_.shared().cluster_port, {}, {}});
      return;
    case bus_kind::invalidation:
    case bus_kind::broken_redirect:
      relayed_bytes_ += x.body.size() + relay_overhead_bytes;
      return handle_redirected(host_, from, x, [this, bytes = x.body.size()] {
        relayed_bytes_ -= bytes + relay_overhead_bytes;
      });
    default:
      return;
  }
}

void pubsub_hub::relay(const core::bus_record& x) {
  auto bytes = x.name.size() + x.body.size() + relay_overhead_bytes;
  relayed_bytes_ += bytes;
  distribute(std::make_shared<const publication>(
               publication{static_cast<uint32_t>(x.number),
                           {std::string{x.name}, std::string{x.body},
                            x.kind == bus_kind::shard_message}}),
             [this, bytes](int64_t) {
               relayed_bytes_ -= bytes;
             });
}

} // namespace covey::redis
