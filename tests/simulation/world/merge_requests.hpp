// Random writes to mergeable keys, and the meaning of what reads return.

#pragma once

#include "covey/core/values/collection.hpp"
#include "covey/messages/client.pb.h"
#include "covey/tests/simulation/checks/merge_history.hpp"
#include "covey/tests/simulation/world/layout.hpp"
#include "covey/tests/simulation/world/sim_net.hpp"

#include <string>
#include <vector>

namespace covey::simulation {

struct merge_request {
  /// Has the kind, elements and expiry time.
  merge_event event;
  /// Has the keyspace, key and payload.
  wire::PutRequest message;
};

struct merge_mix {
  /// Must have the policy `mergeable`.
  std::string keyspace = siblings_keyspace;
  /// Keys expire. The checker then needs a bound on clock errors.
  bool expiry = true;
};

/// A key with a random type and mix of commands. Its type never changes.
class merge_key {
public:
  merge_key(sim_net& net, const merge_mix& mix, std::string name);

  const std::string& name() const {
    return name_;
  }
  /// False for counters that are never reset.
  bool has_removes() const {
    return has_removes_;
  }
  /// At most 31 writes per key.
  merge_request draw_write(sim_net& net);
  merge_request draw_remove(sim_net& net) const;
  /// The elements of a packed value.
  std::vector<merge_element> decode(const std::string& packed) const;

private:
  merge_request draw_add(sim_net& net);
  merge_request to_request(merge_event event,
                           const std::vector<std::string>& command) const;

  std::string keyspace_;
  std::string name_;
  core::value_kind type_;
  bool is_counter_;
  bool has_removes_;
  bool expires_;
  /// A DEL can excuse the loss of any element, so some keys have none.
  bool has_deletes_;
  uint32_t adds_ = 0;
};

} // namespace covey::simulation
