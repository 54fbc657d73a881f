// Builds the epoch of a draft and checks what concerns several knobs.

#include "covey/core/base/name.hpp"
#include "covey/core/scaling/calendar.hpp"
#include "covey/runtime/config_cluster.hpp"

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
    auto joins = !config_.cluster.join.empty();
    if (joins)
      join_cluster();
    else
      add_members();
    check_address();
    check_http();
    check_autoscale();
    check_redis();
    check_security();
    if (!joins)
      add_keyspaces();
    check_combinations();
    if (epoch_complete_ && !joins)
      for (auto& line : core::validate(config_.epoch))
        problem(std::move(line));
    return std::move(problems_);
  }

private:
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
    if (x.port != 0
        && (x.port == config_.node.port || x.port == config_.http.port))
      problem("redis.port = " + std::to_string(x.port)
              + " is already used by node.port or http.port; choose a "
                "different port");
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

  void join_cluster() {
    config_.epoch.cluster = config_.cluster.name;
    config_.epoch.members.push_back(this_node());
    for (auto& text : config_.cluster.join)
      if (auto address = parse_address(text))
        config_.join.push_back(std::move(*address));
      else
        problem("cluster.join: " + to_string(text)
                + " is not HOST:PORT, as in 127.0.0.1:7101");
    if (!config_.cluster.members.empty())
      problem(
        "cluster.members and cluster.join are both set; use cluster.members on "
        "the founding nodes and only cluster.join on nodes added later");
    for (auto& keyspace : draft_.keyspaces)
      problem(std::string{keyspace_prefix} + keyspace.first
              + " cannot be combined with cluster.join; remove the section, "
                "because a joining node gets the keyspaces from the cluster");
  }

  void add_members() {
    if (!config_.cluster.replaces.empty())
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
      epoch.members.push_back(this_node());
    for (auto& m : epoch.members)
      m.id = core::initial_member_id(epoch.cluster, m.name);
    std::sort(epoch.members.begin(), epoch.members.end(),
              [](const core::member& x, const core::member& y) {
                return x.name < y.name;
              });
    if (epoch_complete_)
      find_this_node();
  }

  core::member this_node() const {
    auto& node = config_.node;
    core::member result;
    result.name = node.name;
    result.host = node.address;
    result.port = node.port;
    result.rack = node.rack;
    result.data_centre = node.data_centre;
    result.weight = node.weight;
    return result;
  }

  void find_this_node() {
    auto& node = config_.node;
    auto index = config_.epoch.find_member(node.name);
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
    agree("port", node.port, m.port);
    agree("rack", node.rack, m.rack);
    agree("data-centre", node.data_centre, m.data_centre);
    agree("weight", node.weight, m.weight);
  }

  static std::string text_of(const std::string& x) {
    return to_string(x);
  }

  static std::string text_of(uint32_t x) {
    return std::to_string(x);
  }

  /// Takes what the list of members says, unless [node] says otherwise.
  template <class T>
  void agree(const std::string& key, T& own, const T& listed) {
    auto knob = "node." + key;
    if (draft_.given.count(knob) == 0)
      own = listed;
    else if (own != listed)
      problem(knob + " = " + text_of(own) + " disagrees with cluster.members, "
              + "which says " + text_of(listed) + " for " + config_.node.name
              + "; make them the same");
  }

  void check_address() {
    auto& address = config_.node.address;
    if (!is_host(address))
      epoch_problem("node.address = " + to_string(address)
                    + " is not a host name or an IP address");
    else if (address == "0.0.0.0" || address == "::")
      problem("node.address = " + to_string(address)
              + " is a wildcard address; specify the address that peers and "
                "clients connect to");
    else if (!is_loopback(address) && config_.security.certificate.empty()
             && !config_.security.insecure)
      problem(
        "node.address = " + to_string(address)
        + " is not a loopback address, and without TLS anyone who can reach "
          "the port has full access; set security.certificate, key and "
          "ca-file, or accept the risk with security.insecure = true");
  }

  void check_http() {
    auto& [port, address] = config_.http;
    if (port == config_.node.port && address == config_.node.address)
      problem("http.port = " + std::to_string(port)
              + " is already used by node.port; choose a different port");
    if (!is_loopback(address))
      problem("http.address = " + to_string(address)
              + " is not a loopback address, and the HTTP port has no "
                "authentication; keep 127.0.0.1 and use a reverse proxy or an "
                "SSH tunnel for remote access");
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
    auto replicas = std::min(config_.epoch.members.size(), size_t{3});
    for (auto& [name, k] : keyspaces) {
      k.name = name;
      k.hash_tags = k.hash_tags || k.partitions > 1;
      if (k.replication.replicas() == 0)
        k.replication.total = static_cast<uint32_t>(replicas);
      config_.epoch.keyspaces.push_back(k);
    }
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
