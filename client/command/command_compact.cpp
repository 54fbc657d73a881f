// covey compact: has the nodes erase deleted data, and lists where copies
// remain.

#include "covey/client/command/commands.hpp"
#include "covey/client/common/ask_members.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/polling.hpp"
#include "covey/client/common/progress_line.hpp"

#include <chrono>
#include <cstdio>

namespace covey::client {

namespace {

using compaction_clock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds compaction_poll{500};
/// For a node that does not respond, or reports an obstacle.
constexpr std::chrono::seconds compaction_patience{15};

/// Follows the erasure of one member.
struct compacting_member {
  /// Whether the next request must ask for an erasure.
  bool needs_request() const {
    return wanted == 0;
  }

  void note(wire::StatusReply reply, bool has_requested) {
    auto code = static_cast<errc>(reply.code());
    if (code != errc::none)
      return note_problem("it does not respond: " + reply.text());
    last = std::move(reply);
    const auto& x = last.erasure();
    if (has_requested)
      std::tie(wanted, run) = std::pair{x.wanted(), last.run()};
    // A restart abandons the erasure.
    if (last.run() != run || x.wanted() < wanted)
      wanted = 0;
    has_ended = wanted != 0 && x.ended() >= wanted;
    if (has_ended || x.obstacle().empty() || x.preparing()) {
      problem = has_ended ? x.obstacle() : "";
      healthy_at = compaction_clock::now();
    } else {
      note_problem(x.obstacle());
    }
  }

  void note_problem(std::string text) {
    problem = std::move(text);
    has_ended = compaction_clock::now() >= healthy_at + compaction_patience;
  }

