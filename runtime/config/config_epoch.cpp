// Builds the epoch of a draft and checks what concerns several knobs.

#include "covey/core/base/name.hpp"
#include "covey/core/cluster/changes/default_replication.hpp"
#include "covey/core/cluster/changes/keyspace_change.hpp"
#include "covey/core/cluster/scaling/calendar.hpp"
#include "covey/runtime/config/config_addresses.hpp"
#include "covey/runtime/config/config_cluster.hpp"

#include <algorithm>
#include <utility>

namespace covey::runtime {

namespace {

class completion {
public:
  explicit completion(config_draft& draft)
    : draft_(draft), config_(draft.config) {
    // nop
  }

  std::vector<std::string> run() {
    check_names();
    auto lists_members = !joins() || !config_.cluster.members.empty();
    add_join_addresses();
    if (lists_members)
      add_members();
    else
      refuse_keyspaces();
    for (auto& line : address_problems(config_))
      epoch_problem(std::move(line));
    check_autoscale();
    check_redis();
    check_security();
    if (lists_members) {
      add_keyspaces();
      choose_redis_policy();
    }
    check_memcached();
    check_dynamodb();
    check_combinations();
    if (epoch_complete_ && lists_members)
      for (auto& line : core::validate(config_.epoch))
        problem(std::move(line));
    if (joins())
      start_without_epoch();
    return std::move(problems_);
  }

private:
  bool joins() const {
    return !config_.cluster.join.empty();
  }

  void problem(std::string line) {
    problems_.push_back(std::move(line));
  }

  /// Reports a problem that leaves the epoch incomplete.
  void epoch_problem(std::string line) {
    epoch_complete_ = false;
    problem(std::move(line));
  }

  void check_name(const std::string& knob, const std::string& value) {
    if (!core::is_name(value))
      epoch_problem(knob + " = " + to_string(value)
                    + " is not a valid name; use 1 to 64 characters from A-Z "
                      "a-z 0-9 . _ -");
  }

  void check_names() {
    check_name("cluster.name", config_.cluster.name);
    auto& node = config_.node;
    for (auto& k : schema())
      if (k.required && draft_.given.count(k.section + "." + k.key) == 0)
        epoch_problem(k.section + "." + k.key + " is required; set it in ["
                      + k.section + "]");
    if (draft_.given.count("node.name") > 0)
      check_name("node.name", node.name);
    check_name("node.rack", node.rack);
    check_name("node.data-centre", node.data_centre);
    if (draft_.given.count("node.data-directory") > 0
        && node.data_directory.empty())
      problem("node.data-directory = \"\" is empty; specify a directory");
  }

  void check_redis() {
    const auto& x = config_.redis;
    if (x.databases.empty())
      problem("redis.databases is empty; list at least one keyspace");
    for (const auto& name : x.databases)
      check_name("redis.databases", name);
    if (x.sentinel_port != 0 && (x.port == 0 || x.port == x.sentinel_port))
      problem("redis.sentinel-port needs a redis.port with a different number; "
              "set both");
    if (x.cluster_port != 0
        && (x.port == 0 || x.cluster_port == x.port
            || x.cluster_port == x.sentinel_port))
      problem("redis.cluster-port needs a redis.port, and a number of its own; "
              "set both");
    if (x.port != 0
        && (x.port == config_.node.port || x.port == config_.http.port))
      problem("redis.port = " + std::to_string(x.port)
              + " is already used by node.port or http.port; choose a "
                "different port");
  }

  /// Null also if the `serves` of some keyspace overrides the port's setting.
  const core::keyspace* unsuitable_keyspace(const std::string& port,
                                            const std::string& name) const {
    for (const auto& ks : config_.epoch.keyspaces)
      if (ks.serves == port)
        return nullptr;
    const auto* ks = config_.epoch.find_keyspace(name);
    return ks != nullptr && !core::why_unsuitable(*ks, port).empty() ? ks
                                                                     : nullptr;
  }

