// Decides what the failure of a member's Memcached port means for the items of
// this node (docs/internals/design/cache.md#lost-writes).

#pragma once

#include "covey/core/cache/item_sources.hpp"
#include "covey/core/cluster/ring/epoch.hpp"

#include <functional>
#include <string>
#include <vector>

namespace covey::core {

/// What a node says about its Memcached port, in each call on an item and in
/// each request for a lease.
struct port_report {
  /// 0: the request has no report.
  item_source source = 0;
  /// Changes when the node restarts, and when the port accepts clients again
  /// after it has closed their connections. Never 0.
  uint32_t run = 0;
  /// The port has closed its connections, or is about to.
  bool is_closed = false;

  uint64_t pack() const;
  /// The result has no source if `packed` names no possible member.
  static port_report unpack(uint64_t packed);
};

/// A wrong suspicion costs only items. Times are on the node's monotonic clock.
class port_watch {
public:
  /// Client libraries try a failed server again after 60 s at most, and may
  /// need some seconds to give up on it.
  static constexpr uint64_t avoidance_us = 90'000'000;
  /// After a failure, they skip a server's commands for up to this long.
  static constexpr uint64_t skipping_us = 2'000'000;
  /// A port that has no call for this long, after others have had many, is
  /// missing from the clients' lists.
  static constexpr uint64_t idle_us = 10'000'000;

  /// Counts this node's items. `advance` calls it for one port, and for those
  /// that fail.
  using share_counter = std::function<port_share(item_source)>;

  /// Call it several times a second.
  void advance(const epoch& current, uint64_t now_us,
               const std::function<bool(member_index)>& is_linked,
               const share_counter& share_of);
  /// Call it for each request for a lease, and before a call on an item whose
  /// run is not the last one heard. Returns false, and has no effect, if
  /// `advance` has not seen the member yet.
  bool hear(const port_report& x, uint64_t now_us,
            const share_counter& share_of);

  /// The ports whose status may have changed since the last call.
  std::vector<item_source> take_changed();
  /// Sources go from 1 to this number.
  size_t size() const {
    return ports_.size();
  }
  const port_status& status_of(item_source source) const {
    return ports_.at(source - 1).status;
  }

private:
  struct port {
    std::string name;
    port_status status;
    /// 0 until it is heard.
    uint32_t run = 0;
    bool is_removed = false;
    /// It has had a link to this process.
    bool was_seen = false;
    /// Clients may have used it before this process has seen it.
    bool had_clients = false;
    /// It has closed, or has not been heard since its link ended.
    bool is_down = false;
    uint64_t heard_us = 0;
    uint64_t avoided_until_us = 0;
    uint64_t returning_until_us = 0;
    /// At the last check for idleness.
    port_share share;
    /// The calls of other ports since its own last one.
    uint64_t bypassing_calls = 0;
    /// When they became many.
    uint64_t bypassed_us = 0;
    bool is_idle = false;
  };

  /// Gives the index `m` to the member of that name.
  void admit(member_index m, const std::string& name, bool is_first_epoch);
  void see(member_index m);
  void suspect(member_index m, uint64_t now_us);
  void lose(member_index m, uint64_t now_us, const share_counter& share_of);
  void check_idleness(member_index m, uint64_t now_us, const port_share& share);
  /// Whether so many items came through the port that its clients cannot be
  /// dividing their keys among a list of nodes.
  bool is_only_address(member_index m, const share_counter& share_of) const;
  /// Sets a field of the status of `m`.
  void set(member_index m, bool port_status::*field, bool value);

  /// By member.
  std::vector<port> ports_;
  std::vector<item_source> changed_;
  uint64_t advanced_us_ = 0;
  /// Selects the port that `advance` checks for idleness.
  size_t turn_ = 0;
};

} // namespace covey::core
