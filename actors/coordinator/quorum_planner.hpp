// Finds the replicas of a request and the responses that its level requires.

#pragma once

#include "covey/actors/coordinator/pending_request.hpp"
#include "covey/actors/coordinator/replica_router.hpp"
#include "covey/actors/node/planted_bug.hpp"

#include <map>
#include <optional>
#include <string>
#include <utility>

namespace covey {

/// Whether the level counts replicas per data centre.
bool counts_by_data_centre(const core::consistency& level);

class quorum_planner {
public:
  /// `data_centre` is that of this node.
  quorum_planner(const replica_router& router, std::string data_centre,
                 planted_bug planted);

  /// Sets view, keyspace, slot and replicas of `r` from the newest view. False
  /// if the keyspace does not exist. Without `slot`, it is that of the key.
  bool locate(pending_request& r, uint32_t keyspace,
              std::optional<uint16_t> slot = std::nullopt) const {
    r.view = router_.view().get();
    r.keyspace = router_.find_keyspace(keyspace);
    if (r.keyspace == nullptr)
      return false;
    r.slot = slot ? *slot : core::slot_of(r.key, r.keyspace->hash_tags);
    r.list = r.keyspace->at(r.slot);
    return true;
  }
  /// Null if the replicas can never meet the level. Valid until the next call.
  const core::requirement* requirement(const pending_request& r);
  /// Locates `r` again and returns its new requirement, or null.
  const core::requirement* relocate(pending_request& r) {
    return locate(r, r.keyspace->id, r.slot) ? requirement(r) : nullptr;
  }
  /// The data centre that LOCAL levels refer to.
  const std::string& local_to(const pending_request& r) const {
    return r.local.empty() ? data_centre_ : r.local;
  }
  /// Whether the replicas of `r` have changed since it was located.
  bool is_outdated(const pending_request& r) const;
  /// Tells a client why `replicas`, which are in `state`, do not meet `need`.
  std::string explain(const pending_request& r, const core::requirement& need,
                      core::home_set replicas,
                      const char* state = "responded") const;

private:
  /// The level with its count, and the shape of the replica list.
  using cache_key = std::pair<uint64_t, uint64_t>;
  using cache = std::map<cache_key, std::optional<core::requirement>>;

  /// The replicas in the data centre that LOCAL levels refer to.
  core::home_set local_replicas(const pending_request& r) const;
  std::optional<core::requirement> compute(const pending_request& r,
                                           core::home_set before,
                                           core::home_set after) const;

  const replica_router& router_;
  std::string data_centre_;
  planted_bug planted_;
  cache cache_;
  /// The entry that was used last, which most requests use again.
  const cache::value_type* last_ = nullptr;
  std::optional<core::requirement> uncached_;
};

} // namespace covey
