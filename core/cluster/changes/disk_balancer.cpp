#include "covey/core/cluster/changes/disk_balancer.hpp"

#include "covey/core/cluster/changes/ring_shares.hpp"

namespace covey::core {

std::vector<replica_move>
disk_balancer::resume(const std::vector<pending_move>& earlier) {
  std::vector<replica_move> result;
  for (const auto& step : earlier) {
    auto row = model_.row_of(step.partition);
    auto move
      = row ? move_of_replica(model_, *row, step.from, step.to) : std::nullopt;
    if (!move)
      return {};
    result.push_back(*move);
  }
  return result;
}

void disk_balancer::follow(const std::vector<replica_move>& plan,
                           const move_starter& begin, bool is_resumed) {
  auto has_begun = !is_reserved(plan.front().to) && begin(plan.front());
  for (const auto& step : plan) {
    rows_.insert(step.row);
    members_.insert(step.to);
    if (plan.size() > 1 || is_resumed)
      members_.insert(step.from);
    if (const auto& x = model_.partitions()[step.row];
        has_begun ? &step != &plan.front() : is_resumed)
      pending_.push_back({{x.ks->instance, x.id}, step.from, step.to});
  }
}

void disk_balancer::run(const std::vector<pending_move>& earlier,
                        const move_permit& permit, const move_starter& begin) {
  if (auto plan = resume(earlier); !plan.empty())
    follow(plan, begin, true);
  move_permit is_free = [&](size_t row, member_index from) {
    return !is_row_planned(row) && permit(row, from);
  };
  for (auto m : model_.fullest_first()) {
    // The members of a plan are left to that plan, unless their disks are full.
    if (model_.fill(m) <= comfortable_fill
        || (is_reserved(m) && model_.disks()[m].room != 0))
      continue;
    // Only one plan of several moves runs at a time.
    if (auto plan = find_relief(model_, m, is_free);
        plan.size() == 1 || (!plan.empty() && pending_.empty()))
      follow(plan, begin, false);
  }
}

bool disk_balancer::needs_other_shares(const cluster_space& space) const {
  if (!pending_.empty())
    return false;
  auto shares = balanced_shares(model_, space);
  for (member_index m = 0; m < shares.size(); ++m)
    if (shares[m] != model_.view().at(m).ring_share)
      return true;
  return false;
}

} // namespace covey::core