  void check_memcached() {
    const auto& x = config_.memcached;
    check_name("memcached.keyspace", x.keyspace);
    if (x.port == 0)
      return;
    if (x.port == config_.node.port || x.port == config_.http.port
        || x.port == config_.redis.port)
      problem("memcached.port = " + std::to_string(x.port)
              + " is already used by node.port, http.port or redis.port; "
                "choose a different port");
    if (const auto* ks = unsuitable_keyspace("memcached", x.keyspace))
      problem("memcached.keyspace = " + to_string(x.keyspace)
              + " has the policy " + core::to_string(ks->policy)
              + "; name a keyspace with the policy cache or linearizable, or "
                "start a new node with --preset=memcached");
  }

  void check_dynamodb() {
    const auto& x = config_.dynamodb;
    check_name("dynamodb.keyspace", x.keyspace);
    if (x.port == 0)
      return;
    if (x.port == config_.node.port || x.port == config_.http.port
        || x.port == config_.redis.port || x.port == config_.memcached.port)
      problem("dynamodb.port = " + std::to_string(x.port)
              + " is already used by node.port, http.port, redis.port or "
                "memcached.port; choose a different port");
    if (unsuitable_keyspace("dynamodb", x.keyspace) != nullptr)
      problem("dynamodb.keyspace = " + to_string(x.keyspace)
              + " must be ordered and have no default TTL; give it policy = "
                "\"linearizable\", ordered = true and splits = \"auto\", or "
                "start a new node with --preset=dynamodb");
  }

  void check_autoscale() {
    const auto& x = config_.autoscale;
    for (const auto& text : x.calendar)
      if (!core::parse_calendar_entry(text))
        problem("autoscale.calendar: " + to_string(text)
                + " is not a valid entry; use the form \"mon-fri 08:00-18:00 "
                  "least 5\", \"sat,sun 00:00-24:00 most 4\" or \"daily "
                  "22:00-06:00 quiet\"");
    if (x.least_nodes > x.most_nodes)
      problem("autoscale.least-nodes = " + std::to_string(x.least_nodes)
              + " is above autoscale.most-nodes = "
              + std::to_string(x.most_nodes)
              + "; lower the first or raise the second");
  }

  void add_join_addresses() {
    for (auto& text : config_.cluster.join)
      if (auto address = parse_address(text))
        config_.join.push_back(std::move(*address));
      else
        problem("cluster.join: " + to_string(text)
                + " is not HOST:PORT, as in 127.0.0.1:7101");
  }

  /// The keyspaces of a preset are only for a founder.
  void refuse_keyspaces() {
    const auto& written = config_.written_settings;
    for (auto& keyspace : draft_.keyspaces) {
      auto section = std::string{keyspace_prefix} + keyspace.first;
      if (auto i = written.lower_bound(section + '.');
          i != written.end() && i->rfind(section + '.', 0) == 0)
        problem(section
                + " cannot be combined with cluster.join; remove the section, "
                  "because a joining node gets the keyspaces from the cluster");
    }
  }

  /// The node learns its epoch when it founds or joins the cluster.
  void start_without_epoch() {
    if (!config_.cluster.members.empty()) {
      config_.listed = config_.epoch.members;
      config_.founders = config_.epoch;
    }
    config_.epoch = {};
    config_.epoch.cluster = config_.cluster.name;
    config_.epoch.members.push_back(own_member(config_.node));
    config_.self = 0;
  }

