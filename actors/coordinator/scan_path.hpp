// Scans: one page of keys, merged from the pages of several replicas.

#pragma once

#include "covey/actors/coordinator/path_context.hpp"

#include <unordered_map>
#include <utility>
#include <vector>

namespace covey {

/// Rows that the pages leave in doubt are read again with ordinary gets. The
/// owner runs the gets from `take_gets` and passes back their responses.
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

  std::vector<client_op> take_gets() {
    return std::exchange(unsent_gets_, {});
  }
  /// Removes the scan from the request table if this completes it.
  void on_get_response(client_answer& a);

private:
  next_step act(pending_request& r, const core::scan_core::action& action);
  void reread_doubtful_rows(pending_request& r);
  void succeed(pending_request& r);

  path_context& cx_;
  request_table<pending_request>& requests_;
  std::vector<client_op> unsent_gets_;
  /// Scan and row, by the id of the get.
  std::unordered_map<uint64_t, std::pair<ticket, size_t>> gets_;
  uint64_t last_get_ = 0;
};

} // namespace covey
