// The keyspace notifications of Redis (docs/reference/redis-pubsub.md).

#pragma once

#include "covey/core/linearizable/rows/key_change.hpp"
#include "covey/core/linearizable/rows/operation_events.hpp"
#include "covey/core/redis/command_spec.hpp"

namespace covey::core {

/// For the rows of commands whose events depend on the arguments.
command_spec::event_function set_events, getex_events, rename_events,
  list_move_events, list_pop_events, sorted_pop_events, zadd_events,
  xgroup_events;

/// Labels the changes from `first` on that have no label. A command with this
/// `result` has just made them.
void label_changes(std::vector<key_change>& changes, size_t first,
                   const command_spec& spec, const command_line& line,
                   const reply& result);

/// The value of notify-keyspace-events.
class notification_flags {
public:
  static constexpr std::string_view letters = "g$lshzxetdnKEm";

  /// Nothing if `text` has an unknown letter.
  static std::optional<notification_flags> parse(std::string_view text);
  /// As Redis writes it.
  std::string text() const;
  /// Whether any event can be published.
  bool is_active() const;
  /// Appends the messages for a change in the database with that number.
  void add_messages(const key_change& x, size_t database,
                    std::vector<published_message>& out) const;

private:
  bool has(char letter) const;

  uint32_t bits_ = 0;
};

} // namespace covey::core
