#include "covey/actors/redis/services/cluster_subscribers.hpp"

#include "covey/actors/redis/services/message_publisher.hpp"

namespace covey::redis {

void known_subscribers::add_remote(std::string_view group, int64_t change) {
  auto counts = remote_.lock();
  counts->add(group, change);
  has_remote_ = !counts->empty();
}

int64_t known_subscribers::count_remote(uint32_t keyspace,
                                        std::string_view channel,
                                        bool is_sharded) {
  return has_remote_ ? remote_.lock()->count(keyspace, channel, is_sharded) : 0;
}

int64_t known_subscribers::count(uint32_t keyspace,
                                 const core::published_message& x) {
  auto own = own_.lock()->count(keyspace, x.channel, x.is_sharded);
  return own + count_remote(keyspace, x.channel, x.is_sharded);
}

int64_t known_subscribers::count_subscribers(uint32_t keyspace,
                                             std::string_view channel,
                                             bool is_sharded) {
  auto own = own_.lock()->count_subscribers(keyspace, channel, is_sharded);
  return own + remote_.lock()->count_subscribers(keyspace, channel, is_sharded);
}

cluster_subscribers::cluster_subscribers(redis_host& host,
                                         core::message_bus& bus,
                                         known_subscribers& known)
  : exchange(bus,
             [&known](std::string_view group, int64_t change) {
               known.add_remote(group, change);
             }),
    host_(host), known_(known) {}

uint64_t cluster_subscribers::now_ms() const {
  return host_.now_us() / 1000;
}

bool cluster_subscribers::pass_changes() {
  if (changes_.empty())
    return false;
  host_.workers().post(port_workers::first,
                       [all = std::exchange(changes_, {})](redis_host& first) {
                         auto& there = first.pubsub().everywhere;
                         for (const auto& [group, change] : all) {
                           there.known_.add_own(group, change);
                           there.exchange.add(group, change);
                         }
                       });
  return true;
}

void cluster_subscribers::announce(std::function<void()> done) {
  pass_changes();
  host_.workers().call<bool>(
    port_workers::first,
    [](redis_host& first, const result_to<bool>& respond) {
      auto& there = first.pubsub().everywhere;
      auto version = there.exchange.version();
      if (there.exchange.is_known(version, there.now_ms()))
        return respond(true);
      there.exchange.send(there.now_ms());
      there.waiting_.emplace_back(version, [respond] {
        respond(true);
      });
    },
    [done = std::move(done)](bool) {
      done();
    });
}

bool cluster_subscribers::flush() {
  auto has_work = pass_changes();
  if (exchange.version() == 0)
    return has_work;
  has_work |= exchange.send(now_ms());
  while (!waiting_.empty()
         && exchange.is_known(waiting_.front().first, now_ms())) {
    auto done = std::move(waiting_.front().second);
    waiting_.pop_front();
    done();
    has_work = true;
  }
  return has_work;
}

} // namespace covey::redis
