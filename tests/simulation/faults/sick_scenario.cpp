#include "covey/tests/simulation/faults/sick_scenario.hpp"

#include "covey/tests/simulation/faults/lasting_fault.hpp"
#include "covey/tests/simulation/world/sim_caller.hpp"
#include "covey/tests/simulation/world/transaction_workload.hpp"

#include <algorithm>

namespace covey::simulation {

namespace {

constexpr std::chrono::milliseconds probe_interval{250};
/// From the start of the fault until every request must succeed.
constexpr std::chrono::seconds outage_grace{5};
/// A node needs several samples to find that it is slow.
constexpr std::chrono::seconds slowness_grace{10};
/// In virtual time, a request through a sick node takes ten times as long.
constexpr uint64_t max_slowdown = 3;
constexpr uint64_t max_elections = 2;
/// The keyspace of `transaction_workload`.
constexpr auto probed_keyspace = "serial";

cluster_options draw_sick_cluster(sim_net& net, const scenario_options& options,
                                  lasting_fault::kind fault) {
  cluster_options result;
  result.planted = options.planted;
  auto is_small = fault != lasting_fault::kind::bridged_cut && net.chance(70);
  result.shape = make_layout(is_small ? 3 : 5, false, false);
  result.max_workers = net.chance(50) ? 1 : 3;
  result.piece_bytes = net.chance(25) ? tiny_piece_bytes : 0;
  result.flush_time = std::chrono::milliseconds{4};
  result.sorted_runs = fault == lasting_fault::kind::hung_reads
                       || fault == lasting_fault::kind::slow_reads;
  return result;
}

class sick_run {
public:
  sick_run(caf::actor_system& sys, sim_net& net,
           const scenario_options& options)
    : net_(net), kind_(static_cast<lasting_fault::kind>(
                   options.seed % lasting_fault::kinds)),
      cluster_(sys, net, draw_sick_cluster(net, options, kind_), guard_),
      caller_(sys, net, cluster_), transactions_(sys, net, cluster_, [] {}) {}

  scenario_result go() {
    net_.set_weather({0, 0, 10, std::chrono::milliseconds{5}, true});
    await_links();
    transactions_.start();
    net_.run_for(std::chrono::seconds{3});
    live_through_fault();
    transactions_.stop();
    await_links();
    for (auto& line : transactions_.check())
      result_.violations.push_back(std::move(line));
    for (const auto& line : guard_.violations())
      result_.violations.push_back(line);
    result_.puts = transactions_.sent();
    result_.acknowledged = transactions_.acknowledged();
    result_.digest = net_.digest();
    result_.steps = net_.steps();
    result_.virtual_us = net_.now_us();
    return std::move(result_);
  }

private:
  /// The outcomes of the probes of one phase.
  struct phase {
    std::vector<uint64_t> write_us;
    std::vector<std::string> failures;

    uint64_t median_us() {
      std::sort(write_us.begin(), write_us.end());
      return write_us.empty() ? UINT64_MAX : write_us[write_us.size() / 2];
    }
  };

  void await_links() {
    auto is_whole = [this] {
      return cluster_.connected();
    };
    if (!net_.run_until(is_whole, std::chrono::seconds{60}))
      result_.violations.emplace_back("the nodes do not connect");
  }

  /// The highest term of each partition.
  std::map<uint32_t, uint64_t> terms() const {
    std::map<uint32_t, uint64_t> result;
    for (host n = 0; n < cluster_.size(); ++n)
      for (const auto& x :
           cluster_.context(n).cluster.partition_hosts.replicas())
        result[x.partition] = std::max(result[x.partition], x.term);
    return result;
  }

  /// Most seeds draw a leader.
  host draw_victim() {
    auto result = static_cast<host>(net_.random()() % cluster_.size());
    auto replicas = cluster_.context(result).cluster.partition_hosts.replicas();
    return !replicas.empty() && net_.chance(75)
             ? replicas.front().leader.value_or(result)
             : result;
  }

  /// Makes one attempt at a write and a read in each keyspace.
  void probe(host via, const std::shared_ptr<phase>& out) {
    for (std::string keyspace : {probed_keyspace, lww_keyspace}) {
      // Leaderless requests are not relayed.
      if (keyspace == lww_keyspace && kind_ == lasting_fault::kind::bridged_cut)
        continue;
      auto key = "probe" + std::to_string(net_.random()() % 64);
      auto value = "probe " + std::to_string(++probes_);
      auto note
        = [=, began_us = net_.now_us()](bool writes, const auto& reply) {
            if (reply.code() != 0)
              out->failures.push_back(std::string{writes ? "a write" : "a read"}
                                      + " of " + keyspace + " through node "
                                      + std::to_string(via) + " at "
                                      + std::to_string(began_us / 1000)
                                      + " ms fails (" + reply.text() + ")");
            else if (writes && keyspace == probed_keyspace)
              out->write_us.push_back(net_.now_us() - began_us);
          };
      caller_.send(
        make_put(keyspace, key, value),
        [note](const wire::PutReply& x) {
          note(true, x);
        },
        via);
      caller_.send(
        make_get(keyspace, key),
        [note](const wire::GetReply& x) {
          note(false, x);
        },
        via);
    }
  }

  /// The result is complete once the caller has all replies.
  std::shared_ptr<phase> run_phase(std::chrono::seconds duration, host victim,
                                   lasting_fault* fault) {
    auto result = std::make_shared<phase>();
    for (auto end = net_.now() + duration; net_.now() < end;) {
      for (host n = 0; n < cluster_.size(); ++n)
        if (n != victim || (fault != nullptr && fault->spares_victim()))
          probe(n, result);
      if (fault != nullptr)
        fault->run_for(probe_interval);
      else
        net_.run_for(probe_interval);
    }
    return result;
  }

  void live_through_fault() {
    auto victim = draw_victim();
    auto healthy = run_phase(std::chrono::seconds{3}, victim, nullptr);
    caller_.await_replies();
    auto terms_before = terms();
    lasting_fault fault{net_, cluster_, kind_, victim};
    run_phase(fault.is_slowness() ? slowness_grace : outage_grace, victim,
              &fault);
    auto sick = run_phase(std::chrono::seconds{12}, victim, &fault);
    // The last probes must not be rescued by the end of the fault.
    fault.run_for(std::chrono::seconds{2});
    auto terms_after = terms();
    fault.end();
    auto complain = [&](const std::string& what) {
      result_.violations.push_back(what + " during " + fault.describe());
    };
    for (const auto& line : healthy->failures)
      result_.violations.push_back(line + " before the fault");
    for (const auto& line : sick->failures)
      complain(line);
    // With tiny pieces, the median of a healthy cluster varies as much.
    if (cluster_.options().piece_bytes == 0
        && sick->median_us() / max_slowdown > healthy->median_us())
      complain("the median write takes " + std::to_string(sick->median_us())
               + " us instead of " + std::to_string(healthy->median_us()));
    for (const auto& [partition, term] : terms_after)
      if (term > terms_before[partition] + max_elections)
        complain("partition " + std::to_string(partition) + " has "
                 + std::to_string(term - terms_before[partition])
                 + " elections");
  }

  sim_net& net_;
  lasting_fault::kind kind_;
  history log_{history_rules{}};
  witness guard_{log_};
  sim_cluster cluster_;
  sim_caller caller_;
  transaction_workload transactions_;
  uint64_t probes_ = 0;
  scenario_result result_;
};

} // namespace

scenario_result run_sick_scenario(caf::actor_system& sys, sim_net& net,
                                  const scenario_options& options) {
  return sick_run{sys, net, options}.go();
}

} // namespace covey::simulation
