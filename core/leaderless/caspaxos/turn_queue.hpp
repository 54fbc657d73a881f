// The order in which a replica serves executors that want the same key.

#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace covey::core {

struct turn {
  uint64_t executor = 0;
  /// Identifies the round among those of its executor.
  uint64_t round = 0;
  uint64_t ballot = 0;
  /// How long the round may keep others waiting, and waits for others.
  uint64_t timeout_us = 0;
};

/// Delays a prepare while a round with a lower ballot is in progress, so that
/// executors take turns instead of aborting each other. Only a higher ballot
/// waits for a lower one, which rules out deadlock. Safety does not depend on
/// this class. Each executor has at most one entry for a key.
template <class Request>
class turn_queue {
public:
  /// Requests that the caller must process now, in order.
  using ready_list = std::vector<Request>;

  /// Requires a ballot above that of the `holder`.
  void enter(const std::string& key, const turn& who, Request request,
             uint64_t now_us, ready_list& ready) {
    remove(key, now_us, ready, [&who](const turn& x) {
      return x.executor == who.executor && x.round != who.round;
    });
    auto [i, is_new] = keys_.try_emplace(key, line{who, now_us, {}});
    auto& waiting = i->second.waiting;
    if (is_new) {
      ready.push_back(std::move(request));
      return;
    }
    // The executor's own earlier round may just have made way for a higher one.
    if (who.ballot <= i->second.holder.ballot) {
      cancelled_.push_back(std::move(request));
      return;
    }
    auto at = std::find_if(waiting.begin(), waiting.end(), [&who](auto& x) {
      return x.first.ballot > who.ballot;
    });
    waiting.emplace(at, who, std::move(request));
  }

  /// The round has ended. Its prepare is added to `cancelled` if still waiting.
  void leave(const std::string& key, uint64_t round, uint64_t now_us,
             ready_list& ready) {
    remove(key, now_us, ready, [round](const turn& x) {
      return x.round == round;
    });
  }

  /// Restarts the timeout if it is this round's turn.
  void renew(const std::string& key, uint64_t round, uint64_t now_us) {
    auto i = keys_.find(key);
    if (i != keys_.end() && i->second.holder.round == round)
      i->second.since_us = now_us;
  }

  /// Ends the turns of executors that have gone silent.
  void expire(uint64_t now_us, ready_list& ready) {
    for (auto i = keys_.begin(); i != keys_.end();) {
      auto at = i++;
      const auto& x = at->second;
      auto timeout_us = x.holder.timeout_us;
      if (!x.waiting.empty())
        timeout_us = std::max(timeout_us, x.waiting.front().first.timeout_us);
      if (now_us >= x.since_us + timeout_us)
        advance(at, now_us, ready);
    }
  }

  /// The round whose turn it is, or null.
  const turn* holder(const std::string& key) const {
    auto i = keys_.find(key);
    return i != keys_.end() ? &i->second.holder : nullptr;
  }

  /// Prepares that will not get a turn. The caller refuses them.
  std::vector<Request> take_cancelled() {
    return std::exchange(cancelled_, {});
  }

private:
  struct line {
    turn holder;
    uint64_t since_us = 0;
    std::vector<std::pair<turn, Request>> waiting;
  };
  using table = std::map<std::string, line>;

  template <class Predicate>
  void remove(const std::string& key, uint64_t now_us, ready_list& ready,
              Predicate matches) {
    auto i = keys_.find(key);
    if (i == keys_.end())
      return;
    auto& waiting = i->second.waiting;
    for (auto j = waiting.begin(); j != waiting.end();) {
      if (matches(j->first)) {
        cancelled_.push_back(std::move(j->second));
        j = waiting.erase(j);
      } else {
        ++j;
      }
    }
    if (matches(i->second.holder))
      advance(i, now_us, ready);
  }

  void advance(typename table::iterator i, uint64_t now_us, ready_list& ready) {
    auto& x = i->second;
    if (x.waiting.empty()) {
      keys_.erase(i);
      return;
    }
    x.holder = x.waiting.front().first;
    x.since_us = now_us;
    ready.push_back(std::move(x.waiting.front().second));
    x.waiting.erase(x.waiting.begin());
  }

  table keys_;
  std::vector<Request> cancelled_;
};

} // namespace covey::core
