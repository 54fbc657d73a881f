// Reads a mergeable key from other replicas before this node writes it.

#pragma once

#include "covey/actors/coordinator/path_context.hpp"

#include <optional>

namespace covey {

/// The kind of write that `op` is in a mergeable keyspace.
core::merge_form form_of(const client_op& op);

/// A write must see what earlier writes at its consistency level have done:
/// otherwise a remove could miss an add, or an increment could undo a delete.
///
/// The functions return nothing once the request's `reading_put` has enough
/// records. Until then, nothing has been written.
class prior_reader {
public:
  explicit prior_reader(path_context& cx) : cx_(cx) {}

  /// Consumes `op`. This node must be a replica of the key.
  std::optional<next_step> start(pending_request& r, client_op& op,
                                 const core::requirement& need);
  std::optional<next_step> on_response(pending_request& r, const ticket& sent,
                                       replica_answer& a);
  /// Reads from one more replica.
  next_step hedge(pending_request& r);
  next_step fail(const pending_request& r, errc code);

private:
  std::optional<next_step> proceed(pending_request& r);
  /// Later reads avoid a slow replica.
  void record_latency(const pending_request& r, uint8_t replica);
  void read_from(const pending_request& r, core::home_set replicas);

  path_context& cx_;
};

} // namespace covey
