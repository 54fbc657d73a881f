#include "covey/tests/simulation/faults/lasting_fault.hpp"

#include "covey/actors/linearizable/partition_helper.hpp"
#include "covey/actors/node/disk_jobs.hpp"

#include <algorithm>
#include <array>
#include <numeric>

namespace covey::simulation {

namespace {

constexpr std::array<const char*, lasting_fault::kinds> lasting_fault_names{
  "hung syncs",          "slow syncs",          "hung reads",      "slow reads",
  "slow network",        "a slow processor",    "a flapping line", "a cut line",
  "a cut outgoing line", "a cut incoming line", "a bridged cut"};

std::chrono::milliseconds between_ms(sim_net& net, uint64_t least,
                                     uint64_t most) {
  return std::chrono::milliseconds(least + net.random()() % (most - least));
}

/// A handler takes no virtual time, so this times the job in its place.
std::shared_ptr<void> time_disk_job(sim_net& net, shared_job_meter& meter) {
  auto now_ms = [&net] {
    return static_cast<uint64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(
        net.now().time_since_epoch())
        .count());
  };
  meter.lock()->begin(now_ms());
  // With a later end, the meter takes the handler's own job for a part of this.
  return {nullptr, [&meter, now_ms, began_ms = now_ms()](void*) {
            meter.lock()->end(began_ms, now_ms() + 1);
          }};
}

} // namespace

lasting_fault::lasting_fault(sim_net& net, sim_cluster& cluster, kind what,
                             host victim)
  : net_(net), cluster_(cluster), what_(what), victim_(victim),
    peer_(static_cast<host>((victim + 1 + net.random()() % (cluster.size() - 1))
                            % cluster.size())) {
  net.note(describe() + " begins");
  net.set_blocker([this](host n, auto& actor, const auto& message) {
    return n == victim_ && !has_ended_ ? block(actor, message)
                                       : sim_net::blockage{};
  });
  if (what == kind::cut_line || what == kind::cut_outgoing)
    net.cut(victim, peer_);
  if (what == kind::cut_line || what == kind::cut_incoming)
    net.cut(peer_, victim);
  if (what == kind::bridged_cut) {
    std::vector<host> order(cluster.size());
    std::iota(order.begin(), order.end(), 0);
    std::shuffle(order.begin(), order.end(), net.random());
    for (auto near : {order.at(0), order.at(1)})
      for (auto far : {order.at(2), order.at(3)}) {
        net.cut(near, far);
        net.cut(far, near);
      }
  }
  if (what == kind::slow_processor || what == kind::flapping)
    next_interruption_ = net.now();
  // The round trip stays below the timeout of the links.
  auto lag = between_ms(net, 150, 350);
  for (host n = 0; what == kind::slow_network && n < cluster.size(); ++n) {
    net.slow_link(victim, n, lag);
    net.slow_link(n, victim, lag);
  }
}

lasting_fault::~lasting_fault() {
  net_.set_blocker({});
}

sim_net::blockage lasting_fault::block(caf::scheduled_actor& actor,
                                       const caf::type_erased_tuple& message) {
  auto& disk = cluster_.context(victim_).disk;
  auto duration = [this] {
    return what_ == kind::hung_syncs || what_ == kind::hung_reads
             ? std::chrono::hours{1}
             : between_ms(net_, 400, 1200);
  };
  if (what_ == kind::hung_syncs || what_ == kind::slow_syncs) {
    // As in `flush_when_idle`.
    if (actor.name() == std::string_view{"flusher"}
        && (message.match_elements<go_atom>() || actor.mailbox().size() == 1))
      return {duration(), time_disk_job(net_, disk.syncs)};
  } else if (what_ == kind::hung_reads || what_ == kind::slow_reads) {
    const auto* job = message.match_elements<partition_job>()
                        ? &message.get_as<partition_job>(0)
                        : nullptr;
    if (job != nullptr && (job->is_upkeep || job->is_long))
      return {duration(), nullptr};
    if (job != nullptr || message.match_elements<keys_query>())
      return {duration(), time_disk_job(net_, disk.reads)};
  }
  return {};
}

void lasting_fault::interrupt() {
  if (what_ == kind::slow_processor) {
    auto pause = between_ms(net_, 300, 450);
    net_.freeze(victim_, pause);
    next_interruption_ += pause + std::chrono::milliseconds{30};
    return;
  }
  net_.heal();
  is_isolated_ = !is_isolated_;
  for (host n = 0; is_isolated_ && n < cluster_.size(); ++n) {
    net_.cut(victim_, n);
    net_.cut(n, victim_);
  }
  next_interruption_ += between_ms(net_, 1500, 5000);
}

void lasting_fault::run_for(std::chrono::milliseconds duration) {
  for (auto end = net_.now() + duration; net_.now() < end;) {
    if (net_.now() >= next_interruption_)
      interrupt();
    net_.run_for(std::chrono::milliseconds{5});
  }
}

void lasting_fault::end() {
  net_.note(describe() + " ends");
  has_ended_ = true;
  next_interruption_ = sim_net::time_point::max();
  net_.heal();
  net_.thaw();
  // The blocked jobs must end while this object exists.
  net_.run_for(std::chrono::milliseconds{100});
}

std::string lasting_fault::describe() const {
  std::string name = lasting_fault_names.at(static_cast<size_t>(what_));
  if (what_ == kind::bridged_cut)
    return name;
  return name + " at node " + std::to_string(victim_)
         + (spares_victim() ? " with node " + std::to_string(peer_) : "");
}

} // namespace covey::simulation
