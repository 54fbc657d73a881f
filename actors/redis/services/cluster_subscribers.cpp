#include "covey/actors/redis/services/cluster_subscribers.hpp"

namespace covey::redis {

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
  host_.workers().post(port_workers::first, [all = std::exchange(changes_, {})](
                                              cluster_subscribers& there) {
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
    [](cluster_subscribers& there, const result_to<bool>& respond) {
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
