#include "covey/client/description/data_guard.hpp"

#include "covey/client/common/polling.hpp"
#include "covey/client/common/warnings.hpp"
#include "covey/messages/keyspace_fields.hpp"
#include "covey/scanner.hpp"

#include <algorithm>

namespace covey::client {

namespace {

/// Reads up to `bytes` of keys and values, because the sizes in the status lag.
bool scan_finds(uint64_t bytes, const std::string& keyspace,
                const common_arguments& opts, client& kv, errc& error) {
  scan_options what;
  what.request = opts.request;
  what.request.keyspace = keyspace;
  what.collections = large_collections::truncated;
  scanner pages{kv, what};
  uint64_t seen = 0;
  for (scan_page page; seen <= bytes && pages.next(page);) {
    error = page.code;
    if (!page.ok())
      return true;
    for (const auto& entry : page.entries) {
      seen += entry.key.size();
      for (const auto& value : entry.values)
        seen += value.size();
    }
  }
  return seen > bytes;
}

/// A cache cannot be scanned, so its last seconds of writes may be missed.
bool has_cached_items(const std::string& keyspace, const common_arguments& opts,
                      client& kv, errc& error) {
  auto status = kv.describe(opts.request);
  error = static_cast<errc>(status.code());
  for (const auto& x : status.keyspaces())
    if (x.name() == keyspace) {
      if (x.usage().keys() == 0 && !x.usage().complete())
        error = errc::unavailable;
      return x.usage().keys() != 0;
    }
  return true;
}

/// The partitions of a new cluster may still be electing their leaders.
bool has_more_than(uint64_t bytes, const core::keyspace& ks,
                   const common_arguments& opts, client& kv) {
  auto result = true;
  for (poll_schedule polls{std::chrono::milliseconds{250},
                           std::chrono::seconds{20}};
       polls.next();) {
    auto error = errc::none;
    result = ks.is_cache() ? has_cached_items(ks.name, opts, kv, error)
                           : scan_finds(bytes, ks.name, opts, kv, error);
    if (exit_code(error) != exits::unavailable)
      break;
  }
  return result;
}

bool is_near_quota(uint64_t quota_mb, const core::keyspace& ks,
                   const common_arguments& opts, client& kv) {
  constexpr uint64_t max_read_bytes = 8 << 20;
  auto threshold = (quota_mb << 20) / 2;
  auto status = kv.describe(opts.request);
  auto is_counted = false;
  for (const auto& x : status.keyspaces())
    if (x.name() == ks.name) {
      if (x.usage().bytes() > threshold)
        return true;
      is_counted = x.usage().complete();
    }
  return (!is_counted || threshold <= max_read_bytes)
         && has_more_than(std::min(threshold, max_read_bytes), ks, opts, kv);
}

bool is_near_stream_budget(const core::data_risk& risk,
                           const common_arguments& opts, client& kv) {
  auto status = kv.describe(opts.request);
  for (const auto& x : status.keyspaces())
    if (x.name() == risk.keyspace)
      return x.usage().stream_bytes() > (risk.quota_mb << 20) / 2;
  return true;
}

bool concerns_data(const core::data_risk& risk, const core::keyspace& ks,
                   const common_arguments& opts, client& kv) {
  using condition = core::data_risk::condition;
  switch (risk.when) {
    case condition::has_keys:
      return has_more_than(0, ks, opts, kv);
    case condition::is_near_quota:
      return is_near_quota(risk.quota_mb, ks, opts, kv);
    case condition::is_near_stream_budget:
      return is_near_stream_budget(risk, opts, kv);
    default:
      return true;
  }
}

std::vector<std::string> real_risks(const std::vector<core::data_risk>& risks,
                                    const core::epoch& next,
                                    const common_arguments& opts, client& kv) {
  std::vector<std::string> result;
  for (const auto& x : risks) {
    if (std::find(result.begin(), result.end(), x.text) != result.end())
      continue;
    const auto* ks = next.find_keyspace(x.keyspace);
    if (ks == nullptr || ks->removed || concerns_data(x, *ks, opts, kv))
      result.push_back(x.text);
  }
  return result;
}

failure judge_risks(const std::vector<std::string>& lines, bool is_dry_run,
                    const common_arguments& opts) {
  std::string text;
  for (const auto& line : lines)
    text += line + "; ";
  if (text.empty())
    return {};
  if (!is_dry_run)
    return {errc::change_refused, text + "add --delete-data to allow that"};
  print_warning(opts.command, text + "that needs --delete-data");
  return {};
}

/// `from` is a status or a request.
template <class Options>
void take_options(const Options& from, core::keyspace& out) {
  for (const auto& option : core::keyspace_options())
    if (auto text = find_option(from, option))
      option.store(out, *text);
}

/// The members' data centres and one keyspace.
core::epoch partial_epoch(const wire::StatusReply& status,
                          const std::string& keyspace) {
  core::epoch result;
  for (const auto& member : status.members())
    result.members.emplace_back().data_centre = member.data_centre();
  for (const auto& x : status.keyspaces())
    if (x.name() == keyspace) {
      result.keyspaces.emplace_back().name = keyspace;
      take_options(x, result.keyspaces.back());
    }
  return result;
}

} // namespace

std::vector<std::string> endangered_data(const cluster_plan& plan,
                                         const common_arguments& opts,
                                         client& kv) {
  return real_risks(plan.data_risks(), plan.epoch(), opts, kv);
}

failure
guard_change(const std::function<std::string(cluster_plan&)>& plan_change,
             bool is_dry_run, const common_arguments& opts, client& kv) {
  failure error;
  auto plan = cluster_plan::begin(opts, kv, error);
  // The cluster refuses a change for the same reasons as the plan, and says
  // why.
  if (!plan || !plan_change(*plan).empty())
    return error;
  return judge_risks(endangered_data(*plan, opts, kv), is_dry_run, opts);
}

failure guard_keyspace_change(const wire::KeyspaceRequest& request,
                              const common_arguments& opts, client& kv) {
  auto trial = request;
  trial.set_dry_run(true);
  // Sending the request reports a refusal, and continues a repeated change.
  if (auto reply = kv.change_keyspace(trial, opts.request); reply.code() != 0)
    return static_cast<errc>(reply.code()) == errc::change_refused
             ? failure{}
             : failure{static_cast<errc>(reply.code()), reply.text()};
  auto plan_change = [&request](cluster_plan& plan) {
    return plan.change_keyspace(request);
  };
  // Only these concern other keyspaces. A plan needs the role admin.
  if (request.has_serves() || request.together())
    return guard_change(plan_change, request.dry_run(), opts, kv);
  auto status = kv.describe(opts.request);
  if (status.code() != 0)
    return {static_cast<errc>(status.code()), status.text()};
  auto from = partial_epoch(status, request.name());
  auto to = from;
  for (auto& ks : to.keyspaces)
    take_options(request, ks);
  return judge_risks(real_risks(core::data_risks(from, to, {}), to, opts, kv),
                     request.dry_run(), opts);
}

} // namespace covey::client
