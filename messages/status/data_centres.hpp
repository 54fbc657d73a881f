// Members by data centre, as the status of a node has them.

#pragma once

#include "covey/messages/client.pb.h"

#include <cstdint>
#include <string>
#include <vector>

namespace covey {

/// Hints that wait for members to take them.
struct backlog {
  uint64_t hints = 0;
  /// Of the hints: one that a home keeps names a record and does not hold it.
  uint64_t bytes = 0;
  /// The oldest waits no longer; 0 also of nodes of older versions, which do
  /// not tell.
  uint64_t waiting_s = 0;

  void add(const backlog& x);
};

struct data_centre {
  std::string name;
  /// Members that are up, and the others.
  std::vector<std::string> up;
  std::vector<std::string> away;
  /// What the node that was asked keeps for them.
  backlog lacks;

  size_t members() const {
    return up.size() + away.size();
  }
};

/// Connected to the node that was asked.
bool is_connected(const wire::MemberStatus& m);
/// Neither suspect nor down, as that node believes.
bool is_healthy(const wire::MemberStatus& m);

/// Sorted by name. Members without one are a data centre, too.
std::vector<data_centre>
data_centres_of(const wire::StatusReply& status,
                bool (*is_up)(const wire::MemberStatus&));

} // namespace covey
