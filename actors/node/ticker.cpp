#include "covey/actors/node/ticker.hpp"

#include "covey/actors/node/clock_ms.hpp"

#include <caf/message.hpp>

#include <utility>

namespace covey {

namespace {

struct woken_actor {
  caf::actor handle;
  /// Shared with the mailbox until it is handled.
  caf::message last;
  /// Empty: always.
  std::function<bool(uint64_t)> needs_tick;

  bool waits() const {
    return !last.empty() && !last.cvals()->unique();
  }
};

} // namespace

ticker_actor::behavior_type ticker(ticker_actor::pointer self,
                                   const ticker_config& config,
                                   const std::vector<ticked_actor>& woken) {
  std::vector<woken_actor> all;
  all.reserve(woken.size());
  for (const auto& x : woken) {
    all.push_back({caf::actor_cast<caf::actor>(x), {}, {}});
    if (auto i = config.needs_tick.find(x.id()); i != config.needs_tick.end())
      all.back().needs_tick = i->second;
  }
  self->delayed_send(self, config.period, tick_atom::value);
  return {
    [self, period = config.period, all = std::move(all)](tick_atom) mutable {
      auto now_ms = clock_ms(self->clock());
      for (auto& x : all)
        if ((!x.needs_tick || x.needs_tick(now_ms)) && !x.waits()) {
          if (x.last.empty())
            x.last = caf::make_message(tick_atom::value);
          caf::anon_send(x.handle, x.last);
        }
      self->delayed_send(self, period, tick_atom::value);
    },
  };
}

} // namespace covey