  void add_members() {
    if (!config_.cluster.replaces.empty() && !joins())
      problem("cluster.replaces = " + to_string(config_.cluster.replaces)
              + " applies only to a joining node; also set cluster.join");
    auto& epoch = config_.epoch;
    epoch.id = {1, 1};
    epoch.cluster = config_.cluster.name;
    for (auto& text : config_.cluster.members) {
      core::member m;
      if (auto what = parse_member(text, m); !what.empty())
        epoch_problem("cluster.members: " + to_string(text) + " " + what);
      else
        epoch.members.push_back(std::move(m));
    }
    auto alone = config_.cluster.members.empty();
    if (alone)
      epoch.members.push_back(own_member(config_.node));
    for (auto& m : epoch.members)
      m.id = core::initial_member_id(epoch.cluster, m.name);
    std::sort(epoch.members.begin(), epoch.members.end(),
              [](const core::member& x, const core::member& y) {
                return x.name < y.name;
              });
    if (epoch_complete_)
      find_this_node();
  }

  void find_this_node() {
    auto& node = config_.node;
    auto index = config_.epoch.find_member(node.name);
    if (!index && joins()) {
      require_reachable_address();
      return;
    }
    if (!index) {
      std::string names;
      for (auto& m : config_.epoch.members)
        names += (names.empty() ? "" : ", ") + m.name;
      epoch_problem("node.name = " + to_string(node.name)
                    + " is not in cluster.members, which lists " + names);
      return;
    }
    config_.self = *index;
    auto& m = config_.epoch.members[*index];
    agree("address", node.address, m.host);
    auto is_mapped = node.announce_port != 0;
    agree("port", node.port, m.port, !is_mapped);
    agree("announce-port", node.announce_port,
          is_mapped ? m.port : uint16_t{0});
    // With cluster.join, founders tell each other where they are located.
    agree("rack", node.rack, m.rack, !joins());
    agree("data-centre", node.data_centre, m.data_centre, !joins());
    agree("weight", node.weight, m.weight, !joins());
  }

  /// The default would make remote founders connect to themselves.
  void require_reachable_address() {
    if (draft_.given.count("node.address") == 0
        && !is_loopback(config_.epoch.members.front().host))
      problem("node.address is required, because cluster.members does not list "
              + config_.node.name
              + "; set it to the address at which peers reach this node");
  }

  static std::string text_of(const std::string& x) {
    return to_string(x);
  }

  static std::string text_of(uint32_t x) {
    return std::to_string(x);
  }

  /// Takes what the list of members says, unless [node] has a value.
  template <class T>
  void agree(const std::string& key, T& own, const T& listed,
             bool must_match = true) {
    auto knob = "node." + key;
    if (draft_.given.count(knob) == 0)
      own = listed;
    else if (must_match && own != listed)
      problem(knob + " = " + text_of(own) + " disagrees with cluster.members, "
              + "which says " + text_of(listed) + " for " + config_.node.name
              + "; make them the same");
  }

  void check_security() {
    const auto& x = config_.security;
    if (x.certificate.empty() && x.key.empty() && x.ca_file.empty())
      return;
    for (auto& [name, value] :
         {std::pair{"certificate", &x.certificate}, std::pair{"key", &x.key},
          std::pair{"ca-file", &x.ca_file}})
      if (value->empty())
        problem(std::string{"security."} + name
                + " is missing; TLS requires certificate, key and ca-file");
  }

  void add_keyspaces() {
    auto& keyspaces = draft_.keyspaces;
    if (keyspaces.empty())
      keyspaces["default"];
    auto replicas
      = std::min(config_.epoch.members.size(), size_t{core::default_replicas});
    for (auto& [name, k] : keyspaces) {
      k.name = name;
      // Validation reports an explicit setting that contradicts these.
      auto section = "keyspaces." + name;
      if (draft_.given.count(section + ".transactions") == 0)
        k.layout.has_transactions = k.layout.is_ordered;
      if (draft_.given.count(section + ".splits") == 0)
        k.layout.may_split = k.layout.has_transactions;
      // A preset's value does not apply if the operator gives another policy.
      if (!k.is_linearizable()
          && config_.written_settings.count(section + ".stale-reads") == 0)
        k.stale_reads_ms = 0;
      k.hash_tags = k.hash_tags || k.has_slot_rules();
      if (k.replication.replicas() == 0)
        k.replication.total
          = k.is_cache() ? 1 : static_cast<uint32_t>(replicas);
      // With cluster.join, the list need not have the founders' data centres.
      if (auto error = core::check_leaders(k, config_.epoch.members);
          !error.empty() && epoch_complete_ && !joins())
        problem(std::move(error));
      config_.epoch.keyspaces.push_back(k);
    }
  }

