// Actor interfaces within a node, never on the wire: with wire_handles.hpp the
// message map.

#pragma once

#include "covey/messages/admin.hpp"
#include "covey/messages/backup_update.hpp"
#include "covey/messages/local.hpp"
#include "covey/messages/login.hpp"
#include "covey/messages/survey.hpp"
#include "covey/messages/trees.hpp"
#include "covey/messages/wire_handles.hpp"

#include <caf/typed_actor.hpp>

#include <map>
#include <string>
#include <utility>
#include <vector>

namespace covey {

/// All actors of one kind in a node, by worker. They receive this message when
/// the last of them has been spawned, and are only ever restarted together.
struct worker_actors {
  std::vector<caf::strong_actor_ptr> by_worker;
};

/// Whoever asks replicas: a coordinator, or a link on behalf of its peer.
using replica_asker_actor = caf::typed_actor<caf::reacts_to<replica_answers>>;

/// Operations for one replica, and who gets the answers.
struct replica_ops {
  replica_asker_actor from;
  std::vector<replica_op> ops;
  /// From this node's own repair, which may read a former slot or a disk in
  /// doubt. No peer can set this.
  bool skips_gate = false;
};

/// A storage shard of this node, or a peer link that stands for the peer's.
using replica_actor = caf::typed_actor<
  // Checks the operations and has them done.
  caf::reacts_to<replica_ops>,
  // To every actor that holds a view, in the order in which they were started:
  // what comes from an earlier one under the new view finds it here.
  caf::reacts_to<view_atom, view_ptr>>;

/// Whoever asks for a flush.
using flush_listener_actor
  = caf::typed_actor<caf::reacts_to<flushed_atom, uint64_t>>;

/// Collects flushes: one fsync for all shards.
using flusher_actor = caf::typed_actor<
  // Shard, and the sequence of its last commit: `flushed` goes to the sender
  // once everything up to it is on disk. The partition hosts use the
  // numbers after the last shard, by worker.
  caf::reacts_to<flush_atom, uint32_t, uint64_t>, caf::reacts_to<go_atom>,
  // The engine's statistics.
  caf::replies_to<stats_atom>::with<statistic_list>>;

/// Part of storage shard 0: keeps rows of the system table for other actors.
using row_keeper_actor = caf::typed_actor<
  // An error if the disk cannot be read.
  caf::replies_to<kept_rows_query>::with<kept_rows>,
  // All or nothing; true once they are on disk.
  caf::replies_to<kept_rows>::with<bool>>;

/// The only actor that touches a shard's records.
using storage_shard_actor = row_keeper_actor::extend<
  caf::reacts_to<replica_ops>, caf::reacts_to<view_atom, view_ptr>,
  // Everything up to this sequence is on disk.
  caf::reacts_to<flushed_atom, uint64_t>,
  // This node may have forgotten what it wrote: start a new incarnation.
  caf::reacts_to<renew_atom>,
  // What a peer has seen of us: renews if it is more than we know.
  caf::reacts_to<known_atom, known_counters>,
  // The highest counters seen under these incarnations.
  caf::replies_to<known_atom, incarnation_list>::with<known_counters>,
  caf::reacts_to<go_atom>, caf::reacts_to<tick_atom>,
  // Hints of this shard: reads some, and forgets what was handed over.
  caf::replies_to<hint_query>::with<hint_page>, caf::reacts_to<hint_removal>,
  // Marks of slots that need repair, likewise.
  caf::replies_to<repair_mark_query>::with<repair_mark_list>,
  caf::reacts_to<repair_mark_removal>,
  // Slots that others have now: true once nothing is left of it, false if there
  // is more to delete, or if this node is a home of the slot.
  caf::replies_to<held_slots_query>::with<held_slots>,
  caf::replies_to<slot_removal>::with<bool>,
  // The key up to which the patch was applied; empty if it was not.
  caf::replies_to<record_patch>::with<std::string>,
  // Below these the slots' records may be purged.
  caf::reacts_to<watermark_list>,
  // As tree_source_actor.
  caf::replies_to<roots_query>::with<roots_page>,
  caf::replies_to<leaves_query>::with<leaves_page>,
  caf::replies_to<versions_query>::with<versions_page>,
  // Saves filter and trees and sets the clean-stop mark; nothing is written
  // after.
  caf::replies_to<drain_atom>::with<bool>>;

/// Part of a storage shard: what anti-entropy asks it.
using tree_source_actor
  = caf::typed_actor<caf::replies_to<roots_query>::with<roots_page>,
                     caf::replies_to<leaves_query>::with<leaves_page>,
                     caf::replies_to<versions_query>::with<versions_page>>;

/// Whoever hands requests to a coordinator: the gateway, or a link.
using client_asker_actor = caf::typed_actor<caf::reacts_to<client_answers>>;

struct client_ops {
  client_asker_actor from;
  std::vector<client_op> ops;
};

/// Requests in flight.
using coordinator_actor = caf::typed_actor<
  caf::reacts_to<client_ops>, caf::reacts_to<replica_answers>,
  // Answers to the gets that it sends itself for scans.
  caf::reacts_to<client_answers>,
  // Writes that another node has sent for homes near this one, which `relay_to`
  // names. Their answers go to whoever sends this.
  caf::reacts_to<replica_ops>,
  // A member can be reached through this link.
  caf::reacts_to<peer_up_atom, uint16_t, replica_actor>,
  caf::reacts_to<peer_down_atom, uint16_t>,
  // Whom to route around.
  caf::reacts_to<liveness_atom, liveness_ptr>,
  caf::reacts_to<view_atom, view_ptr>, caf::reacts_to<go_atom>,
  caf::reacts_to<hurry_atom>, caf::reacts_to<tick_atom>>;

/// The coordinator, the partition host or the cache host, as the gateway sees
/// them.
using request_executor_actor = caf::typed_actor<caf::reacts_to<client_ops>>;

/// A link as the partition host sees it. Frames beyond its credit are dropped.
using partition_link_actor = caf::typed_actor<caf::reacts_to<partition_frame>>;

/// Serves linearizable keyspaces: routes requests, and runs Raft replicas.
using partition_host_actor = caf::typed_actor<
  caf::reacts_to<client_ops>, caf::reacts_to<partition_frame>,
  // From the hosts that the first one has asked on behalf of a split.
  caf::reacts_to<client_answers>, caf::reacts_to<flushed_atom, uint64_t>,
  caf::reacts_to<worker_actors>,
  // Comes again with another handle when a lane opens within the session.
  caf::reacts_to<peer_up_atom, uint16_t, partition_link_actor>,
  caf::reacts_to<peer_down_atom, uint16_t>, caf::reacts_to<view_atom, view_ptr>,
  caf::reacts_to<go_atom>, caf::reacts_to<hurry_atom>,
  caf::reacts_to<tick_atom>,
  // Responds once other replicas have taken over all leadership.
  caf::replies_to<drain_atom>::with<bool>>;

/// Serves cache keyspaces, for the gateway of its worker and for peers.
using cache_host_actor = caf::typed_actor<
  caf::reacts_to<client_ops>, caf::reacts_to<replica_ops>,
  caf::reacts_to<replica_answers>,
  // Comes again with another handle when a lane opens within the session.
  caf::reacts_to<peer_up_atom, uint16_t, replica_actor>,
  caf::reacts_to<peer_down_atom, uint16_t>, caf::reacts_to<tick_atom>,
  // Responds once other members have taken over the node's slots, or cannot.
  caf::replies_to<drain_atom>::with<bool>>;

/// A link as the gossiper sees it: what it takes goes out at once, without
/// credit and before everything else that waits.
using gossip_link_actor = caf::typed_actor<caf::reacts_to<gossip_frame>>;

/// Membership and failure detection.
using gossiper_actor = caf::typed_actor<
  // From the peer's gossiper.
  caf::reacts_to<gossip_frame>,
  // A session with this run of a member has begun.
  caf::reacts_to<peer_up_atom, uint16_t, gossip_link_actor, uint64_t>,
  caf::reacts_to<peer_down_atom, uint16_t>,
  // Whether the member's machine refuses connections to its port.
  caf::reacts_to<refused_atom, uint16_t, bool>,
  caf::reacts_to<view_atom, view_ptr>, caf::reacts_to<tick_atom>>;

/// The Redis gateway as a link sees it. It limits its own frames in flight.
using bus_actor = caf::typed_actor<
  // From the peer's Redis gateway.
  caf::reacts_to<gossip_frame>,
  // Only for a peer that reads bus frames.
  caf::reacts_to<peer_up_atom, uint16_t, gossip_link_actor>,
  caf::reacts_to<peer_down_atom, uint16_t>>;

/// Tells whether nothing listens at an address: true if its machine refuses
/// connections there. One per node.
using knocker_actor = caf::typed_actor<
  caf::replies_to<knock_atom, std::string, uint16_t>::with<bool>>;

/// Whoever is given decided epochs.
using epoch_sink_actor
  = caf::typed_actor<caf::reacts_to<epoch_atom, epoch_ptr>>;

/// Decides epochs with its like on the other nodes, and keeps the newest.
using epoch_keeper_actor = caf::typed_actor<
  // From the peer's keeper.
  caf::reacts_to<gossip_frame>,
  // A session with this run of a member has begun.
  caf::reacts_to<peer_up_atom, uint16_t, gossip_link_actor, uint64_t>,
  caf::reacts_to<peer_down_atom, uint16_t>,
  // Who is given the newest epoch, now and whenever one is decided.
  caf::reacts_to<caf::subscribe_atom, epoch_sink_actor>,
  // Answered once the change is decided, or is known not to be in time.
  caf::replies_to<epoch_proposal>::with<epoch_outcome>,
  caf::reacts_to<tick_atom>>;

/// What the operator's program is told: environment variables.
using scaling_call = std::map<std::string, std::string>;

/// Runs that program: empty if it ended well, else what happened.
using scaling_program_actor
  = caf::typed_actor<caf::replies_to<scaling_call>::with<std::string>,
                     caf::reacts_to<tick_atom>>;

/// Has nodes added and retired.
using autoscaler_actor = caf::typed_actor<caf::reacts_to<view_atom, view_ptr>,
                                          caf::reacts_to<tick_atom>>;

/// Hands over what this node keeps for others.
using hint_store_actor
  = caf::typed_actor<caf::reacts_to<replica_answers>,
                     caf::reacts_to<peer_up_atom, uint16_t, replica_actor>,
                     caf::reacts_to<peer_down_atom, uint16_t>,
                     caf::reacts_to<liveness_atom, liveness_ptr>,
                     caf::reacts_to<view_atom, view_ptr>,
                     caf::reacts_to<tick_atom>>;

/// A link as anti-entropy sees it.
using exchange_link_actor = replica_actor::extend<
  // Goes out behind everything else that waits.
  caf::reacts_to<exchange_frame>>;

/// Has slots moved here that this node becomes a home of, gives away those that
/// it is no home of any more, and sees to it that changes of members end.
using slot_mover_actor
  = caf::typed_actor<caf::reacts_to<replica_answers>,
                     caf::reacts_to<peer_up_atom, uint16_t, replica_actor>,
                     caf::reacts_to<peer_down_atom, uint16_t>,
                     caf::reacts_to<liveness_atom, liveness_ptr>,
                     caf::reacts_to<view_atom, view_ptr>,
                     caf::reacts_to<slots_compared>, caf::reacts_to<tick_atom>>;

/// Whoever has slots compared.
using comparison_asker_actor = caf::typed_actor<caf::reacts_to<slots_compared>>;

/// Compares this node's replicas with those of its peers, and repairs them.
using anti_entropy_actor = caf::typed_actor<
  // From the peer's anti-entropy.
  caf::reacts_to<exchange_frame>, caf::reacts_to<replica_answers>,
  caf::reacts_to<peer_up_atom, uint16_t, exchange_link_actor>,
  caf::reacts_to<peer_down_atom, uint16_t>,
  caf::reacts_to<liveness_atom, liveness_ptr>,
  caf::reacts_to<view_atom, view_ptr>, caf::reacts_to<tick_atom>,
  // Answered slot by slot; forgotten with the next epoch.
  caf::reacts_to<comparison_asker_actor, repair_request>,
  caf::replies_to<wire::RepairRequest>::with<wire::RepairReply>>;

/// Whatever holds a view of the epoch.
using view_holder_actor = caf::typed_actor<caf::reacts_to<view_atom, view_ptr>>;

/// Whatever the ticker wakes.
using ticked_actor = caf::typed_actor<caf::reacts_to<tick_atom>>;

using ticker_actor = caf::typed_actor<caf::reacts_to<tick_atom>>;

/// One connection to a peer, for the requests of one worker.
using peer_lane_actor = peer_link_actor::extend<
  caf::reacts_to<replica_ops>, caf::reacts_to<replica_answers>,
  caf::reacts_to<client_answers>, caf::reacts_to<partition_frame>,
  caf::reacts_to<view_atom, view_ptr>, caf::reacts_to<go_atom>,
  caf::reacts_to<tick_atom>>;

/// Told by a lane that its handshake is complete.
using lane_owner_actor = caf::typed_actor<caf::reacts_to<lane_up_atom>>;

/// A peer link as its own node sees it.
using local_peer_link_actor
  = peer_lane_actor::extend<caf::reacts_to<gossip_frame>,
                            caf::reacts_to<exchange_frame>,
                            caf::reacts_to<lane_up_atom>>;

/// The gateway as the admin actor sees it.
using traffic_source_actor
  = caf::typed_actor<caf::replies_to<traffic_query>::with<traffic_report>>;

/// Receives the gossiper's view of which members are up.
using liveness_listener_actor
  = caf::typed_actor<caf::reacts_to<liveness_atom, liveness_ptr>>;

/// Checks passwords, with a limit on failed attempts.
using authenticator_actor = login_actor::extend<
  caf::replies_to<login_attempt>::with<core::login_result>,
  caf::reacts_to<tick_atom>>;

/// The Redis gateway of the first worker, as the surveyor sees it.
using slow_log_actor = caf::typed_actor<
  // At most so many of the node's slow commands.
  caf::replies_to<slow_log_atom, uint32_t>::with<slow_command_list>>;

/// Collects the members' reports for the console, and keeps the last backup.
using surveyor_actor = caf::typed_actor<
  // Null if this node's own status is unavailable.
  caf::replies_to<survey_atom>::with<survey_ptr>,
  // True once the record is on this node's disk.
  caf::replies_to<backup_update>::with<bool>,
  // From the peer's surveyor.
  caf::reacts_to<gossip_frame>,
  // The link is null if the peer's release has no surveyor.
  caf::reacts_to<peer_up_atom, uint16_t, gossip_link_actor>,
  caf::reacts_to<peer_down_atom, uint16_t>, caf::reacts_to<tick_atom>>;

/// Serves the administrative requests that the gateway delegates.
using admin_actor = caf::typed_actor<
  // The handle is that of the delegating gateway.
  caf::replies_to<wire::StatusRequest,
                  traffic_source_actor>::with<wire::StatusReply>,
  caf::replies_to<wire::RingRequest>::with<wire::RingReply>,
  caf::replies_to<wire::KeyspaceRequest,
                  change_terms>::with<wire::KeyspaceReply>,
  caf::replies_to<wire::MemberRequest, change_terms>::with<wire::MemberReply>,
  caf::replies_to<wire::UserRequest, change_terms>::with<wire::UserReply>,
  caf::replies_to<wire::RepairRequest>::with<wire::RepairReply>,
  caf::replies_to<wire::MoveRateRequest>::with<wire::MoveRateReply>,
  caf::reacts_to<liveness_atom, liveness_ptr>,
  // Sent by the anti-entropy actor whenever it starts.
  caf::reacts_to<repair_atom, anti_entropy_actor>,
  // Likewise by the surveyor.
  caf::reacts_to<survey_atom, surveyor_actor>,
  caf::reacts_to<view_atom, view_ptr>, caf::reacts_to<tick_atom>>;

/// The gateway as its own node sees it.
using local_gateway_actor
  = gateway_actor::extend<caf::reacts_to<client_answers>,
                          // Of whoever speaks other protocols here.
                          caf::reacts_to<client_ops>,
                          caf::replies_to<traffic_query>::with<traffic_report>,
                          caf::reacts_to<view_atom, view_ptr>,
                          caf::reacts_to<go_atom>, caf::reacts_to<tick_atom>,
                          caf::replies_to<drain_atom>::with<bool>>;

/// The supervisor as its own node sees it.
using local_supervisor_actor = supervisor_actor::extend<
  // Handed on to the authenticator, with its sender.
  caf::replies_to<wire::LoginRequest>::with<wire::LoginReply>,
  // A decided epoch: builds its view and has the whole node go on with it.
  caf::reacts_to<epoch_atom, epoch_ptr>,
  // Takes nothing new, finishes what is in flight, stops the children in
  // reverse order and has the shards set their clean-stop marks.
  caf::replies_to<drain_atom>::with<bool>>;

} // namespace covey

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::worker_actors)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::replica_ops)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::replica_answers)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::client_ops)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::client_answers)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::change_terms)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::login_attempt)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::core::login_result)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::survey_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::surveyor_actor)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::backup_update)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::slow_command_list)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::traffic_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::traffic_report)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::traffic_source_actor)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::known_counters)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::incarnation_list)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::statistic_list)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::liveness_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::epoch_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::view_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::gossip_frame)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::partition_frame)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::epoch_sink_actor)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::epoch_proposal)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::epoch_outcome)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::kept_rows)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::kept_rows_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::hint_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::hint_page)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::hint_removal)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::repair_mark_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::repair_mark_list)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::repair_mark_removal)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::watermark_list)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::exchange_frame)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::repair_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::slots_compared)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::comparison_asker_actor)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::held_slots_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::held_slots)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::slot_removal)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::record_patch)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::roots_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::roots_page)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::leaves_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::leaves_page)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::versions_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::versions_page)
