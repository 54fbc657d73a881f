// Scans: one page of keys, merged from the pages of several replicas.

#pragma once

#include "covey/actors/coordinator/path_context.hpp"

#include <unordered_map>
#include <utility>
#include <vector>

namespace covey {

/// Rows that the pages leave in doubt are read again with ordinary gets. A page
/// with room continues with ordinary scans of the next ranges of the ring, many
/// at once. The owner runs the reads from `take_reads` and passes back their
/// responses.
class scan_path {
public:
  /// Limit on the gets for one page.
  static constexpr size_t max_gets = 256;

  scan_path(path_context& cx, request_table<pending_request>& requests)
    : cx_(cx), requests_(requests) {}

  next_step start(pending_request& r, const client_scan& range,
                  const core::requirement& need);
  next_step on_response(pending_request& r, const ticket& sent,
                        replica_answer& a);
  /// Reads from one more replica.
  next_step hedge(pending_request& r);
  next_step fail(const pending_request& r, errc code);
  next_step replan(pending_request& r);

  std::vector<client_op> take_reads() {
    return std::exchange(unsent_reads_, {});
  }
  /// Removes the scan from the request table if this completes it.
  void on_read_response(client_answer& a);

private:
  next_step act(pending_request& r, const core::scan_core::action& action);
  /// Adds a read with the options of `r`, whose response is for `index`.
  client_op& add_read(pending_request& r, size_t index);
  void reread_doubtful_rows(pending_request& r);
  /// These three return true once they have responded.
  bool end_first_range(pending_request& r);
  bool add_further_ranges(pending_request& r);
  bool continue_or_respond(pending_request& r, bool may_continue);

  path_context& cx_;
  request_table<pending_request>& requests_;
  std::vector<client_op> unsent_reads_;
  /// The scan, and the index of its row or range, by the ID of the read.
  std::unordered_map<uint64_t, std::pair<ticket, size_t>> reads_;
  uint64_t last_read_ = 0;
};

} // namespace covey
