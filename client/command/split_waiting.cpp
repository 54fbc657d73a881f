#include "covey/client/command/split_waiting.hpp"

#include "covey/client/command/partition_survey.hpp"
#include "covey/client/common/interrupt.hpp"
#include "covey/client/common/keyspace_list.hpp"
#include "covey/client/common/keyspace_status.hpp"
#include "covey/client/common/polling.hpp"
#include "covey/client/common/progress_line.hpp"
#include "covey/client/common/report.hpp"
#include "covey/core/cluster/ring/key_span.hpp"

#include <cstdio>

namespace covey::client {

namespace {

constexpr auto split_poll_period = std::chrono::milliseconds{100};
/// For a cluster that does not answer, or only from an earlier epoch.
constexpr auto split_status_patience = std::chrono::seconds{30};

int report_split_problem(const std::string& text, int code) {
  std::fprintf(stderr, "covey: keyspace: %s.\n", text.c_str());
  return code;
}

/// The keys or slots of the partition at `index` in the keyspace's ranges.
std::string range_text(const wire::KeyspaceStatus& k, int index) {
  const auto& x = k.ranges(index);
  if (!k.ordered())
    return "slots " + std::to_string(x.first_slot()) + " to "
           + std::to_string(x.end_slot() - 1);
  auto result = "the keys after " + quoted_key(x.after_key());
  if (index + 1 < k.ranges_size())
    result
      += ", up to and including " + quoted_key(k.ranges(index + 1).after_key());
  return result;
}

/// Returns the exit code, or nothing while the split is pending. Like
/// `report_merge_end`, it leaves a cancellation to `report_cancellation`.
std::optional<int> report_split_end(const options& opts,
                                    const wire::KeyspaceStatus& k,
                                    uint32_t slot) {
  // The label of an ordered keyspace's target changes if the split restarts.
  auto boundary = core::boundary_after(opts.change.split().after_key());
  auto is_requested = [&](uint32_t first_slot, std::string_view after_key) {
    return k.ordered() ? after_key == core::key_before(boundary)
                       : first_slot == slot;
  };
  if (k.has_split() && is_requested(k.split().slot(), k.split().after_key()))
    return std::nullopt;
  for (int i = 0; i < k.ranges_size(); ++i) {
    const auto& x = k.ranges(i);
    if (!is_requested(x.first_slot(), x.after_key()))
      continue;
    if (!opts.json)
      print("partition " + std::to_string(x.partition()) + " now serves "
            + range_text(k, i) + '\n');
    return exits::done;
  }
  return exits::rejected;
}

/// Returns the exit code, or nothing until the next split or merge can begin.
std::optional<int> report_merge_end(const options& opts,
                                    const wire::KeyspaceStatus& k) {
  auto source = opts.change.merge();
  if (k.has_merge() && k.merge().source() == source)
    return std::nullopt;
  for (const auto& x : k.ranges())
    if (x.partition() == source)
      return exits::rejected;
  if (!opts.json)
    print("partition " + std::to_string(source)
          + " is merged into the partition before it\n");
  return exits::done;
}

int report_cancellation(const options& opts, const wire::StatusReply& status,
                        uint32_t source) {
  auto reason = survey_partitions(opts, status)
                  .split_obstacle(opts.change.name(), source);
  if (reason.empty())
    reason = std::string{opts.change.has_merge() ? "the merge" : "the split"}
             + " was cancelled; unless an operator cancelled it, the log of "
               "the partition's leader says why";
  return report_split_problem(reason + ". The partitions are unchanged",
                              exits::rejected);
}

} // namespace

int wait_for_split_or_merge(const options& opts, client& kv,
                            const wire::KeyspaceReply& begun) {
  const auto& name = opts.change.name();
  auto is_merge = opts.change.has_merge();
  std::string what = is_merge ? "merge" : "split";
  auto continues = "; the " + what + " continues, and 'covey keyspace cancel "
                   + name + "' stops it";
  auto silence = "no node reports the " + what + "'s progress" + continues;
  auto heard = std::chrono::steady_clock::now();
  progress_line progress;
  catch_interrupt();
  for (poll_schedule polls{split_poll_period}; polls.next();) {
    auto status = kv.describe(opts.request);
    auto now = std::chrono::steady_clock::now();
    if (status.code() != 0
        || std::pair{status.epoch_generation(), status.epoch_number()}
             < std::pair{begun.epoch_generation(), begun.epoch_number()}) {
      if (now < heard + split_status_patience)
        continue;
      progress.clear();
      return report_split_problem(silence, exits::unavailable);
    }
    heard = now;
    const auto* keyspace = find_keyspace(status, name);
    // The next lines print the result once the change has ended.
    if (keyspace == nullptr
        || !(is_merge ? keyspace->has_merge() : keyspace->has_split()))
      progress.clear();
    if (keyspace == nullptr)
      return report_split_problem("keyspace " + name + " has been removed",
                                  exits::rejected);
    auto code = is_merge
                  ? report_merge_end(opts, *keyspace)
                  : report_split_end(opts, *keyspace, begun.split_slot());
    if (code == exits::rejected)
      return report_cancellation(
        opts, status, is_merge ? opts.change.merge() : begun.split_source());
    if (code)
      return *code;
    if (progress.is_due())
      progress.show(survey_partitions(opts, status).split_progress(name));
  }
  progress.clear();
  return report_split_problem("interrupted" + continues, exits::unavailable);
}

} // namespace covey::client
