#include "covey/client/archive/keyspace_archiver.hpp"

namespace covey::client {

namespace {

/// Writes wait for cuts at most this fraction of the time.
constexpr uint64_t interval_per_cut_time = 10;
/// Splits and garbage collection need some time without a snapshot.
constexpr uint64_t max_rest_ms = 2000;
constexpr uint64_t max_point_retry_pause_ms = 8000;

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
    throw backup_error{"waiting for the next point of " + task_};
  return state().point_ms;
}

void keyspace_archiver::take_point() {
  auto note = [this](uint64_t complete_ms) {
    const auto& newest = taker_.newest();
    // The next scan of a leaderless keyspace may take as long as its interval.
    if (!newest.keyspaces.empty()
        && !is_linearizable(newest.keyspaces.front().settings))
      complete_ms = std::max(
        complete_ms, newest.time_ms + 2000 * context_.opts.scan_interval_s);
    std::lock_guard<std::mutex> guard{mutex_};
    state_
      = {newest.point.number, newest.time_ms,
         std::max({state_.complete_ms,
                   newest.time_ms <= context_.now_ms() + 1 ? newest.time_ms : 0,
                   complete_ms})};
  };
  taker_.load();
  note(0);
  if (damaged_ != 0 && damaged_ >= taker_.newest().point.origin)
    taker_.start_new_chain();
  auto request = requested_.load();
  auto start_ms = context_.now_ms();
  taker_.take(request > served_);
  note(start_ms);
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
  }
}

} // namespace covey::client
