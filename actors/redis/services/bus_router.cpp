#include "covey/actors/redis/services/bus_router.hpp"

#include <algorithm>

namespace covey::redis {

namespace {

using core::bus_kind;

constexpr size_t max_relayed_bytes = 1 << 20;
/// The memory of a message on its way between workers, apart from its text.
constexpr size_t relay_overhead_bytes = 256;

} // namespace

void bus_router::connect(peer_id id, bool has_log) {
  disconnect(id);
  bus_.connect(id);
  streams_.connect(id, has_log, now_ms());
  to_.changes.exchange.connect(id);
  const auto& view = host_.view();
  to_.subscribers.exchange.connect(
    id, id >= view.members()
          || view.at(id).data_centre == view.at(host_.self()).data_centre);
  bus_.send(id, {bus_kind::cluster_port, host_.shared().cluster_port, "?", {}});
}

void bus_router::disconnect(peer_id id) {
  auto peers = bus_.peers();
  if (std::find(peers.begin(), peers.end(), id) == peers.end())
    return;
  bus_.disconnect(id);
  streams_.disconnect(id);
  // The peer's changes are now at least delayed.
  to_.changes.invalidate_all();
  to_.subscribers.exchange.disconnect(id);
  to_.redirects.disconnect(id);
}

void bus_router::report_loss(core::member_index source, core::missed what) {
  to_.changes.invalidate_all();
  auto closes_all = what == core::missed::messages_and_changes;
  if (!closes_all && !to_.changes.exchange.flags().is_active())
    return;
  host_.workers().sum(
    [closes_all,
     is_foreign = source != host_.self()](local_subscribers& subscribers) {
      return closes_all ? subscribers.close_all()
                        : subscribers.close_event_subscribers(is_foreign);
    },
    [this, source](int64_t count) {
      if (count > 0 && on_closed)
        on_closed(source, count);
    });
}

void bus_router::report_unknown_outcome() {
  // A whole pipeline fails at once.
  if (std::exchange(has_unknown_outcome_, true))
    return;
  host_.workers().post(port_workers::first, [](bus_router& first) {
    first.streams_.append({bus_kind::log_loss, 0, {}, {}}, first.now_ms());
    first.report_loss(first.host_.self(), core::missed::messages_and_changes);
  });
}

bool bus_router::resume() {
  has_unknown_outcome_ = false;
  auto may_read = [this] {
    return bus_.has_input() && relayed_bytes_ < max_relayed_bytes
           && !to_.surveys.is_responding() && !to_.changes.is_congested();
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

void bus_router::handle(peer_id from, const core::bus_record& x) {
  switch (x.kind) {
    case bus_kind::message:
    case bus_kind::shard_message:
      return relay(x);
    case bus_kind::wake:
      return to_.waiters.wake(static_cast<uint32_t>(x.number), x.name);
    case bus_kind::query:
      return to_.surveys.handle_query(from, x);
    case bus_kind::response:
      return to_.surveys.handle_response(from, x);
    case bus_kind::change_interest:
    case bus_kind::key_changes:
    case bus_kind::logged_changes:
      return to_.changes.handle(from, x);
    case bus_kind::subscribers:
    case bus_kind::subscribers_seen:
      return to_.subscribers.exchange.handle(from, x);
    case bus_kind::cluster_port:
      host_.shared().cluster_ports.at(from) = static_cast<uint16_t>(x.number);
      if (!x.name.empty())
        bus_.send(from, {x.kind, host_.shared().cluster_port, {}, {}});
      return;
    case bus_kind::invalidation:
    case bus_kind::broken_redirect:
      relayed_bytes_ += x.body.size() + relay_overhead_bytes;
      return to_.redirects.handle(from, x, [this, bytes = x.body.size()] {
        relayed_bytes_ -= bytes + relay_overhead_bytes;
      });
    default:
      return;
  }
}

void bus_router::relay(const core::bus_record& x) {
  auto bytes = x.name.size() + x.body.size() + relay_overhead_bytes;
  relayed_bytes_ += bytes;
  to_.messages.publish_here({static_cast<uint32_t>(x.number),
                             {std::string{x.name}, std::string{x.body},
                              x.kind == bus_kind::shard_message}},
                            [this, bytes](int64_t) {
                              relayed_bytes_ -= bytes;
                            });
}

} // namespace covey::redis
