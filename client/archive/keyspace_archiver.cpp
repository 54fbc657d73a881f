#include "covey/client/archive/keyspace_archiver.hpp"

#include "covey/client/common/polling.hpp"

namespace covey::client {

namespace {

/// Writes wait for cuts at most this fraction of the time.
constexpr uint64_t interval_per_cut_time = 10;
/// Splits and garbage collection need some time without a snapshot.
constexpr uint64_t max_rest_ms = 2000;
constexpr uint64_t max_point_retry_pause_ms = 8000;

/// The gaps, after the times of the points that may differ from the cluster.
std::vector<time_gap> unrestorable_times(const point_series& series,
                                         const backup_manifest& newest) {
  auto result = gaps_up_to(series, newest);
  const auto& point = newest.point;
  if (auto first = std::max(point.doubted_after + 1, series.oldest());
      first < point.doubted_before)
    result.insert(
      result.begin(),
      {std::max<uint64_t>(series.readable_up_to(first).time_ms, 1) - 1,
       series.readable_up_to(point.doubted_before).time_ms});
  return result;
}

} // namespace

keyspace_archiver::keyspace_archiver(archive_context& context,
                                     const std::string& keyspace, bool is_new)
  : context_(context), task_("keyspace " + keyspace), taker_(context, keyspace),
    requested_(is_new ? 1 : 0), state_{0, 0, is_new ? context.now_ms() : 0},
    thread_(&keyspace_archiver::run, this) {}

keyspace_archiver::~keyspace_archiver() {
  is_stopped_ = true;
  thread_.join();
  context_.problems.forget(task_);
}

keyspace_archiver::progress keyspace_archiver::state() {
  std::lock_guard<std::mutex> guard{mutex_};
  return state_;
}

uint64_t keyspace_archiver::take_point_now() {
  auto is_served = [this, request = ++requested_] {
    return served_ >= request;
  };
  if (!sleep_unless_interrupted(point_grace_ms, is_served) || !is_served())
    throw tool_error{"waiting for the next point of " + task_};
  return state().point_ms;
}

void keyspace_archiver::publish_state() {
  const auto& newest = taker_.newest();
  auto now_ms = context_.now_ms();
  auto next = state();
  next.number = newest.point.number;
  next.point_ms = newest.time_ms;
  next.current_ms = taker_.current_ms();
  next.has_lost_points = taker_.has_lost_points();
  next.scan_period_ms = taker_.scan_period_ms();
  // A time in the future is that of a wrong clock.
  auto plausible_ms = [now_ms](uint64_t time_ms) {
    return time_ms <= now_ms + point_grace_ms ? std::min(time_ms, now_ms) : 0;
  };
  next.complete_ms
    = std::max(plausible_ms(next.complete_ms), plausible_ms(next.current_ms));
  if (!newest.keyspaces.empty()) {
    const auto& settings = newest.keyspaces.front().settings;
    auto has_news = gaps_up_to_ + 1 != next.number || gap_before(newest)
                    || newest.point.run == next.number
                    || newest.point.doubted_before == next.number;
    if (settings.ordered() && gaps_up_to_ != next.number && has_news)
      next.gaps
        = unrestorable_times({context_.location, settings.name()}, newest);
    gaps_up_to_ = next.number;
  }
  std::lock_guard<std::mutex> guard{mutex_};
  state_ = std::move(next);
}

void keyspace_archiver::take_point() {
  taker_.load();
  publish_state();
  if (damaged_ != 0 && damaged_ >= taker_.newest().point.origin)
    taker_.checker().start_new_chain();
  auto request = requested_.load();
  try {
    taker_.take(request > served_);
  } catch (const tool_error& error) {
    if (error.cause != tool_error::kind::conflict)
      throw;
    // `covey backup` may have taken the number.
    taker_.load();
    if (!taker_.newest().point.is_manual)
      throw;
    taker_.take(request > served_);
  }
  publish_state();
  damaged_ = 0;
  served_ = request;
}

void keyspace_archiver::run() {
  using namespace std::chrono;
  uint64_t retry_pause_ms = 0;
  auto wakes = [&] {
    return is_stopped_ || (retry_pause_ms == 0 && requested_ > served_);
  };
  for (uint64_t pause_ms = 0;
       sleep_unless_interrupted(pause_ms, wakes) && !is_stopped_;) {
    auto start = steady_clock::now();
    if (!context_.problems.attempt(task_, [this] {
          take_point();
        })) {
      pause_ms = retry_pause_ms
        = std::min(2 * retry_pause_ms + 250, max_point_retry_pause_ms);
      continue;
    }
    retry_pause_ms = 0;
    auto took_ms = static_cast<uint64_t>(
      duration_cast<milliseconds>(steady_clock::now() - start).count());
    auto interval_ms = std::max(1000 * context_.opts.interval_s,
                                interval_per_cut_time * taker_.cut_ms());
    pause_ms = std::max(interval_ms - std::min(interval_ms, took_ms),
                        std::min(interval_ms / 2, max_rest_ms));
    if (auto x = state(); x.scan_period_ms != 0) {
      auto due_ms = x.current_ms + x.scan_period_ms;
      pause_ms = std::min(interval_ms,
                          1 + due_ms - std::min(due_ms, context_.now_ms()));
    }
  }
}

} // namespace covey::client
