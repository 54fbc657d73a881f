// Changes of the members, between clients and the epoch keeper.

#pragma once

#include "covey/core/cluster/changes/change_moves.hpp"
#include "covey/core/cluster/changes/data_loss.hpp"
#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/messages/client.pb.h"

#include <optional>
#include <string>
#include <string_view>

namespace covey {

/// The member of `now`, not a removed one, that `text` names: by its name, its
/// id, or the first 8 or more digits of it that no other id begins with.
std::optional<core::member_index> member_called(const core::epoch& now,
                                                std::string_view text);

/// The members that `in` names; nothing, and `error` one line, if one of them
/// is nobody in `now`.
std::optional<std::vector<core::uuid>>
members_named(const wire::MemberRequest& in, const core::epoch& now,
              std::string& error);

/// The change that a client asks for; nothing, and `error` one line, if the
/// request is wrong, or names nobody in `now`. Not of ACCEPT_LOSS, which
/// `core::accepted_loss` makes.
std::optional<core::epoch_change> change_of(const wire::MemberRequest& in,
                                            const core::epoch& now,
                                            std::string& error);

/// Nothing if `in` cannot be a member.
std::optional<core::member> described_node(const wire::MemberRequest::Node& in);

/// Whether the request is to add a node, with or without replacing one.
bool brings_a_node(const wire::MemberRequest& in);

/// The member of `x` that a change is asked for; none: a zero id.
core::uuid concerned(const wire::MemberRequest& in, const core::epoch& x);

/// Whether the request is to add a member that `now` has: it came before, and
/// its answer was lost.
bool is_repeated_join(const wire::MemberRequest& in, const core::epoch& now);

/// Adds `moves`, with the names that `x` has, to the reply.
google::protobuf::RepeatedPtrField<wire::MemberReply::Move>
to_wire(const core::move_sizes& moves, const core::epoch& x);

/// What `x` does without, and who goes on if a generation begins with it.
void add_losses(const core::epoch& x, wire::MemberReply& out);

/// The members' unfinished changes.
void to_wire(const core::epoch& x, wire::StatusReply& out);

} // namespace covey
