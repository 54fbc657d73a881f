#include "covey/client/command/split_waiting.hpp"

#include "covey/client/command/interrupt.hpp"
#include "covey/client/command/partition_survey.hpp"
#include "covey/client/command/report.hpp"

#include <cstdio>
#include <thread>

namespace covey::client {

namespace {

constexpr auto split_poll_period = std::chrono::milliseconds{100};
constexpr auto split_progress_period = std::chrono::seconds{2};
/// For a cluster that does not answer, or only from an earlier epoch.
constexpr auto split_status_patience = std::chrono::seconds{30};

int report_split_problem(const std::string& text, int code) {
  std::fprintf(stderr, "covey: keyspace: %s.\n", text.c_str());
  return code;
}

/// Returns the exit code, or nothing while the split is pending.
std::optional<int> report_split_end(const options& opts,
                                    const wire::StatusReply& status,
                                    uint32_t slot) {
  for (const auto& k : status.keyspaces()) {
    if (k.name() != opts.change.name())
      continue;
    if (k.has_split() && k.split().slot() == slot)
      return std::nullopt;
    for (const auto& x : k.ranges()) {
      if (x.first_slot() != slot)
        continue;
      if (!opts.json)
        print("partition " + std::to_string(x.partition())
              + " now serves slots " + std::to_string(slot) + " to "
              + std::to_string(x.end_slot() - 1) + '\n');
      return exits::done;
    }
  }
  return report_split_problem(
    "the split was cancelled, and the partition is unchanged; unless an "
    "operator "
    "cancelled it, the log of the partition's leader says why",
    exits::rejected);
}

} // namespace

int wait_for_split(const options& opts, client& kv,
                   const wire::KeyspaceReply& begun) {
  const auto& name = opts.change.name();
  auto continues = "; the split continues, and 'covey keyspace cancel " + name
                   + "' stops it";
  auto heard = std::chrono::steady_clock::now();
  auto shown = heard;
  catch_interrupt();
  for (; !was_interrupted(); std::this_thread::sleep_for(split_poll_period)) {
    auto status = kv.describe(opts.request);
    auto now = std::chrono::steady_clock::now();
    if (status.code() != 0
        || std::pair{status.epoch_generation(), status.epoch_number()}
             < std::pair{begun.epoch_generation(), begun.epoch_number()}) {
      if (now < heard + split_status_patience)
        continue;
      return report_split_problem(
        "no node reports the split's progress" + continues, exits::unavailable);
    }
    heard = now;
    if (auto code = report_split_end(opts, status, begun.split_slot()))
      return *code;
    if (now >= shown + split_progress_period) {
      shown = now;
      std::fprintf(
        stderr, "%s\n",
        survey_partitions(opts, status).split_progress(name).c_str());
    }
  }
  return report_split_problem("interrupted" + continues, exits::unavailable);
}

} // namespace covey::client
