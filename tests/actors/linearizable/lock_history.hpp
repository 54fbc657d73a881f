// A workload on one expiring lock, and its checks.

#pragma once

#include "covey/core/linearizable/operation.hpp"

#include <map>
#include <set>

namespace covey::test {

/// Owners take the lock with SET NX PX, and readers report who holds it. An
/// owner that was refused never holds it, and one that has lost it never holds
/// it again, whatever the clocks say.
class lock_history {
public:
  static constexpr const char* key = "{lock}";

  static core::command_list acquire(const std::string& owner) {
    return {
      core::command_mode::atomic, {}, {{"set", key, owner, "nx", "px", "300"}}};
  }
  static core::command_list read() {
    return {core::command_mode::atomic, {}, {{"get", key}}};
  }

  /// Orders beginnings and ends in real time.
  uint64_t now() {
    return ++clock_;
  }
  void on_acquire(const std::string& owner, std::string_view replies) {
    if (only_reply(replies).what == core::reply::kind::nil)
      refused_.insert(owner);
    else
      held_at_.emplace(owner, now());
  }
  void on_read(uint64_t began, std::string_view replies) {
    auto holder = only_reply(replies).text;
    if (auto i = lost_at_.find(holder);
        i != lost_at_.end() && i->second < began)
      returned_ = holder;
    for (const auto& [owner, time] : held_at_)
      if (owner != holder && time < began)
        lost_at_.emplace(owner, now());
    if (!holder.empty())
      held_at_.emplace(holder, now());
  }

  /// Returns a violation, or nothing.
  std::string check() const {
    if (!returned_.empty())
      return "the expired lock of " + returned_ + " came back";
    for (const auto& owner : refused_)
      if (held_at_.count(owner) != 0)
        return owner + " held the lock although its request was refused";
    return {};
  }

private:
  static core::reply only_reply(std::string_view replies) {
    return core::decode_reply(replies).value().items.at(0);
  }

  std::set<std::string> refused_;
  /// When an owner was first known to hold the lock, and to have lost it.
  std::map<std::string, uint64_t> held_at_;
  std::map<std::string, uint64_t> lost_at_;
  std::string returned_;
  uint64_t clock_ = 0;
};

} // namespace covey::test
