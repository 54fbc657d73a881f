// Actor interfaces that other processes see: clients, watchers and peers.

#pragma once

#include "covey/messages/atoms.hpp"
#include "covey/messages/client.pb.h"
#include "covey/messages/inspect.hpp"
#include "covey/messages/peer.pb.h"
#include "covey/messages/watch.pb.h"

#include <caf/actor.hpp>
#include <caf/type_id.hpp>
#include <caf/typed_actor.hpp>

#include <string>

namespace covey {

/// A link to one peer: the only sender to that node, and its ear for it.
using peer_link_actor = caf::typed_actor<
  // Session, bytes of the receiver's bursts taken so far, frames.
  caf::reacts_to<burst_atom, uint64_t, uint64_t, std::string>,
  caf::reacts_to<wire::PeerHello>, caf::reacts_to<wire::PeerWelcome>>;

/// What clients talk to. Programs that are CAF actors may use it directly.
/// An error is a code in the reply, never a CAF error.
using gateway_actor = caf::typed_actor<
  caf::replies_to<wire::PutRequest>::with<wire::PutReply>,
  caf::replies_to<wire::GetRequest>::with<wire::GetReply>,
  caf::replies_to<wire::ScanRequest>::with<wire::ScanReply>,
  caf::replies_to<wire::StatusRequest>::with<wire::StatusReply>,
  caf::replies_to<wire::RingRequest>::with<wire::RingReply>,
  // Adds or alters a keyspace.
  caf::replies_to<wire::KeyspaceRequest>::with<wire::KeyspaceReply>,
  // Changes the members.
  caf::replies_to<wire::MemberRequest>::with<wire::MemberReply>,
  caf::replies_to<wire::RepairRequest>::with<wire::RepairReply>,
  caf::replies_to<wire::MoveRateRequest>::with<wire::MoveRateReply>,
  caf::replies_to<wire::UserRequest>::with<wire::UserReply>,
  // Opens a session: the gateway answers the sender with a ClientWelcome.
  caf::reacts_to<wire::ClientHello>,
  // Frames of put, get and scan requests; replies come to the sender likewise.
  caf::reacts_to<burst_atom, std::string>>;

/// The end of a session at the client.
using client_session_actor
  = caf::typed_actor<caf::reacts_to<wire::ClientWelcome>,
                     caf::reacts_to<burst_atom, std::string>>;

/// Whoever watches a node from outside.
using node_watcher_actor = caf::typed_actor<
  // The answer to each WatchRequest.
  caf::reacts_to<wire::NodeState>,
  // As it happens, once subscribed.
  caf::reacts_to<wire::ChildEvent>>;

/// The root of a node: published at its port, and what outside programs
/// monitor.
using supervisor_actor = caf::typed_actor<
  // Handed on to the link to that peer, with its sender.
  caf::reacts_to<wire::PeerHello>,
  // Handed on to the gateway, with its sender.
  caf::reacts_to<wire::ClientHello>,
  // The gateway of now: it changes when the gateway is restarted.
  caf::replies_to<gateway_atom>::with<gateway_actor>,
  caf::replies_to<children_atom>::with<wire::Children>,
  // Subscribes the sender, a node_watcher_actor.
  caf::reacts_to<wire::WatchRequest>>;

/// Also served by the supervisor: use `caf::actor_cast`. It is not part of the
/// published interface, so that new clients accept nodes without it.
using login_actor = caf::typed_actor<
  caf::replies_to<wire::LoginRequest>::with<wire::LoginReply>>;

/// Connects to the node at an address and gives its supervisor. One per link.
using connector_actor = caf::typed_actor<
  caf::replies_to<dial_atom, std::string, uint16_t>::with<supervisor_actor>>;

} // namespace covey

CAF_BEGIN_TYPE_ID_BLOCK(covey, caf::first_custom_type_id)

  CAF_ADD_TYPE_ID(covey, (covey::wire::ClientHello))
  CAF_ADD_TYPE_ID(covey, (covey::wire::ClientWelcome))
  CAF_ADD_TYPE_ID(covey, (covey::wire::PutRequest))
  CAF_ADD_TYPE_ID(covey, (covey::wire::PutReply))
  CAF_ADD_TYPE_ID(covey, (covey::wire::GetRequest))
  CAF_ADD_TYPE_ID(covey, (covey::wire::GetReply))
  CAF_ADD_TYPE_ID(covey, (covey::wire::ScanRequest))
  CAF_ADD_TYPE_ID(covey, (covey::wire::ScanReply))
  CAF_ADD_TYPE_ID(covey, (covey::wire::StatusRequest))
  CAF_ADD_TYPE_ID(covey, (covey::wire::StatusReply))
  CAF_ADD_TYPE_ID(covey, (covey::wire::RingRequest))
  CAF_ADD_TYPE_ID(covey, (covey::wire::RingReply))
  CAF_ADD_TYPE_ID(covey, (covey::wire::KeyspaceRequest))
  CAF_ADD_TYPE_ID(covey, (covey::wire::KeyspaceReply))
  CAF_ADD_TYPE_ID(covey, (covey::wire::MemberRequest))
  CAF_ADD_TYPE_ID(covey, (covey::wire::MemberReply))
  CAF_ADD_TYPE_ID(covey, (covey::wire::PeerHello))
  CAF_ADD_TYPE_ID(covey, (covey::wire::PeerWelcome))
  CAF_ADD_TYPE_ID(covey, (covey::wire::Children))
  CAF_ADD_TYPE_ID(covey, (covey::wire::WatchRequest))
  CAF_ADD_TYPE_ID(covey, (covey::wire::NodeState))
  CAF_ADD_TYPE_ID(covey, (covey::wire::ChildEvent))
  CAF_ADD_TYPE_ID(covey, (covey::wire::RepairRequest))
  CAF_ADD_TYPE_ID(covey, (covey::wire::RepairReply))
  CAF_ADD_TYPE_ID(covey, (covey::wire::MoveRateRequest))
  CAF_ADD_TYPE_ID(covey, (covey::wire::MoveRateReply))
  CAF_ADD_TYPE_ID(covey, (covey::gateway_actor))
  CAF_ADD_TYPE_ID(covey, (covey::supervisor_actor))
  CAF_ADD_TYPE_ID(covey, (covey::wire::LoginRequest))
  CAF_ADD_TYPE_ID(covey, (covey::wire::LoginReply))
  CAF_ADD_TYPE_ID(covey, (covey::wire::UserRequest))
  CAF_ADD_TYPE_ID(covey, (covey::wire::UserReply))

CAF_END_TYPE_ID_BLOCK(covey)
