// coveyd: one node of a cluster.

#include "covey/core/cluster/ring/slot.hpp"
#include "covey/messages/fatal_signals.hpp"
#include "covey/messages/network/socket.hpp"
#include "covey/runtime/allocator_watch.hpp"
#include "covey/runtime/audit_log.hpp"
#include "covey/runtime/config/config.hpp"
#include "covey/runtime/disk_repair.hpp"
#include "covey/runtime/heap_offsets.hpp"
#include "covey/runtime/logging.hpp"
#include "covey/runtime/node.hpp"
#include "covey/runtime/startup/first_epoch.hpp"
#include "covey/runtime/startup/settling.hpp"
#include "covey/runtime/startup/spare_ports.hpp"
#include "covey/runtime/startup/store_check.hpp"
#include "covey/runtime/startup/stored_version.hpp"
#include "covey/runtime/startup/welcome.hpp"
#include "covey/runtime/systemd_watchdog.hpp"
#include "covey/storage/failure.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <future>
#include <linux/close_range.h>
#include <new>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <system_error>
#include <thread>
#include <unistd.h>

static_assert(covey::core::slot_count == 16384,
              "the stored format depends on the slot count: see COVEY_SLOTS");

namespace {

using covey::runtime::next_step;
using covey::storage::failure;
using covey::storage::failure_kind;

/// EX_SOFTWARE of sysexits.h: start it again.
constexpr int exit_crashed = 70;

/// CAF ends a process that has too few, without a word or with another one.
constexpr uint64_t min_descriptors = 64;

/// From the node's threads to the one that waits for signals, which one of our
/// own wakes.
constexpr int wake_signal = SIGUSR1;
std::atomic<bool> disk_lost{false};
std::atomic<bool> removed{false};
std::atomic<bool> removed_before_start{false};

constexpr const char* no_thread
  = "cannot create a thread; raise the process limits (ulimit -u, ulimit -v)";

/// Empty if both logs have started.
failure start_logs(const covey::runtime::node_config& config) {
  const auto& log = config.log;
  try {
    auto error = covey::runtime::start_logging(log.level, log.file, log.format);
    if (error.empty() && !log.audit_file.empty())
      error = covey::runtime::start_audit_log(log.audit_file, config.node.name);
    return error;
  } catch (const std::system_error&) {
    return {failure_kind::passing, no_thread};
  }
}

/// Before the process ends or executes itself again.
void finish_logs() {
  covey::runtime::write_audit_summaries(true);
  covey::runtime::drain_logs();
}

[[noreturn]] void give_up(const std::string& why) {
  spdlog::critical("node: exiting after a fatal error: {}", why);
  finish_logs();
  _exit(exit_crashed);
}

/// Without memory there is no log.
[[noreturn]] void end_without_memory() {
  covey::runtime::print_unless_stalled(
    stderr, "coveyd: out of memory: free some memory or raise the process "
            "limits, then restart the node\n");
  _exit(exit_crashed);
}

/// For exceptions that nobody catches, on any thread: that none is to be had is
/// no bug.
[[noreturn]] void end_for_exception() {
  try {
    if (auto error = std::current_exception())
      std::rethrow_exception(error);
  } catch (const std::system_error& error) {
    if (error.code() == std::errc::resource_unavailable_try_again)
      give_up(no_thread);
  } catch (...) {
  }
  std::abort();
}

covey::runtime::node_events node_events() {
  return {give_up,
          [](const std::string&) {
            disk_lost = true;
            ::kill(::getpid(), wake_signal);
          },
          [](covey::runtime::removal when) {
            removed_before_start
              = when == covey::runtime::removal::before_start;
            removed = true;
            ::kill(::getpid(), wake_signal);
          }};
}

sigset_t awaited_signals() {
  sigset_t result;
  sigemptyset(&result);
  for (int signal : {SIGINT, SIGTERM, SIGHUP, wake_signal})
    sigaddset(&result, signal);
  return result;
}

/// False if the process is told to stop in that time.
bool wait_for(std::chrono::milliseconds time) {
  using clock = std::chrono::steady_clock;
  auto signals = awaited_signals();
  auto end = clock::now() + time;
  for (;;) {
    auto left = std::chrono::duration_cast<std::chrono::nanoseconds>(
      std::max(end - clock::now(), clock::duration::zero()));
    timespec patience{left.count() / 1'000'000'000,
                      left.count() % 1'000'000'000};
    auto signal = sigtimedwait(&signals, nullptr, &patience);
    if (signal != SIGHUP)
      return signal != SIGINT && signal != SIGTERM;
    covey::runtime::reopen_log();
  }
}

/// The same process begins anew, without what CAF would not let go of.
[[noreturn]] void start_anew(char** arguments) {
  finish_logs();
  ::close_range(3, ~0U, CLOSE_RANGE_CLOEXEC);
  ::execv("/proc/self/exe", arguments);
  give_up("cannot re-execute coveyd; restart the node");
}

/// The exit code says whether starting again can help.
int fail(const failure& error) {
  finish_logs();
  covey::runtime::print_unless_stalled(
    stderr, ("coveyd: " + advise(error) + '\n').c_str());
  return error.kind == failure_kind::passing ? exit_crashed : 1;
}

/// For any step but `serve`.
int end_or_restart(next_step next, const failure& error, char** arguments) {
  if (next == next_step::restart)
    start_anew(arguments);
  return next == next_step::stop ? 0 : fail(error);
}

/// A removed node that has both cluster.members and cluster.join. Starting it
/// asks for a member of its name; removing it asks for none.
int rejoin_or_idle(const covey::runtime::node_config& config,
                   char** arguments) {
  if (!removed_before_start) {
    covey::runtime::idle_after_removal(config, wait_for);
    return 0;
  }
  failure error;
  if (covey::runtime::rejoin_after_removal(config, error))
    start_anew(arguments);
  return fail(error);
}

/// What the process does once its node has stopped.
enum class sequel : uint8_t { exit, restart, found_again, rejoin_or_idle };

/// Until a signal, or until the node is not to go on.
sequel wait_for_end(const covey::runtime::node_config& config,
                    covey::runtime::node& node,
                    covey::runtime::disk_repair& repair) {
  auto signals = awaited_signals();
  const timespec check_period{1, 0};
  covey::runtime::founding_watch founding{config};
  for (;;) {
    auto signal = sigtimedwait(&signals, nullptr, &check_period);
    if (signal < 0) {
      covey::runtime::write_audit_summaries();
      covey::runtime::report_audit_losses();
      node.set_log_losses(covey::runtime::dropped_log_lines());
      if (errno == EAGAIN && repair.check(node))
        return sequel::restart;
      if (founding.must_yield(node.take_stranger_seed()) && node.is_blank())
        return sequel::found_again;
      continue;
    }
    if (signal == SIGHUP) {
      covey::runtime::reopen_log();
      node.reload_users();
      continue;
    }
    if (signal != wake_signal)
      return sequel::exit;
    if (removed)
      return config.founders ? sequel::rejoin_or_idle : sequel::exit;
    if (disk_lost && !covey::runtime::serves_without_data(config))
      return sequel::restart;
  }
}

/// A second signal must be able to end a stop that hangs.
void let_next_signal_kill() {
  auto signals = awaited_signals();
  // Whoever asks this process and its group asks it twice, at once.
  const timespec moment{0, 100'000'000};
  while (sigtimedwait(&signals, nullptr, &moment) > 0) {
  }
  sigdelset(&signals, wake_signal);
  sigdelset(&signals, SIGHUP);
  pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
}

void announce_ready(const covey::runtime::node_config& config, uint64_t run) {
  auto ports = covey::runtime::open_ports(config);
  spdlog::info("node {} listens on {}", config.node.name,
               covey::runtime::ports_summary(ports));
  spdlog::info("node {} of cluster {} is ready at {}:{}, run {}",
               config.node.name, config.epoch.cluster, config.node.address,
               covey::runtime::announced_port(config.node), run);
  // Programs that read JSON lines would fail on the text.
  if (config.has_file || config.log.format == covey::runtime::log_format::json
      || config.log.audit_file == "-")
    return;
  covey::runtime::print_unless_stalled(
    stdout, covey::runtime::welcome_text(config, ports).c_str());
}

/// A shutdown that hangs is a failure, and is reported as one.
void stop_within(std::unique_ptr<covey::runtime::node> node,
                 std::chrono::milliseconds timeout) {
  std::promise<void> stopped;
  std::thread timer{[timeout, done = stopped.get_future()] {
    if (done.wait_for(timeout) == std::future_status::timeout)
      give_up("shutdown timed out before the store was closed; the next start "
              "recovers it");
  }};
  node.reset();
  stopped.set_value();
  timer.join();
}

int run(covey::runtime::node_config config, char** arguments) {
  // Threads inherit the mask: signals are for sigwait alone.
  auto signals = awaited_signals();
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  std::signal(SIGPIPE, SIG_IGN);
  auto files = covey::network::raise_descriptor_limit();
  if (files < min_descriptors)
    return fail("the open file limit is " + std::to_string(files)
                + ", but coveyd needs at least "
                + std::to_string(min_descriptors)
                + ": raise the limit (ulimit -n)");
  if (auto error = covey::runtime::check_version(config); !error.empty())
    return fail(error);
  auto loop = std::make_shared<covey::runtime::loop_monitor>();
  covey::runtime::systemd_watchdog watchdog{loop};
  covey::runtime::allocator_watch allocator{config.memory_request.limit_mb
                                            << 20};
  covey::runtime::disk_repair repair{config, wait_for};
  if (!repair.pause_after_error())
    return 0;
  failure error;
  auto next = covey::runtime::settle(config, wait_for, error);
  if (next == next_step::serve)
    next = covey::runtime::migrate_version(config, error);
  if (next == next_step::serve)
    next = repair.before_start(error);
  else if (next == next_step::fail)
    next = repair.after_failed_start(error);
  if (next != next_step::serve)
    return end_or_restart(next, error, arguments);
  auto node = covey::runtime::node::start(config, node_events(), error, loop,
                                          repair.failures());
  // A stop request cancels a rewrite of the store.
  if (!node && error.kind == failure_kind::passing && !wait_for({})) {
    spdlog::info("node {} has stopped: {}", config.node.name, error.text);
    return 0;
  }
  if (!node)
    return removed && config.founders
             ? rejoin_or_idle(config, arguments)
             : end_or_restart(repair.after_failed_start(error), error,
                              arguments);
  announce_ready(config, node->run());
  auto then = wait_for_end(config, *node, repair);
  spdlog::info("node {} is shutting down", config.node.name);
  // A removed node is usually told to stop at about this time.
  if (!removed)
    let_next_signal_kill();
  auto clean = node->drain();
  // A write may have arrived in the meantime.
  if (then == sequel::found_again && !node->is_blank())
    then = sequel::restart;
  stop_within(std::move(node),
              config.limits.drain_timeout * 3 + std::chrono::seconds{10});
  spdlog::info("node {} has stopped{}", config.node.name,
               clean ? ""
                     : ", but not cleanly: the next start will run recovery");
  if (then == sequel::found_again
      && !covey::runtime::start_from_other_first_epoch(config, error))
    return fail(error);
  if (then == sequel::restart || then == sequel::found_again)
    start_anew(arguments);
  return then == sequel::exit ? 0 : rejoin_or_idle(config, arguments);
}

} // namespace

int main(int argc, char** argv) {
  // Whoever looks for it finds it, also after it has begun anew.
  ::prctl(PR_SET_NAME, "coveyd");
  covey::let_signals_end_process_one();
  covey::runtime::offset_thread_heap();
  std::set_new_handler(end_without_memory);
  std::set_terminate(end_for_exception);
  auto parsed = covey::runtime::parse_with_spare_ports(argc, argv);
  if (!parsed.errors.empty()) {
    for (const auto& line : parsed.errors)
      std::fprintf(stderr, "coveyd: %s\n", line.c_str());
    return 1;
  }
  if (!parsed.config) {
    std::fputs(parsed.text.c_str(), stdout);
    return 0;
  }
  const auto& config = *parsed.config;
  std::at_quick_exit(finish_logs);
  if (parsed.verify)
    return covey::runtime::check_store(config);
  if (auto error = start_logs(config); !error.empty())
    return fail(error);
  // What the engine stores is for its owner alone, wherever the directory is.
  ::umask(0077);
  for (const auto& line : config.warnings)
    spdlog::warn("node: {}", line);
  auto code = run(config, argv);
  finish_logs();
  return code;
}
