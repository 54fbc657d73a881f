#include "covey/actors/redis/services/key_notifications.hpp"

#include "covey/actors/redis/base/client_keyspace.hpp"
#include "covey/actors/redis/services/client_tracking.hpp"
#include "covey/core/linearizable/rows/lost_changes.hpp"
#include "covey/core/redis/function_catalog.hpp"

#include <algorithm>

namespace covey::redis {

namespace {

constexpr uint64_t max_settling_ms = 1'000;
/// Clients that reconnect find the changes still flowing.
constexpr uint64_t tracking_linger_ms = 10'000;
constexpr uint64_t silence_audit_ms = 1'000;
constexpr size_t max_changes_in_transit = 4'096;

} // namespace

void key_notifications::attach(std::shared_ptr<change_queue> leaders,
                               core::notification_flags configured) {
  leaders_ = std::move(leaders);
  exchange.configure(configured);
  settle();
}

void key_notifications::set_flags(core::notification_flags x,
                                  std::function<void()> done) {
  exchange.share_flags(x, host_.date_ms());
  wait_until_settled(std::move(done));
}

void key_notifications::start_tracking(std::function<void()> done) {
  tracking_until_ms_ = now_ms() + tracking_linger_ms;
  exchange.set_tracking(true);
  wait_until_settled(std::move(done));
}

void key_notifications::wait_until_settled(std::function<void()> done) {
  waiting_.emplace_back(now_ms() + max_settling_ms, std::move(done));
  settle();
}

void key_notifications::settle() {
  leaders_->is_wanted = exchange.must_record();
  while (
    !waiting_.empty()
    && (waiting_.front().first <= now_ms() || exchange.is_settled(now_ms()))) {
    auto done = std::move(waiting_.front().second);
    waiting_.pop_front();
    done();
  }
}

void key_notifications::handle(peer_id from, const core::bus_record& x) {
  if (x.kind == core::bus_kind::change_interest) {
    exchange.receive_interest(from, x);
  } else if (x.kind == core::bus_kind::logged_changes) {
    deliver(from, static_cast<uint32_t>(x.number), x.body);
  } else {
    if (!exchange.receive_changes(from, x, now_ms()))
      invalidate_all();
    deliver(from, core::change_exchange::keyspace_of(x), x.body);
  }
  settle();
}

/// Such a member is stalled, has no bus in release 0.6.0, or has no link and no
/// relay for its changes. Even without a link it may lead, and serve the reads
/// of this node.
bool key_notifications::has_silent_member() const {
  for (core::member_index m = 0; m < host_.view().members(); ++m)
    if (m != host_.self() && (host_.is_up(m) || streams_.may_run(m))
        && !exchange.is_reporting(m, now_ms()))
      return true;
  return false;
}

void key_notifications::tick() {
  auto now = now_ms();
  auto has_clients = host_.shared().tracking_clients > 0;
  if (has_clients)
    tracking_until_ms_ = now + tracking_linger_ms;
  exchange.set_tracking(now < tracking_until_ms_);
  exchange.tick(now);
  settle();
  if (has_clients && now >= next_audit_ms_ && has_silent_member()) {
    next_audit_ms_ = now + silence_audit_ms;
    invalidate_all();
  }
}

bool key_notifications::is_congested() const {
  return in_transit_ >= max_changes_in_transit;
}

bool key_notifications::resume() {
  auto may_read = [this] {
    return !leaders_->empty() && !is_congested() && !bus_.is_congested();
  };
  if (!may_read() || std::exchange(is_reading_, true))
    return false;
  host_.slicer().run([this, may_read] {
    for (auto has_time = true; has_time && may_read();
         has_time = host_.slicer().has_time()) {
      auto next = leaders_->take().value_or(change_queue::item{});
      if (next.changes.empty()) {
        host_.count_lost_changes();
        exchange.report_loss(core::encode_change(core::lost_changes()),
                             now_ms());
        on_loss_(host_.self());
      } else {
        exchange.send(next.keyspace, next.changes, now_ms());
        deliver(host_.self(), next.keyspace, next.changes);
      }
    }
    is_reading_ = false;
  });
  return true;
}

void key_notifications::deliver(peer_id from, uint32_t keyspace,
                                std::string_view encoded) {
  if (encoded.empty() || !exchange.wants_changes())
    return;
  auto changes = core::decode_changes(encoded);
  const auto& listens = host_.shared().has_subscribers;
  if (exchange.flags().is_active()
      && std::find(listens.begin(), listens.end(), true) != listens.end())
    notify(keyspace, changes, from);
  const auto& names = host_.databases();
  if (keyspace != 0
      && std::none_of(names.begin(), names.end(), [&](const auto& name) {
           return core::keyspace_id(name) == keyspace;
         }))
    return;
  // Release 0.6 does not say whether an unknown change had events.
  auto is_loss = [&](const core::key_change& x) {
    return x.what == core::key_change::action::unknown
           && (core::is_loss(x) || !streams_.has_log(from));
  };
  if (std::any_of(changes.begin(), changes.end(), is_loss))
    on_loss_(from);
  else
    invalidate(keyspace, std::move(changes));
}

void key_notifications::notify(uint32_t keyspace,
                               const std::vector<core::key_change>& changes,
                               peer_id from) {
  auto is_foreign = from != host_.self();
  std::vector<core::published_message> messages;
  for (size_t i = 0; i < host_.databases().size(); ++i)
    if (host_.keyspace_id_of(i) == keyspace)
      for (const auto& x : changes)
        // A leader of release 0.6 reports the changes of the catalog.
        if (x.key != core::function_catalog_key || streams_.has_log(from)
            || !is_foreign)
          exchange.flags().add_messages(x, i, messages);
  in_transit_ += messages.size();
  for (auto& x : messages)
    publisher_.publish_here({keyspace, std::move(x), is_foreign},
                            [this](int64_t) {
                              --in_transit_;
                            });
}

void key_notifications::invalidate(uint32_t keyspace,
                                   std::vector<core::key_change> changes) {
  if (host_.shared().tracking_clients == 0)
    return;
  auto shared
    = std::make_shared<const std::vector<core::key_change>>(std::move(changes));
  in_transit_ += shared->size();
  host_.workers().sum(
    [keyspace, shared](client_tracking& tracking) {
      tracking.invalidate(keyspace, *shared);
      return 0;
    },
    [this, count = shared->size()](int64_t) {
      in_transit_ -= count;
    });
}

void key_notifications::invalidate_all() {
  invalidate(0, {core::key_change{}});
}

} // namespace covey::redis
