// The members that a partition host reaches only through another member.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

#include <map>
#include <optional>
#include <vector>

namespace covey::core {

/// Batches and responses for such a member take the way that its last one came.
/// Times are monotonic.
class relay_table {
public:
  /// A path that has delivered nothing for this long is forgotten.
  static constexpr uint64_t max_idle_ms = 10'000;

  /// Nothing if the member is reached directly.
  std::optional<member_index> relay_to(member_index m) const {
    auto i = paths_.find(m);
    return i != paths_.end() ? std::optional{i->second.relay} : std::nullopt;
  }
  /// An item of `from` has arrived through `relay`. Returns true if `from` had
  /// no relay, so that whatever was sent to it directly is probably lost.
  bool note_relayed(member_index from, member_index relay, uint64_t now_ms) {
    return paths_.insert_or_assign(from, path{relay, now_ms}).second;
  }
  /// A frame has arrived directly from this member.
  void note_direct(member_index from) {
    paths_.erase(from);
  }
  /// Forgets the paths through a relay that has failed, and returns their ends.
  std::vector<member_index> remove_relay(member_index relay) {
    std::vector<member_index> result;
    for (const auto& [end, x] : paths_)
      if (x.relay == relay)
        result.push_back(end);
    for (auto end : result)
      paths_.erase(end);
    return result;
  }
  /// Forgets idle paths, and returns the ends of the others.
  std::vector<member_index> tick(uint64_t now_ms) {
    std::vector<member_index> result;
    for (auto i = paths_.begin(); i != paths_.end();)
      if (now_ms >= i->second.used_ms + max_idle_ms)
        i = paths_.erase(i);
      else
        result.push_back((i++)->first);
    return result;
  }

private:
  struct path {
    member_index relay = 0;
    uint64_t used_ms = 0;
  };

  std::map<member_index, path> paths_;
};

} // namespace covey::core
