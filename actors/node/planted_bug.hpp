// Defects that the simulation must find.

#pragma once

#include "covey/core/base/planted.hpp"

#include <cstdint>

namespace covey {

/// Never set outside of tests.
enum class planted_bug : uint8_t {
  none,
  /// Acknowledge a write that is committed and not flushed.
  ack_before_flush,
  /// Send a record to the other homes before its commit succeeded.
  send_before_commit,
  /// After an unclean stop go on under the old incarnation, with a counter far
  /// beyond any that was given. Later records then claim dots that were lost
  /// here, and merges drop the values that others hold under those.
  lease_counters,
  /// After an unclean stop go on under the old incarnation where its stored
  /// counter stands, whatever others have seen of it.
  reuse_incarnation,
  /// Give a dot to each arrival of a put: one that is forwarded or repeated
  /// becomes a sibling of itself.
  forget_requests,
  /// Do not look at the deadline before the dot is given: a node that was
  /// frozen executes what its client has long given up.
  ignore_deadline,
  /// Take a read that the disk failed for "not found": a put then replaces
  /// siblings that its client has never seen.
  error_is_absence,
  /// Reads at levels that overlap themselves do not wait for the flush.
  read_unflushed,
  /// A get takes the answer of one whose reads have left already.
  join_sent_read,
  /// Of several siblings the oldest is answered alone.
  older_sibling,
  drop_hint,
  /// Of two versions the exchange gives the older one to whoever has the newer.
  repair_backwards,
  /// Purge what is a second old, whatever others have seen of it: a home that
  /// missed a delete brings the value back.
  purge_by_time,
  /// Prove watermarks without a look at hints: one that is older than a purge
  /// brings back what was deleted.
  purge_despite_hints,
  /// Purge although a fallback node of the slot is down with a hint.
  purge_despite_fallback,
  /// Purge although a member that was a fallback node in an earlier epoch is
  /// down with a hint.
  purge_despite_former,
  /// While slots move, gets meet their level among the homes of after alone,
  /// who may not have been given everything yet.
  read_ahead,
  /// While slots move, puts meet theirs among the homes of before alone: a
  /// quorum of those of after may lack them.
  write_one_set,
  /// Copy a slot from any home but the one that is displaced: it may lack a
  /// write whose quorum had the displaced one, and then one of after lacks it.
  copy_from_any,
  /// An acceptor that forgets its votes when it starts: one epoch can be
  /// decided twice.
  forget_votes,
  /// Who takes the place of a member that is gone copies from one of the
  /// others, which need not have every write that a quorum has.
  copy_from_one,
  /// A node whose disk is lost goes on as the member that it was, and nobody
  /// notices: its votes and its part of the quorums are gone.
  keep_identity,
  /// A node does not notice that its disk is an old copy of one that went on.
  trust_old_copy,
  /// Nodes do not know what their cluster began with, and take those of another
  /// one of its name for their own.
  forget_origin,
  /// Go by the clock of this machine, whatever those of the others say.
  believe_clock,
  /// New members are given the places of removed ones at once: who has not
  /// heard yet that those were removed cannot go on.
  reuse_at_once,
  /// LOCAL levels are met by the homes of another data centre.
  local_elsewhere,
  /// Homes that a neighbour is to hand a put on to count as if they had it.
  trust_carrier,
  /// Each home of another data centre is sent a copy of its own.
  two_copies_cross,
  /// A relay that has stored a put is assumed to have relayed it too.
  lose_relay,
  /// Replicas accept the proposal of an executor that another has overtaken.
  accept_stale,
  /// An executor runs commands again whose proposal another one has adopted.
  rerun_adopted,
  /// A command that a client retries on another node runs there again.
  rerun_retried,
  /// An unknown outcome is reported as "not applied".
  refuse_unknown,
  /// A command that changes nothing trusts a value that only a minority has.
  trust_unsettled,
  /// Reads return a value that a round in progress may replace unseen.
  ignore_contested_read,
  /// Plain writes are acknowledged although such a round may undo them.
  ignore_contested_write,
  /// A remove in a mergeable keyspace adds the client's context to the record,
  /// which drops other elements that the replica has not received yet.
  join_context,
  /// Entries carry a request id, so a merge keeps one entry per command.
  collapse_entries,
  /// Adding a member that is present writes nothing, so a concurrent remove
  /// wins.
  skip_readd,
  /// A mergeable write whose outcome is unknown is executed again.
  retry_increment,
  /// A copy of a cleanly stopped node keeps its incarnation although its disk
  /// is in doubt, and reuses dots.
  keep_incarnation_in_doubt,
  /// A disk in doubt counts in the read before a mergeable write, and the write
  /// builds on its record.
  build_on_doubt,
  /// A re-created mergeable key gets the expiry of its deleted predecessor from
  /// a replica that has not purged that yet.
  inherit_expiry,
  /// A linearizable keyspace is emptied or removed without closing its
  /// partitions, so an isolated majority of a partition goes on serving.
  empty_without_closing,
  /// An operation whose reply is too large fails, but keeps its writes.
  keep_effects_at_limit,
  /// Two starts with the same boot generation get each other's stored replies.
  share_boot_generation,
  /// New TTLs start at the date of a slow clock that no majority confirms.
  trust_slow_clock,
  /// A restore refuses a record that grew beyond the write limit by merging.
  limit_restores,
  /// A Raft leader takes the term that a follower has reported with earlier
  /// reads as proof for later ones.
  reuse_stale_term,
  /// A Raft leader ignores which nodes are sick.
  ignore_fitness,
  /// A leader with a damaged range takes the initial range of its partition for
  /// the present one, and aborts the prepared parts that lie outside that
  /// range.
  abort_parts_after_damage,
};

} // namespace covey
