// covey watch: what happens to the nodes, line by line.

#include "covey/client/command/commands.hpp"
#include "covey/client/command/watch_lines.hpp"
#include "covey/client/common/report.hpp"
#include "covey/watcher.hpp"

#include <algorithm>
#include <cerrno>
#include <condition_variable>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <deque>
#include <mutex>
#include <optional>
#include <thread>

namespace covey::client {

namespace {

using steady = std::chrono::steady_clock;

/// For a reader that has stopped reading.
constexpr size_t max_waiting_lines = 10'000;

// Between the watcher's thread, the one that waits for signals, and ours.
class inbox {
public:
  void put(std::string line) {
    std::lock_guard<std::mutex> guard{mutex_};
    if (lines_.size() < max_waiting_lines)
      lines_.push_back(std::move(line));
    else
      overflow_ = true;
    changed_.notify_one();
  }

  void stop() {
    std::lock_guard<std::mutex> guard{mutex_};
    stopped_ = true;
    changed_.notify_one();
  }

  /// The next line, or nothing: stopped, or none until then.
  std::optional<std::string> take(steady::time_point until) {
    std::unique_lock<std::mutex> guard{mutex_};
    auto ready = [this] {
      return stopped_ || !lines_.empty();
    };
    // The far end of the clock overflows inside wait_until.
    if (until == steady::time_point::max())
      changed_.wait(guard, ready);
    else
      changed_.wait_until(guard, until, ready);
    if (stopped_ || lines_.empty())
      return std::nullopt;
    auto line = std::move(lines_.front());
    lines_.pop_front();
    return line;
  }

  bool overflow() {
    std::lock_guard<std::mutex> guard{mutex_};
    return overflow_;
  }

private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::string> lines_;
  bool stopped_ = false;
  bool overflow_ = false;
};

// Before any other thread: they inherit the mask.
void stop_on_signals(inbox& news) {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGINT);
  sigaddset(&signals, SIGTERM);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  std::thread{[signals, &news] {
    int signal = 0;
    sigwait(&signals, &signal);
    news.stop();
  }}.detach();
}

int output_failed() {
  std::fprintf(stderr,
               "covey: watch: cannot write to stdout: %s. Check the output "
               "file or pipe, then restart the watch.\n",
               std::strerror(output_error()));
  return exits::unavailable;
}

void warn_of_left_out(size_t n) {
  if (n > 0)
    std::fprintf(stderr,
                 "covey: watch: %zu more members are not watched: the limit is "
                 "%zu. Watch the others with --only-given.\n",
                 n, max_watched_nodes);
}

/// Reports the first node that has refused this user, if any has.
std::optional<int> report_denial(const std::vector<watched_node>& nodes) {
  for (const auto& x : nodes)
    if (x.access_denied)
      return report("watch", {errc::permission_denied, x.reason});
  return std::nullopt;
}

watch_settings settings_of(const options& opts) {
  watch_settings result;
  result.nodes = opts.nodes;
  result.all_members = !opts.only_given;
  result.tls = opts.tls;
  result.login = opts.login;
  result.agent = std::string{"covey "} + version;
  result.silence = std::chrono::milliseconds{opts.silence_ms};
  return result;
}

// Waits until every node is known to be up or down.
int watch_once(const options& opts, watcher& nodes, inbox& news) {
  auto until = steady::now() + opts.request.timeout;
  auto undecided = [&] {
    auto all = nodes.nodes();
    return all.empty()
           || std::any_of(all.begin(), all.end(), [](const auto& x) {
                return x.phase == node_phase::unknown;
              });
  };
  while (undecided() && news.take(until)) {
    // Each event decides one more.
  }
  auto all = nodes.nodes();
  if (auto code = report_denial(all))
    return *code;
  warn_of_left_out(nodes.left_out());
  if (!print(opts.json ? nodes_json(all) : nodes_text(all)))
    return output_failed();
  auto whole = std::all_of(all.begin(), all.end(), [](const auto& x) {
    return x.phase == node_phase::up;
  });
  if (!whole)
    std::fputs("covey: watch: not all nodes are up. Check those that the "
               "output lists in another state.\n",
               stderr);
  return whole ? exits::done : exits::unavailable;
}

int watch_on(const options& opts, watcher& nodes, inbox& news) {
  auto until = opts.for_s == 0
                 ? steady::time_point::max()
                 : steady::now() + std::chrono::seconds{opts.for_s};
  size_t left_out = 0;
  while (auto line = news.take(until)) {
    if (auto code = report_denial(nodes.nodes()))
      return *code;
    if (!print(*line + '\n'))
      return output_failed();
    if (auto n = nodes.left_out(); n != left_out)
      warn_of_left_out(left_out = n);
    if (news.overflow()) {
      std::fprintf(stderr, "covey: watch: events were lost because stdout was "
                           "read too slowly. Restart the watch.\n");
      return exits::unavailable;
    }
  }
  return exits::done;
}

} // namespace

int run_watch(const options& opts) {
  // Lives as long as the process, as the thread does that waits for signals.
  auto& news = *new inbox;
  stop_on_signals(news);
  auto tell = [&news, json = opts.json](const auto& event) {
    news.put(json ? event_json(event) : event_text(event));
  };
  auto where = settings_of(opts);
  where.on_data_centre = tell;
  watcher nodes{std::move(where), tell};
  return opts.watch_once ? watch_once(opts, nodes, news)
                         : watch_on(opts, nodes, news);
}

} // namespace covey::client