  /// Whether a Redis port would serve the keyspace, and no setting chooses its
  /// policy. Only leaderless keyspaces have levels and write quorums.
  bool awaits_redis_policy(const core::keyspace& k) const {
    const auto& databases = config_.redis.databases;
    const core::keyspace plain;
    auto is_database
      = k.serves.empty()
          ? std::count(databases.begin(), databases.end(), k.name) > 0
          : core::database_of_port(k.serves).has_value();
    return is_database
           && draft_.given.count("keyspaces." + k.name + ".policy") == 0
           && k.default_read.level == plain.default_read.level
           && k.default_write.level == plain.default_write.level
           && k.strict_puts == plain.strict_puts
           && configured_ports(config_).memcached != k.name;
  }

  void choose_redis_policy() {
    auto& epoch = config_.epoch;
    auto other = epoch;
    auto is_served = config_.redis.port != 0;
    auto differs = false;
    for (auto& k : other.keyspaces)
      if (awaits_redis_policy(k)) {
        k.policy = core::conflict_policy::linearizable;
        is_served = is_served || !k.serves.empty();
        differs = true;
      }
    if (!differs || !epoch_complete_ || !core::validate(other).empty())
      return;
    if (is_served)
      std::swap(epoch, other);
    for (const auto& k : epoch.keyspaces)
      draft_.keyspaces[k.name].policy = k.policy;
    if (core::validate(other).empty())
      config_.other_first_epoch = std::move(other);
  }

  template <class T>
  void check_order(const std::string& low, T x, const std::string& high, T y) {
    if (x > y)
      problem(low + " = " + std::to_string(x) + " is above " + high + " = "
              + std::to_string(y) + "; lower the first or raise the second");
  }

  void check_combinations() {
    auto& limits = config_.limits;
    auto& links = config_.links;
    check_order("limits.default-timeout-ms", limits.default_timeout.count(),
                "limits.max-timeout-ms", limits.max_timeout.count());
    check_order("limits.client-inflight-requests",
                limits.client_inflight_requests, "limits.inflight-requests",
                limits.inflight_requests);
    check_order("limits.client-answer-mb", limits.client_answer_mb,
                "limits.answers-mb", limits.answers_mb);
    check_order("links.retry-min-ms", links.retry_min.count(),
                "links.retry-max-ms", links.retry_max.count());
    auto& gossip = config_.gossip;
    check_order("gossip.suspect-pause-ms", gossip.suspect_pause.count(),
                "gossip.accuse-pause-ms", gossip.accuse_pause.count());
    check_order("gossip.probe-ms", gossip.probe.count(), "gossip.heartbeat-ms",
                gossip.heartbeat.count());
    if (links.timeout < 2 * links.heartbeat)
      problem(
        "links.timeout-ms = " + std::to_string(links.timeout.count())
        + " is below twice links.heartbeat-ms = "
        + std::to_string(links.heartbeat.count())
        + ", so healthy peers would be considered down; raise the timeout");
    if (auto kb = config_.storage.leaf_page_kb; kb % 4 != 0)
      problem("storage.leaf-page-kb = " + std::to_string(kb)
              + " is not a multiple of 4 (kilobytes)");
  }

  config_draft& draft_;
  node_config& config_;
  bool epoch_complete_ = true;
  std::vector<std::string> problems_;
};

} // namespace

std::vector<std::string> complete(config_draft& draft) {
  return completion{draft}.run();
}

} // namespace covey::runtime
