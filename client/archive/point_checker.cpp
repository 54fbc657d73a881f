#include "covey/client/archive/point_checker.hpp"

#include "covey/client/archive/point_chain.hpp"
#include "covey/client/common/keyspace_list.hpp"

namespace covey::client {

namespace {

/// Splits and garbage collection need some time without a snapshot.
constexpr auto comparison_rest = std::chrono::minutes{1};

} // namespace

point_checker::~point_checker() {
  for (const auto* task : {"the comparison", "the comparisons"})
    context_.problems.forget(task + (" of keyspace " + how_.keyspace));
}

void point_checker::report(const std::string& fault, repair wanted) {
  repair_ = std::max(repair_, wanted);
  context_.problems.note("the check of keyspace " + how_.keyspace,
                         fault
                           + (repair_ == repair::new_chain
                                ? "; taking a full point"
                                : "; reading the whole keyspace"));
}

bool point_checker::is_chain_check_due() const {
  return clock::now() >= chain_checked_ + context_.check_period();
}

void point_checker::check_chain(uint64_t number) {
  try {
    series_.check_files(chain_of(series_, number));
  } catch (const tool_error& error) {
    if (!error.is_data_loss())
      throw;
    report(error.what(), repair::new_chain);
  }
  chain_checked_ = clock::now();
}

bool point_checker::is_comparison_due(const backup_manifest& point) const {
  // It begins after half of its interval, so that it can end within that.
  auto half_ms = 500 * context_.opts.compare_interval_s;
  auto now_ms = context_.now_ms();
  auto last_ms = point.point.compared_ms;
  return point.is_checked && !point.point.is_manual && !comparison_
         && clock::now() >= not_before_
         && (point.point.comparing != 0 || now_ms >= last_ms + half_ms
             || last_ms > now_ms + half_ms);
}

void point_checker::finish_comparison() {
  content_comparison::outcome result;
  auto has_succeeded = context_.problems.attempt(
    "the comparison of keyspace " + how_.keyspace, [&] {
      try {
        result = comparison_->take_outcome();
        has_outcome_ = true;
      } catch (const tool_error& error) {
        if (!error.is_data_loss())
          throw;
        report(error.what(), repair::new_chain);
      }
    });
  comparison_.reset();
  if (!has_succeeded || !result.next_place.empty())
    not_before_ = clock::now() + comparison_rest;
  if (result.differences != 0) {
    has_difference_ = true;
    report("the points differ from the cluster in "
             + std::to_string(result.differences) + " keys, such as "
             + quoted_key(result.key),
           repair::scan);
  }
  has_outcome_ = has_outcome_ && !has_difference_;
  compared_.comparing_from = result.next_place;
  if (result.next_place.empty()) {
    compared_.compared = std::exchange(compared_.comparing, 0);
    compared_.compared_ms = std::exchange(compared_.comparing_ms, 0);
  }
}

bool point_checker::prepare(backup_manifest& next) {
  if (comparison_ && comparison_->has_ended())
    finish_comparison();
  auto& point = next.point;
  if (has_outcome_) {
    point.compared = compared_.compared;
    point.compared_ms = compared_.compared_ms;
    point.comparing = compared_.comparing;
    point.comparing_ms = compared_.comparing_ms;
    point.comparing_from = compared_.comparing_from;
  }
  auto now_ms = context_.now_ms();
  if (started_ms_ == 0 || started_ms_ > now_ms)
    started_ms_ = now_ms;
  if (next.is_checked && !point.is_manual)
    context_.problems.attempt(
      "the comparisons of keyspace " + how_.keyspace, [&] {
        if (now_ms > std::max(point.compared_ms, started_ms_)
                       + 1000 * context_.opts.compare_interval_s
                       + 10 * point_grace_ms)
          throw tool_error{"none has ended within --compare-every; raise "
                           "--rate, of which they use a quarter"};
      });
  return has_outcome_ || repair_ != repair::none || is_comparison_due(next);
}

void point_checker::note_scan(backup_manifest& next) {
  auto& point = next.point;
  if (comparison_ && comparison_->has_ended())
    finish_comparison();
  comparison_.reset();
  if (has_difference_) {
    if (point.doubted_before <= series_.oldest())
      point.doubted_after = point.compared;
    point.doubted_before = point.number;
  }
  point.compared = point.number;
  point.compared_ms = next.time_ms;
  point.comparing = point.comparing_ms = 0;
  point.comparing_from.clear();
}

void point_checker::note_point(const backup_manifest& point,
                               std::unique_ptr<partition_snapshots> snapshot) {
  if (point.point.base == 0 || repair_ == repair::scan)
    repair_ = repair::none;
  has_outcome_ = has_difference_ = false;
  if (!snapshot || !is_comparison_due(point))
    return;
  compared_ = point.point;
  if (compared_.comparing == 0) {
    compared_.comparing = point.point.number;
    compared_.comparing_ms = point.time_ms;
  }
  compared_snapshot_ = snapshot->id();
  comparison_.emplace(context_.kv, how_, context_.comparison_rate, series_,
                      point, std::move(snapshot));
}

} // namespace covey::client
