// Finds the pub/sub patterns that match a channel.

#pragma once

#include "covey/core/redis/glob.hpp"

#include <map>
#include <set>
#include <string_view>

namespace covey::core {

/// Holds views, so a pattern must be removed before its text is destroyed.
class pattern_index {
public:
  void add(std::string_view pattern) {
    patterns_[fixed_prefix(pattern).size()].insert(pattern);
  }
  void remove(std::string_view pattern) {
    auto i = patterns_.find(fixed_prefix(pattern).size());
    i->second.erase(pattern);
    if (i->second.empty())
      patterns_.erase(i);
  }
  /// Calls `f(pattern)`.
  template <class F>
  void for_each_match(std::string_view channel, F f) const {
    for (const auto& [length, names] : patterns_) {
      if (length > channel.size())
        break;
      auto prefix = channel.substr(0, length);
      for (auto i = names.lower_bound(prefix);
           i != names.end() && i->substr(0, length) == prefix; ++i)
        if (bounded_glob{}.matches(i->substr(length), channel.substr(length)))
          f(*i);
    }
  }

private:
  /// By the length of their fixed prefix, so that the patterns with a given
  /// prefix are adjacent.
  std::map<size_t, std::set<std::string_view>> patterns_;
};

} // namespace covey::core
