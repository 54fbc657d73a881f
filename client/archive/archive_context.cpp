#include "covey/client/archive/archive_context.hpp"

#include "covey/client/archive/backup_source.hpp"
#include "covey/client/common/interrupt.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/wall_clock.hpp"
#include "covey/client/common/warnings.hpp"
#include "covey/core/dynamodb/values/api_error.hpp"
#include "covey/core/flow/scan_schedule.hpp"
#include "covey/messages/backup_update.hpp"

#include <algorithm>

namespace covey::client {

namespace {

using std::chrono::microseconds;

template <class Clock>
microseconds time_on() {
  return std::chrono::duration_cast<microseconds>(
    Clock::now().time_since_epoch());
}

uint64_t steady_ms_plus(microseconds offset) {
  return static_cast<uint64_t>(
    (time_on<std::chrono::steady_clock>() + offset).count() / 1000);
}

[[noreturn]] void refuse_location(const backup_location& location) {
  throw tool_error{"'" + location.store().path_of()
                     + "' has the points of another cluster; "
                       "a rebuilt or promoted cluster needs a new location",
                   tool_error::kind::usage};
}

} // namespace

void announce_points(const common_arguments& opts, client& kv,
                     const wire::BackupRecord::Points& x) {
  checked_reply(
    kv.status(opts.request, encode_backup_update({points_report{x}})));
}

bool problem_list::attempt(const std::string& task,
                           const std::function<void()>& work) {
  std::string error;
  try {
    work();
  } catch (const tool_error& failed) {
    error = failed.what();
  } catch (const core::dynamodb::api_error& damage) {
    error = damage.text;
  }
  std::lock_guard<std::mutex> guard{mutex_};
  auto is_news = error.empty() ? errors_.erase(task) != 0
                               : std::exchange(errors_[task], error) != error;
  if (is_news && !was_interrupted())
    std::fprintf(stderr, "covey: %s: %s: %s.\n", command_.c_str(),
                 for_terminal(task).c_str(),
                 error.empty() ? "recovered"
                               : for_terminal(error + ". Retrying").c_str());
  return error.empty();
}

void problem_list::note(const std::string& task, const std::string& fault) {
  std::lock_guard<std::mutex> guard{mutex_};
  noted_ = task + ": " + fault;
  noted_until_ = std::chrono::steady_clock::now() + std::chrono::hours{1};
  print_warning(command_, noted_);
}

void problem_list::forget(const std::string& task) {
  std::lock_guard<std::mutex> guard{mutex_};
  errors_.erase(task);
}

std::string problem_list::first() {
  std::lock_guard<std::mutex> guard{mutex_};
  if (!errors_.empty())
    return errors_.begin()->first + ": " + errors_.begin()->second;
  return std::chrono::steady_clock::now() < noted_until_ ? noted_ : "";
}

wire::StatusReply archive_context::describe() {
  constexpr int64_t tolerance_ms = 1000;
  auto sent_ms = static_cast<int64_t>(wall_clock_ms());
  auto status = checked_reply(kv.describe(opts.request));
  auto cluster_ms = static_cast<int64_t>(status.clock_us() / 1000);
  auto lead_ms
    = cluster_ms
      - std::max(sent_ms,
                 std::min(cluster_ms, static_cast<int64_t>(wall_clock_ms())));
  choose_clock(std::abs(lead_ms) > tolerance_ms ? lead_ms : 0);
  if (cluster_id_ != 0 && cluster_id_ != status.cluster_id())
    refuse_location(location);
  own_id_ = status.cluster_id();
  return status;
}

void archive_context::check_location() {
  if (own_id_ == 0)
    return;
  auto owner = read_progress(location).cluster_id;
  if (owner != own_id_)
    owner = owner_of_points(location).point.cluster_id;
  if (owner != 0 && owner != own_id_)
    refuse_location(location);
}

void archive_context::choose_clock(int64_t cluster_lead_ms) {
  // In this order, a pause between the readings only makes a point's time
  // later.
  auto steady = time_on<std::chrono::steady_clock>();
  auto ours = time_on<std::chrono::system_clock>() - steady;
  auto theirs = ours + std::chrono::milliseconds{cluster_lead_ms};
  auto old = offset_.load();
  offset_
    = old.count() != 0 && abs(ours - old) < abs(theirs - old) ? ours : theirs;
  auto elapsed = steady - chosen_at_.exchange(steady);
  earliest_offset_
    = std::min({ours, theirs,
                old.count() != 0 ? earliest_offset_.load() + elapsed : ours});
}

std::chrono::seconds archive_context::check_period() const {
  return std::chrono::seconds{std::min<uint64_t>(20 * opts.interval_s, 300)};
}

uint64_t archive_context::scan_period_ms(const std::string& keyspace,
                                         uint64_t took_ms) {
  std::lock_guard<std::mutex> guard{scans_mutex_};
  scans_ms_[keyspace] = took_ms;
  std::vector<uint64_t> all_ms;
  all_ms.reserve(scans_ms_.size());
  for (const auto& x : scans_ms_)
    all_ms.push_back(x.second);
  return core::scan_period_ms(
    took_ms, std::move(all_ms),
    1000 * std::max(opts.interval_s, opts.scan_interval_s));
}

void archive_context::forget_scans(const std::string& keyspace) {
  std::lock_guard<std::mutex> guard{scans_mutex_};
  scans_ms_.erase(keyspace);
}

uint64_t archive_context::now_ms() const {
  return steady_ms_plus(offset_);
}

uint64_t archive_context::earliest_now_ms() const {
  return steady_ms_plus(earliest_offset_);
}

} // namespace covey::client
