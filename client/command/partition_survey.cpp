#include "covey/client/command/partition_survey.hpp"

#include "covey/client/common/ask_members.hpp"
#include "covey/client/common/keyspace_list.hpp"
#include "covey/client/common/table.hpp"
#include "covey/messages/status/change_obstacles.hpp"
#include "covey/messages/status/unused_database.hpp"

#include <algorithm>
#include <numeric>

namespace covey::client {

namespace {

using partition_status = wire::PartitionStatus;

constexpr auto survey_timeout = std::chrono::milliseconds{2000};
constexpr size_t max_problem_lines = 10;
constexpr size_t max_load_rows = 10;
/// A follower that lacks more entries would delay commits if they needed it.
constexpr uint64_t max_voter_lag = 1000;

/// Appends "keyspace K WHAT in 2 of 8 partitions" unless `n` is 0.
void describe_count(const std::string& keyspace,
                    const std::vector<partition_status>& partitions,
                    const std::string& what, size_t n,
                    std::vector<std::string>& out) {
  if (n != 0)
    out.push_back("keyspace " + keyspace + ' ' + what + " in "
                  + std::to_string(n) + " of "
                  + std::to_string(partitions.size()) + " partitions");
}

template <class Predicate>
void describe_matches(const std::string& keyspace,
                      const std::vector<partition_status>& partitions,
                      const std::string& what, Predicate matches,
                      std::vector<std::string>& out) {
  auto n = std::count_if(partitions.begin(), partitions.end(), matches);
  describe_count(keyspace, partitions, what, static_cast<size_t>(n), out);
}

std::string omitted_line(size_t count, size_t shown) {
  return count <= shown
           ? ""
           : '(' + std::to_string(count - shown) + " more with --json)\n";
}

/// For the end of a line about a split or merge of `source`, which may be null.
std::string wait_suffix(const partition_status* source) {
  auto wait = source != nullptr ? split_wait(*source) : "";
  return wait.empty() ? wait : "; " + wait;
}

} // namespace

partition_survey::partition_survey(const wire::StatusReply& first)
  : table_(first), locations_(first) {
  for (const auto& m : first.members())
    data_centres_.insert(m.data_centre());
  for (const auto& k : first.keyspaces())
    if (k.has_split() || k.has_merge())
      splits_[k.name()] = k;
  add(first);
}

void partition_survey::add(const wire::StatusReply& reply) {
  if (reply.code() != 0)
    return;
  auto& totals = members_[reply.node()];
  totals.replicas = static_cast<uint64_t>(reply.partitions_size());
  totals.elections = statistic_named(reply, "raft.elections");
  totals.damaged_ranges = statistic_named(reply, "engine.damaged_ranges");
  totals.lost_ranges = statistic_named(reply, "engine.lost_ranges");
  totals.has_certificate_mismatch
    = statistic_named(reply, "security.certificate_mismatch") != 0;
  totals.old_directories
    = {reply.erasure().set_aside().begin(), reply.erasure().set_aside().end()};
  table_.add(reply);
  for (const auto& x : reply.partitions())
    if (x.has_copy())
      followed_[{x.keyspace(), x.partition(), reply.node()}] = x.leader();
}

std::string
partition_survey::keyspace_table(const std::set<std::string>& unused) const {
  table result{{"LINEARIZABLE", "PARTITIONS", "HEALTHY", "RECONFIGURING",
                "DEGRADED", "NO LEADER"},
               {1, 2, 3, 4, 5}};
  for (const auto& [name, partitions] : table_.keyspaces()) {
    if (unused.count(name) != 0)
      continue;
    std::map<std::string, size_t> counts;
    for (const auto& x : partitions)
      ++counts[partition_state(x)];
    std::vector row{name, std::to_string(partitions.size())};
    for (const auto* state :
         {"healthy", "reconfiguring", "degraded", "leaderless"})
      row.push_back(std::to_string(counts[state]));
    result.add(std::move(row));
  }
  return result.str();
}

std::string partition_survey::member_table() const {
  std::map<std::string, uint64_t> leads;
  std::map<std::string, uint64_t> lags;
  for (const auto& [name, partitions] : table_.keyspaces())
    for (const auto& x : partitions) {
      ++leads[x.leader()];
      for (const auto& follower : x.followers()) {
        auto& lag = lags[follower.name()];
        lag = std::max(lag, follower.lag());
      }
    }
  auto rows = members_;
  for (const auto& [name, lag] : lags)
    rows[name];
  table result{{"RAFT ON", "REPLICAS", "LEADS", "MAX LAG", "ELECTIONS"},
               {1, 2, 3, 4}};
  for (const auto& [name, totals] : rows) {
    auto responded = members_.count(name) != 0;
    result.add({name, responded ? std::to_string(totals.replicas) : "-",
                std::to_string(leads[name]), std::to_string(lags[name]),
                responded ? std::to_string(totals.elections) : "-"});
  }
  return result.str();
}

nlohmann::ordered_json partition_survey::leaders_json() const {
  auto result = nlohmann::ordered_json::array();
  for (const auto& [name, partitions] : table_.keyspaces()) {
    std::map<std::string, size_t> counts;
    for (const auto& data_centre : data_centres_)
      counts[data_centre] = 0;
    size_t misplaced = 0;
    for (const auto& x : partitions) {
      if (auto i = counts.find(locations_.data_centre_of(x.leader()));
          i != counts.end() && !x.leader().empty())
        ++i->second;
      misplaced += locations_.better_data_centre(x).empty() ? 0 : 1;
    }
    result.push_back({{"keyspace", name},
                      {"by_data_centre", counts},
                      {"misplaced", misplaced}});
  }
  return result;
}

std::string
partition_survey::leader_table(const std::set<std::string>& unused) const {
  if (data_centres_.size() < 2)
    return {};
  std::vector<std::string> head{"LEADERS OF"};
  head.insert(head.end(), data_centres_.begin(), data_centres_.end());
  head.emplace_back("MISPLACED");
  std::vector<size_t> numbers(head.size() - 1);
  std::iota(numbers.begin(), numbers.end(), size_t{1});
  table result{head, numbers};
  for (const auto& keyspace : leaders_json()) {
    std::vector row{keyspace["keyspace"].get<std::string>()};
    if (unused.count(row.front()) != 0)
      continue;
    for (const auto& count : keyspace["by_data_centre"])
      row.push_back(count.dump());
    row.push_back(keyspace["misplaced"].dump());
    result.add(std::move(row));
  }
  return '\n' + result.str();
}

std::string
partition_survey::load_table(const std::set<std::string>& unused) const {
  std::vector<const partition_status*> rows;
  for (const auto& [name, partitions] : table_.keyspaces())
    for (const auto& x : partitions)
      if (!x.leader().empty() && unused.count(name) == 0)
        rows.push_back(&x);
  if (rows.empty())
    return {};
  // A partition whose keys stay locked may be idle for that very reason.
  auto rank = [](const partition_status* x) {
    return std::tuple{x->oldest_lock_ms() / 1000, x->cost_us(), x->bytes()};
  };
  std::stable_sort(rows.begin(), rows.end(), [&rank](auto* x, auto* y) {
    return rank(x) > rank(y);
  });
  table result{{"PARTITION", "LEADER", "COST", "SIZE", "LOCKED KEYS",
                "OLDEST LOCK", "ABORTS"},
               {2, 3, 4, 5, 6}};
  for (size_t i = 0; i < std::min(rows.size(), max_load_rows); ++i) {
    const auto& x = *rows[i];
    result.add({x.keyspace() + '/' + std::to_string(x.partition()), x.leader(),
                show_microseconds(x.cost_us()) + "/s",
                show_bytes(x.bytes(), 1024), std::to_string(x.locked_keys()),
                x.prepared_parts() == 0
                  ? "-"
                  : show_microseconds(x.oldest_lock_ms() * 1000),
                std::to_string(x.aborts())});
  }
  return '\n' + result.str() + omitted_line(rows.size(), max_load_rows);
}

std::vector<std::string> partition_survey::damage_warnings() const {
  std::vector<std::string> result;
  for (const auto& [name, totals] : members_)
    if (totals.lost_ranges != 0)
      result.push_back(
        name
        + " has a damaged block of which no reachable replica has a "
          "good copy, and its log names the keys; start any member "
          "that is down, or restore the keyspace from a backup");
    else if (totals.damaged_ranges != 0)
      result.push_back(name
                       + " is repairing a damaged block; if this lasts, start, "
                         "replace or remove any member that is down");
  for (const auto& [name, totals] : members_)
    for (const auto& path : totals.old_directories)
      result.push_back((name + " keeps its old data directory ").append(path)
                       + ", which may hold writes that no other replica has; "
                         "check your data, and then delete it");
  return result;
}

std::vector<std::string> partition_survey::certificate_warnings() const {
  std::vector<std::string> result;
  for (const auto& [name, totals] : members_)
    if (totals.has_certificate_mismatch)
      result.push_back("the certificate of " + name
                       + " is not valid for the address that it gives to "
                         "clients; its log has the 'covey certs' command that "
                         "adds the address");
  return result;
}

std::string partition_survey::problem_lines() const {
  std::vector<std::string> lines;
  // Partitions that serve nothing come first. The preset's many Redis databases
  // are mostly unused, and must not displace the other keyspaces.
  for (auto has_leader : {false, true})
    for (auto is_database : {false, true})
      for (const auto& [name, partitions] : table_.keyspaces())
        for (const auto& x : partitions) {
          if (x.leader().empty() == has_leader
              || (database_number(name) > 0) != is_database)
            continue;
          auto problem = partition_remarks(x, locations_.better_data_centre(x));
          if (!problem.empty())
            lines.push_back(name + '/' + std::to_string(x.partition()) + ": "
                            + std::move(problem) + '\n');
        }
  std::string result = lines.empty() ? "" : "\n";
  for (size_t i = 0; i < std::min(lines.size(), max_problem_lines); ++i)
    result += lines[i];
  return result + omitted_line(lines.size(), max_problem_lines);
}

std::string
partition_survey::split_progress(const std::string& keyspace) const {
  auto found = splits_.find(keyspace);
  if (found == splits_.end())
    return {};
  if (const auto& merge = found->second.merge(); found->second.has_merge())
    return keyspace + '/' + std::to_string(merge.source())
           + (merge.published() ? ": merged" : ": merging") + " into partition "
           + std::to_string(merge.target())
           + (merge.published()
                ? ", and about to be deleted"
                : wait_suffix(table_.find(keyspace, merge.source())));
  const auto& split = found->second.split();
  const auto* source = table_.find(keyspace, split.source());
  auto known = source != nullptr ? *source : partition_status{};
  return keyspace + '/' + std::to_string(split.source()) + ": splitting "
         + split_point(found->second) + ", "
         + std::to_string(known.split_bytes() >> 20) + " MB read"
         + (split.restarts() > 0
              ? " in attempt " + std::to_string(split.restarts() + 1)
              : "")
         + wait_suffix(source);
}

std::string partition_survey::split_obstacle(const std::string& keyspace,
                                             uint32_t partition) const {
  const auto* found = table_.find(keyspace, partition);
  return found != nullptr ? found->split_obstacle() : std::string{};
}

std::string partition_survey::text(const std::set<std::string>& unused) const {
  if (empty())
    return {};
  auto result = '\n' + keyspace_table(unused) + '\n' + member_table()
                + leader_table(unused) + load_table(unused) + problem_lines();
  result += splits_.empty() ? "" : "\n";
  for (const auto& [name, split] : splits_)
    result += split_progress(name) + '\n';
  return result;
}

nlohmann::ordered_json partition_survey::json() const {
  auto result = nlohmann::ordered_json::array();
  for (const auto& [name, partitions] : table_.keyspaces())
    for (const auto& x : partitions) {
      auto followers = nlohmann::ordered_json::array();
      for (const auto& follower : x.followers())
        followers.push_back(
          {{"name", follower.name()},
           {"lag", follower.lag()},
           {"responds", follower.responds()},
           {"receives_snapshot", follower.receives_snapshot()}});
      result.push_back(
        {{"keyspace", name},
         {"partition", x.partition()},
         {"state", partition_state(x)},
         {"leader", x.leader()},
         {"term", x.term()},
         {"applied", x.applied()},
         {"voter_count", x.voter_count()},
         {"voters",
          std::vector<std::string>{x.voters().begin(), x.voters().end()}},
         {"followers", followers},
         {"split_bytes", x.split_bytes()},
         {"split_obstacle", x.split_obstacle()},
         {"split_awaits_snapshots", x.split_awaits_snapshots()},
         {"split_awaits_locks", x.split_awaits_locks()},
         {"leader_data_centre", locations_.data_centre_of(x.leader())},
         {"better_data_centre", locations_.better_data_centre(x)},
         {"cost_us", x.cost_us()},
         {"bytes", x.bytes()},
         {"prepared_parts", x.prepared_parts()},
         {"locked_keys", x.locked_keys()},
         {"oldest_lock_ms", x.oldest_lock_ms()},
         {"aborts", x.aborts()}});
    }
  return result;
}

std::vector<std::string> partition_survey::leaderless() const {
  std::vector<std::string> result;
  for (const auto& [name, partitions] : table_.keyspaces())
    describe_matches(
      name, partitions, "has no leader",
      [](const partition_status& x) {
        return x.leader().empty();
      },
      result);
  return result;
}

bool partition_survey::has_lag() const {
  for (const auto& [name, partitions] : table_.keyspaces())
    for (const auto& x : partitions)
      for (const auto& follower : x.followers())
        if (follower.lag() != 0)
          return true;
  return false;
}

bool partition_survey::is_serving(const partition_status& x,
                                  const std::string& name,
                                  const partition_survey& earlier) const {
  if (name == x.leader())
    return true;
  // The leader of an idle partition sends nothing, and so misses no response.
  auto own = followed_.find({x.keyspace(), x.partition(), name});
  if (own == followed_.end() || own->second != x.leader())
    return false;
  const auto* before = earlier.table_.find(x.keyspace(), x.partition());
  auto since
    = x.applied()
      - std::min(x.applied(), before != nullptr ? before->applied() : 0);
  return std::any_of(x.followers().begin(), x.followers().end(),
                     [&](const partition_status::Follower& f) {
                       return f.name() == name && f.responds()
                              && !f.receives_snapshot()
                              && f.lag() <= std::min(since, max_voter_lag);
                     });
}

std::vector<std::string> partition_survey::objections_to_stopping(
  const std::string& member, const partition_survey& earlier) const {
  auto result = leaderless();
  for (const auto& [name, partitions] : table_.keyspaces()) {
    describe_matches(
      name, partitions, "is changing voters",
      [](const partition_status& x) {
        return !x.leader().empty() && x.reconfiguring();
      },
      result);
    std::map<std::string, size_t> not_serving;
    size_t needed = 0;
    for (const auto& x : partitions) {
      if (x.leader().empty())
        continue;
      uint32_t serving = 0;
      for (const auto& voter : x.voters())
        if (voter != member && is_serving(x, voter, earlier))
          ++serving;
        else if (voter != member)
          ++not_serving[voter];
      needed += 2 * serving <= x.voter_count() ? 1 : 0;
    }
    describe_count(name, partitions, "needs " + member + " for a majority",
                   needed, result);
    for (const auto& [voter, n] : not_serving)
      describe_count(name, partitions, "has no working replica on " + voter, n,
                     result);
  }
  return result;
}

partition_survey survey_partitions(const options& opts,
                                   const wire::StatusReply& first,
                                   bool asks_always) {
  partition_survey result{first};
  if (result.empty() && !asks_always)
    return result;
  std::vector<node_address> others;
  for (const auto& m : first.members())
    if (auto address = parse_node_address(m.address());
        address && m.up() && m.name() != first.node())
      others.push_back(*address);
  for (const auto& reply : ask_members(
         others, opts, std::min(survey_timeout, opts.request.timeout)))
    result.add(reply);
  return result;
}

} // namespace covey::client
