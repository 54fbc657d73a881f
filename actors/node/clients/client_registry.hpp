// The connected clients of every protocol, for `covey clients`.

#pragma once

#include "covey/actors/node/clients/client_activity.hpp"
#include "covey/messages/admin.hpp"

#include <cstdint>
#include <list>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace covey {

struct client_identity {
  /// The program or protocol, as `core::printable_text`.
  std::string agent;
  uint64_t opened_us = 0;
  /// If empty, the address and the user of `process` are looked up.
  std::string address;
  caf::node_id process;
};

/// Thread-safe. Counting a request takes no lock. Each front end limits the
/// number of its clients. Create with std::make_shared.
class client_registry : public std::enable_shared_from_this<client_registry> {
public:
  /// Removes the client when destroyed, even if its front end has crashed.
  using registration = std::shared_ptr<void>;

  /// `activity` must outlive the registration.
  [[nodiscard]] registration add(client_identity identity,
                                 const client_activity& activity);
  /// The `limit` clients with the most requests, in descending order.
  std::vector<client_summary> busiest(size_t limit, uint64_t now_us) const;

private:
  struct entry {
    client_identity identity;
    const client_activity* activity;
  };

  mutable std::mutex mutex_;
  std::list<entry> entries_;
};

} // namespace covey
