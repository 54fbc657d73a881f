// A trigger's checkpoint and lease, which are one item of a table
// (docs/how-to/triggers.md).

#pragma once

#include "covey/core/dynamodb/trigger/delivery_queue.hpp"

namespace covey::core::dynamodb {

/// The partition key of the tables for checkpoints and for failed records.
inline constexpr std::string_view trigger_key_name = "trigger";
inline constexpr uint64_t max_trigger_lease_ms = 3'600'000;

struct checkpoint_address {
  /// The table of checkpoints.
  std::string table;
  /// "TABLE/NAME".
  std::string trigger;
};

struct trigger_checkpoint {
  /// Names the process that has written the item. No two have the same name.
  std::string holder{};
  /// Rises with each write.
  uint64_t revision = 0;
  /// Rises with each change of the holder.
  uint64_t term = 0;
  /// Another copy may take over when it has seen no write for this long. 0: the
  /// holder has stopped.
  uint64_t lease_ms = 0;
  std::string stream_arn{};
  trigger_progress progress{};
  /// The `function_name` of the URL that gets the records. Release 0.6 leaves
  /// it empty.
  std::string function{};
};

/// The URL without its secrets: it has no user or password, and a hash in place
/// of its query. The name of a name is the name itself.
std::string function_name(std::string_view url);

/// Of GetItem.
std::string read_checkpoint_request(const checkpoint_address& at);
/// Nothing if there is no item. Throws an `api_error` if it is malformed.
std::optional<trigger_checkpoint> parse_checkpoint(std::string_view response);

// The requests below fail with ConditionalCheckFailedException if another copy
// was faster.

/// Of PutItem. The item must still be `seen`, or still be absent.
std::string take_lease_request(const checkpoint_address& at,
                               const trigger_checkpoint& next,
                               const std::optional<trigger_checkpoint>& seen);
/// Of PutItem. It may be repeated, and cannot replace a later revision.
std::string renew_lease_request(const checkpoint_address& at,
                                const trigger_checkpoint& next);
/// Of DeleteItem. The item must still be `seen`.
std::string remove_checkpoint_request(const checkpoint_address& at,
                                      const trigger_checkpoint& seen);

/// How long after sending a write that succeeds its holder may post records.
/// The rest of the lease allows for clocks that run at different rates.
constexpr uint64_t usable_lease_ms(uint64_t lease_ms) {
  return lease_ms / 5 * 4;
}

/// Decides that another copy's lease has ended, without comparing clocks.
class lease_watch {
public:
  /// `x` was read before `now_ms`, which is a steady time.
  bool has_ended(const trigger_checkpoint& x, uint64_t now_ms);
  /// Whether the item has changed since the first call.
  bool has_seen_write() const {
    return has_seen_write_;
  }

private:
  std::optional<std::pair<std::string, uint64_t>> seen_;
  uint64_t seen_since_ms_ = 0;
  bool has_seen_write_ = false;
};

} // namespace covey::core::dynamodb
