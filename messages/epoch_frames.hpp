// What epoch keepers say to each other, between its form in core and on the
// wire; and clients' changes of keyspaces and users.

#pragma once

#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/cluster/changes/paxos.hpp"
#include "covey/core/cluster/ring/epoch_history.hpp"
#include "covey/messages/client.pb.h"
#include "covey/messages/local.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace covey {

/// The newest decided epoch of a node, with its bytes or without.
struct epoch_word {
  core::epoch_id id;
  std::string epoch;
  /// What led to it; empty if the sender does not say, and without the bytes.
  core::epoch_history history{};
};

std::string serialize(const core::paxos_message& in);
std::string serialize(const epoch_word& in);

// Each gives nothing for bytes that no keeper sends. The epochs in them are not
// looked at.
std::optional<core::paxos_message> parse_paxos(std::string_view bytes);
std::optional<epoch_word> parse_epoch_word(std::string_view bytes);

/// What a peer tells of its epochs; without any if it tells nothing that is
/// known here.
core::epoch_history history_of(const std::string& bytes);

/// The change that a client asks for; nothing, and `error` one line, if the
/// request is wrong.
std::optional<core::epoch_change> change_of(const wire::KeyspaceRequest& in,
                                            std::string& error);

/// The same of a request that gives up the change of a replication.
std::optional<core::epoch_change> cancel_of(const wire::KeyspaceRequest& in,
                                            const core::epoch& now,
                                            std::string& error);

/// `Reply` is a KeyspaceReply or a MemberReply.
template <class Reply>
void to_wire(const epoch_outcome& in, Reply& out) {
  out.set_code(static_cast<uint32_t>(in.code));
  out.set_text(in.text);
  out.set_epoch_generation(in.id.generation);
  out.set_epoch_number(in.id.number);
  out.set_plan(in.plan);
}

/// A new keyspace whose policy is named has three replicas, or one on each
/// member. A new cache has one.
wire::KeyspaceRequest with_default_replication(wire::KeyspaceRequest in,
                                               const core::epoch& now);

} // namespace covey