  std::string name;
  node_address address;
  /// The number of the awaited erasure, within the boot generation `run`.
  uint64_t wanted = 0;
  uint64_t run = 0;
  wire::StatusReply last{};
  bool has_ended = false;
  std::string problem{};
  compaction_clock::time_point healthy_at = compaction_clock::now();
};

/// Returns the first refusal for lack of rights, if there is one.
std::optional<failure> poll_compactions(const options& opts,
                                        std::vector<compacting_member>& all) {
  for (auto requests : {false, true}) {
    std::vector<compacting_member*> asked;
    std::vector<node_address> addresses;
    for (auto& x : all)
      if (!x.has_ended && x.needs_request() == requests) {
        asked.push_back(&x);
        addresses.push_back(x.address);
      }
    wire::StatusRequest request;
    request.set_compact(requests);
    auto replies = ask_members(addresses, opts, opts.request.timeout, request);
    for (size_t i = 0; i < replies.size(); ++i) {
      if (auto code = static_cast<errc>(replies[i].code());
          code == errc::permission_denied)
        return failure{code, replies[i].text()};
      asked[i]->note(std::move(replies[i]), requests);
    }
  }
  return std::nullopt;
}

std::string compaction_progress(const std::vector<compacting_member>& all) {
  size_t ended = 0;
  size_t preparing = 0;
  uint64_t done = 0;
  uint64_t total = 0;
  for (const auto& x : all) {
    const auto& erasure = x.last.erasure();
    ended += x.has_ended ? 1 : 0;
    preparing += !x.has_ended && erasure.preparing() ? 1 : 0;
    done += erasure.preparing() ? 0 : erasure.done_bytes();
    total += erasure.preparing() ? 0 : erasure.total_bytes();
  }
  return std::to_string(ended) + " of " + std::to_string(all.size())
         + " nodes done, " + std::to_string(preparing)
         + " waiting for deletions, " + std::to_string(done >> 20) + " of "
         + std::to_string(total >> 20) + " MB rewritten";
}

void add_node_copies(const compacting_member& x,
                     std::vector<std::string>& out) {
  for (const auto& path : x.last.erasure().set_aside())
    out.push_back(x.name + " has an earlier copy of its data in " + path
                  + "; remove it once you no longer need it");
  for (const auto& statistic : x.last.statistics())
    if (statistic.name() == "hints.pending" && statistic.value() != 0)
      out.push_back(x.name + " has " + std::to_string(statistic.value())
                    + " hints for other members; repeat the command once they "
                      "are delivered");
}

std::vector<std::string>
remaining_copies(const wire::StatusReply& cluster,
                 const std::vector<compacting_member>& all) {
  std::vector<std::string> result;
  uint64_t retention_s = 0;
  for (const auto& x : all) {
    add_node_copies(x, result);
    retention_s = std::max(retention_s, x.last.erasure().result_retention_s());
  }
  if (static_cast<size_t>(cluster.members_size()) > all.size())
    result.emplace_back("the other members were not compacted");
  auto has_partitions = false;
  auto has_leaderless = false;
  for (const auto& ks : cluster.keyspaces()) {
    has_partitions = has_partitions || ks.partitions() != 0;
    has_leaderless
      = has_leaderless || (ks.partitions() == 0 && ks.cache_mb() == 0);
    if (ks.feed().content() == "new" || ks.feed().content() == "both")
      result.push_back("the change feed of keyspace " + ks.name()
                       + " keeps values for "
                       + std::to_string(ks.feed().retention_s()) + " s");
    else if (ks.feed().content() == "keys")
      result.push_back("the change feed of keyspace " + ks.name()
                       + " keeps key names for "
                       + std::to_string(ks.feed().retention_s()) + " s");
  }
  if (cluster.tables_size() != 0)
    result.emplace_back(
      "the streams of DynamoDB tables keep items for 24 hours");
  if (has_partitions)
    result.push_back(
      "linearizable keyspaces keep the replies to writes, such as "
      "GETDEL, usually for up to "
      + std::to_string((retention_s + 59) / 60) + " minutes");
  if (has_leaderless)
    result.emplace_back(
      "until they are purged, leaderless keyspaces keep the names of deleted "
      "keys, expired values, GETDEL and GETSET replies of up to 64 bytes, and "
      "values on any replica that has missed the delete");
  result.emplace_back("backups, restore points, exports and standbys keep what "
                      "they have copied");
  return result;
}

int report_compactions(const options& opts, const wire::StatusReply& cluster,
                       const std::vector<compacting_member>& all) {
  auto copies = remaining_copies(cluster, all);
  auto nodes = nlohmann::ordered_json::array();
  std::string text;
  size_t failed = 0;
  for (const auto& x : all) {
    failed += x.problem.empty() ? 0 : 1;
    nodes.push_back({{"name", x.name},
                     {"erased", x.problem.empty()},
                     {"problem", x.problem}});
    text
      += for_terminal(
           x.name + (x.problem.empty() ? ": erased" : ": NOT erased, because ")
           + x.problem)
         + '\n';
  }
  text += "Copies of deleted data may remain:\n";
  for (const auto& line : copies)
    text += "- " + for_terminal(line) + '\n';
  print(opts.json ? json_text({{"nodes", nodes}, {"copies", copies}}) + '\n'
                  : text);
  if (failed == 0)
    return exits::done;
  std::fprintf(stderr,
               "covey: compact: incomplete: %zu of %zu nodes have not erased. "
               "Fix the causes above, and repeat the command.\n",
               failed, all.size());
  return exits::unavailable;
}

} // namespace

int run_compact(const options& opts, client& kv) {
  auto cluster = kv.status(opts.request);
  if (auto code = static_cast<errc>(cluster.code()); code != errc::none)
    return report(opts.command, {code, cluster.text()});
  std::vector<compacting_member> all;
  for (const auto& m : cluster.members())
    if (opts.key.empty() || m.name() == opts.key)
      all.push_back(
        {m.name(), parse_node_address(m.address()).value_or(node_address{})});
  if (all.empty()) {
    std::fprintf(stderr,
                 "covey: compact: there is no member '%s'. Run 'covey members' "
                 "to list them.\n",
                 for_terminal(opts.key).c_str());
    return exits::usage;
  }
  progress_line progress;
  for (poll_schedule polls{compaction_poll}; polls.next();) {
    if (auto refusal = poll_compactions(opts, all)) {
      progress.clear();
      return report(opts.command, *refusal);
    }
    if (std::all_of(all.begin(), all.end(),
                    std::mem_fn(&compacting_member::has_ended)))
      break;
    if (progress.is_due())
      progress.show(compaction_progress(all));
  }
  progress.clear();
  return report_compactions(opts, cluster, all);
}

} // namespace covey::client
