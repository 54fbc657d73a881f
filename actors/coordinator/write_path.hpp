// Puts, edits and restores: committed on this node first, then replicated.

#pragma once

#include "covey/actors/coordinator/hint_sender.hpp"
#include "covey/actors/coordinator/path_context.hpp"
#include "covey/actors/coordinator/prior_reader.hpp"
#include "covey/actors/coordinator/update_path.hpp"

namespace covey {

/// Whether a node with a nearly full disk can execute this write.
bool may_use_reserve(const node_context& node, const client_op& write);

/// After its response, a write stays in the request table until every replica
/// has the record or a hint.
class write_path {
public:
  write_path(path_context& cx, update_path& updates)
    : cx_(cx), updates_(updates), hints_(cx), reader_(cx) {}

  /// Consumes `op`. This node must be a replica or a fallback of the key.
  next_step start(pending_request& r, client_op& op,
                  const core::requirement& need);
  next_step on_response(pending_request& r, const ticket& sent,
                        replica_answer& a);
  /// `from` has stored the record, as requested by an earlier plan.
  next_step on_earlier_ack(pending_request& r, core::member_index from);
  next_step on_tick(pending_request& r);
  /// For a `reading_put`: reads from one more replica.
  next_step hedge(pending_request& r) {
    return reader_.hedge(r);
  }
  next_step on_deadline(pending_request& r);
  /// Sends a committed record to the replicas of the newest view. Nothing if
  /// they cannot meet the consistency level.
  std::optional<next_step> replan(pending_request& r);

private:
  /// `records`: those that other replicas have of a mergeable key.
  next_step execute(pending_request& r, client_op& op,
                    const core::requirement& need,
                    std::vector<std::string>&& records);
  next_step after_read(pending_request& r, std::optional<next_step> step);
  next_step on_local_response(pending_request& r, uint8_t place,
                              replica_answer& a);
  next_step on_commit(pending_request& r, replica_answer& a);
  next_step on_local_refusal(pending_request& r, replica_answer& a);
  void on_remote_response(pending_request& r, const ticket& sent, bool durable);
  void replicate(pending_request& r);
  /// Stores the hints that have become necessary, then concludes.
  next_step proceed(pending_request& r);
  /// Responds to the client once the outcome is known.
  next_step conclude(pending_request& r);
  void respond(pending_request& r, bool has_succeeded);

  path_context& cx_;
  update_path& updates_;
  hint_sender hints_;
  prior_reader reader_;
};

} // namespace covey
