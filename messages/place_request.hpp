// What a process asks the nodes of a cluster for to become a member, and what
// their answers mean. "Place" is its seat among the members here, and a
// position in a preference list everywhere else.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/messages/client.pb.h"

#include <optional>
#include <string>
#include <vector>

namespace covey {

struct place_seeker {
  /// As it would be, under an id of its own choice.
  core::member who;
  std::string cluster;
  /// The member that its configuration says it replaces; may be empty.
  std::string replaces;
  /// Who it was before it lost its data, if it knows; else its name and address
  /// tell.
  core::uuid earlier{};
  /// A member of its name is an earlier life of it, at whatever address.
  bool owns_name = false;
  /// As in the request.
  uint64_t disk_room = 0;
};

struct place_answer {
  /// The epoch that has the new member, if there is one.
  std::optional<core::epoch> epoch;
  uint64_t seed_hash = 0;
  /// Else one line that says why.
  std::string text;
  /// It was not for want of answers.
  bool refused = false;
  /// It will be refused again.
  bool final = false;
  /// The id had a place that was given up: the seeker has to choose another.
  bool spent = false;
};

void describe_node(const core::member& in, wire::MemberRequest::Node& out);

/// Whether the node of `status` knows of an earlier life of `me`, a member that
/// the configuration lists, and its cluster can give it a new place.
bool has_met(const wire::StatusReply& status, const std::string& cluster,
             const core::member& me);

/// The address at which that cluster has met a member of this name, if it is
/// another one: that member has moved, or is a stranger's.
std::string met_elsewhere(const wire::StatusReply& status,
                          const std::string& cluster, const core::member& me);

/// What the other members' replies mean for a listed member with an empty data
/// directory.
struct first_start {
  /// As `has_met`, for any reply.
  bool was_met = false;
  /// Not empty: why the node must not start, and what to do.
  std::string refusal;
};

first_start judge_first_start(const std::vector<wire::StatusReply>& replies,
                              const std::string& cluster,
                              const core::member& me);

/// What to ask the node of `status` for. A member that has the name and the
/// address of the seeker is an earlier life of it: the place is that one's. If
/// that one has no slots yet, its change is to be given up first. Nothing, and
/// `why_not`, if there is no use in asking.
std::optional<wire::MemberRequest>
place_request(const place_seeker& seeker, const wire::StatusReply& status,
              place_answer& why_not);

/// What `reply` to such a request means.
place_answer read_place(const place_seeker& seeker,
                        const wire::MemberRequest& request,
                        const wire::MemberReply& reply);

} // namespace covey
