#include "covey/core/cluster/gossip/self_diagnosis.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

namespace {

/// A longer time between updates is a pause of the whole process, which makes
/// every unfinished job look old.
constexpr uint64_t max_evidence_step_ms = 250;

work_delays highest_delays(const work_delays& x, const work_delays& y) {
  return {std::max(x.disk_ms, y.disk_ms), std::max(x.network_ms, y.network_ms),
          std::max(x.cpu_ms, y.cpu_ms)};
}

} // namespace

sickness
self_diagnosis::suspected(const own_symptoms& own,
                          const std::vector<work_delays>& peers) const {
  // More than half of the peers must be much faster, so that only a minority of
  // the members can be sick by comparison.
  auto counts = [&](uint32_t work_delays::*resource) {
    auto own_ms = own.delays.*resource;
    auto is_much_faster = [&](const work_delays& x) {
      return x.*resource <= own_ms / slowness_ratio;
    };
    return own_ms >= min_delay_ms_
           && static_cast<size_t>(
                std::count_if(peers.begin(), peers.end(), is_much_faster))
                > peers.size() / 2;
  };
  if (own.has_hung_job)
    return sickness::disk;
  // A node that lacks CPU time also seems to have a slow disk and network.
  if (counts(&work_delays::cpu_ms))
    return sickness::cpu;
  if (counts(&work_delays::disk_ms))
    return sickness::disk;
  return counts(&work_delays::network_ms) ? sickness::network : sickness::none;
}

void self_diagnosis::update_probation(const own_symptoms& own,
                                      uint64_t now_ms) {
  auto& verdict = condition_.verdict;
  auto has_failed = verdict.sick != sickness::none || own.has_lost_leadership;
  if (has_failed && !verdict.is_on_probation)
    probation_ms_
      = probation_ms_ == 0 || now_ms >= probation_ends_ms_ + forgiveness_ms
          ? first_probation_ms
          : std::min(2 * probation_ms_, max_probation_ms);
  // A flapping node leads nothing that it could lose, but is still isolated now
  // and then.
  if (has_failed || (verdict.is_on_probation && own.was_isolated))
    probation_ends_ms_ = now_ms + probation_ms_;
  verdict.is_on_probation = now_ms < probation_ends_ms_;
}

void self_diagnosis::update_peaks(const work_delays& now, uint64_t now_ms) {
  if (now_ms >= second_ends_ms_) {
    condition_.delays = std::exchange(peaks_, {});
    second_ends_ms_ = now_ms + 1000;
  }
  peaks_ = highest_delays(peaks_, now);
  condition_.delays = highest_delays(condition_.delays, now);
}

const member_condition&
self_diagnosis::update(const own_symptoms& own,
                       const std::vector<work_delays>& peers, uint64_t now_ms) {
  auto step_ms
    = std::min(now_ms - std::exchange(updated_ms_, now_ms).value_or(now_ms),
               max_evidence_step_ms);
  auto cause = suspected(own, peers);
  auto& verdict = condition_.verdict;
  if (cause == sickness::none)
    evidence_ms_ -= std::min(evidence_ms_, step_ms);
  else
    evidence_ms_ = std::min(evidence_ms_ + step_ms, recovery_ms);
  if (evidence_ms_ == 0)
    verdict.sick = sickness::none;
  else if (evidence_ms_ >= onset_ms && cause != sickness::none)
    verdict.sick = cause;
  verdict.is_hung = verdict.sick == sickness::disk && own.has_hung_job;
  update_probation(own, now_ms);
  update_peaks(own.delays, now_ms);
  return condition_;
}

} // namespace covey::core
