// Gets: quorum reads, shared between equal requests and hedged when slow.

#pragma once

#include "covey/actors/coordinator/path_context.hpp"
#include "covey/actors/coordinator/read_repairer.hpp"
#include "covey/actors/coordinator/unsent_gets.hpp"
#include "covey/actors/coordinator/update_path.hpp"
#include "covey/core/flow/share_limit.hpp"

#include <map>
#include <optional>
#include <vector>

namespace covey {

/// Gets that complete together with another get are removed from `requests`.
class read_path {
public:
  read_path(path_context& cx, request_table<pending_request>& requests,
            update_path& updates)
    : cx_(cx), requests_(requests), updates_(updates), repairs_(cx, requests) {}

  next_step start(pending_request& r, const core::requirement& need);
  /// Sends new reads for `r` and the gets that have joined it.
  next_step read(pending_request& r, const core::requirement& need);
  next_step on_response(pending_request& r, const ticket& sent,
                        replica_answer& a);
  /// Reads from one more replica.
  next_step hedge(pending_request& r);
  /// Fails `r`. Returns the gets that had joined it, which must be restarted.
  std::vector<ticket> on_deadline(pending_request& r);
  next_step replan(pending_request& r);

  /// The queued reads have been sent, so later gets must not join them.
  void on_flush() {
    unsent_.sent();
  }
  /// When the next get exceeds the p99 latency of its replicas.
  std::optional<uint64_t> next_hedge_us() const;
  /// Hedges the gets that have exceeded it.
  void hedge_due();

private:
  bool join(pending_request& r);
  void schedule_hedge(const pending_request& r);
  next_step act(pending_request& r, const core::get_core::action& action);
  next_step on_repaired(pending_request& r, const ticket& sent,
                        const replica_answer& a);
  void record_latency(const pending_request& r, core::home_set replicas);
  /// Waits for the replicas or fails `r`, if too few are reachable.
  std::optional<next_step> refuse_unreachable(pending_request& r,
                                              const core::requirement& need);
  void succeed(pending_request& r);
  /// Responds to `r` and to the gets that have joined it.
  void respond_all(pending_request& r, client_answer&& response);

  path_context& cx_;
  request_table<pending_request>& requests_;
  update_path& updates_;
  read_repairer repairs_;
  unsent_gets unsent_;
  std::vector<core::get_core::memory> spare_;
  /// One get in ten may be hedged early.
  core::share_limit hedge_budget_{10, 100};
  /// By due time, which the gets of one batch mostly share.
  std::map<uint64_t, std::vector<ticket>> hedges_;
};

} // namespace covey
