// Which items the failures of Memcached ports have made unsafe to return
// (docs/internals/design/cache.md#lost-writes).

#pragma once

#include <cstdint>
#include <vector>

namespace covey::core {

/// The index of the member whose Memcached port has sent a request, plus 1. It
/// is 0 for other clients, to which none of the rules in this file apply.
using item_source = uint16_t;

constexpr item_source source_of(uint16_t member) {
  return static_cast<item_source>(member + 1);
}

/// What an owner knows about one member's port. `port_watch` decides it.
struct port_status {
  /// Increases when a member of another name gets this index.
  uint32_t occupant = 0;
  /// The earlier member of the same name, whose clients this one gets; or 0.
  item_source predecessor = 0;
  /// Increases when the items stored through the port so far become invalid
  /// for all clients.
  uint32_t drops = 0;
  /// Increases when they become invalid for the port's own clients.
  uint32_t restarts = 0;
  /// Increases when the port's clients must no longer get the items that were
  /// stored through other ports while it `is_avoided`.
  uint32_t returns = 0;
  /// Increases when the port is found idle. It then counts as avoided from its
  /// last call up to its next.
  uint32_t idlings = 0;
  /// Clients may be sending the port's keys to other ports.
  bool is_avoided = true;
  /// The port has only just returned, so clients may still be skipping writes
  /// for it. Until this ends, the last return also covers new items.
  bool is_returning = false;
  /// The clients of other ports miss the items stored through this one.
  bool is_hidden = false;
};

/// How many items were stored through one port, and through all others.
struct port_share {
  uint64_t own = 0;
  uint64_t others = 0;
  /// The same of all calls on items so far.
  uint64_t own_calls = 0;
  uint64_t other_calls = 0;
};

/// Applies the status of each port to the items of one `item_log`. It uses the
/// log's versions as its clock, so that a change takes constant time.
class item_sources {
public:
  /// `next_version` is that of the next item to be stored. Returns whether more
  /// items are now `is_dropped`.
  bool update(item_source port, const port_status& status,
              uint64_t next_version);

  bool is_dropped(item_source source, uint64_t version) const {
    return source < ports_.size() && version < ports_[source].min_version;
  }
  /// Whether the clients of the port `reader` must miss an item that others may
  /// still get. Requires an item that was counted.
  bool is_hidden(item_source source, uint64_t version,
                 item_source reader) const;

  /// `sign` is 1 for an item that is added, and -1 for one that is removed.
  void count(item_source source, uint64_t version, int sign) {
    if (source != 0 && !is_dropped(source, version))
      history_of(source).items += static_cast<uint64_t>(sign);
  }
  void note_call(item_source port, uint64_t next_version) {
    if (port == 0)
      return;
    auto& x = history_of(port);
    if (x.is_idle)
      x.end_idleness(next_version);
    x.used_until = next_version;
    ++x.calls;
  }
  void reset_counts();
  /// Adds this log's items to `total`.
  void add_share(item_source port, port_share& total) const;

private:
  /// The versions from `first` up to, but not including, `end`.
  struct period {
    uint64_t first = 0;
    uint64_t end = UINT64_MAX;
  };

  struct port_history {
    port_status status;
    /// Its items with lower versions are dropped.
    uint64_t min_version = 0;
    /// Its items with lower versions are hidden from its own clients.
    uint64_t min_own_version = 0;
    /// Other ports' items with lower versions are hidden from its clients, if
    /// they are from a period in which it was `avoided`.
    uint64_t returned_at = 0;
    /// The last one is the newest. A port is avoided until it is first seen.
    std::vector<period> avoided = std::vector<period>(1);
    /// Without dropped ones.
    uint64_t items = 0;
    uint64_t calls = 0;
    /// The next version at its last call.
    uint64_t used_until = 0;
    bool is_idle = false;

    void end_idleness(uint64_t next_version);
    void limit_periods();
    void set_avoided(bool is_avoided, uint64_t next_version);
    bool was_avoided(uint64_t version) const;
  };

  port_history& history_of(item_source port) {
    if (port >= ports_.size())
      ports_.resize(port + 1);
    return ports_[port];
  }

  /// By source.
  std::vector<port_history> ports_;
};

} // namespace covey::core
