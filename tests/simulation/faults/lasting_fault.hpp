// A fault that leaves a simulated node half alive until the fault is ended.

#pragma once

#include "covey/tests/simulation/world/sim_cluster.hpp"

namespace covey::simulation {

class lasting_fault {
public:
  enum class kind : uint8_t {
    hung_syncs,
    slow_syncs,
    hung_reads,
    slow_reads,
    slow_network,
    slow_processor,
    flapping,
    /// The line between the victim and one peer, in both directions or in one.
    cut_line,
    cut_outgoing,
    cut_incoming,
    /// Of five nodes, two are cut from two others, and the fifth reaches all.
    bridged_cut,
  };
  static constexpr uint64_t kinds = 11;

  /// The network and the cluster outlive this object.
  lasting_fault(sim_net& net, sim_cluster& cluster, kind what, host victim);
  ~lasting_fault();
  lasting_fault(const lasting_fault&) = delete;
  lasting_fault& operator=(const lasting_fault&) = delete;

  /// Runs the simulation, and keeps the fault going.
  void run_for(std::chrono::milliseconds duration);
  void end();

  /// Only lines are broken, so the victim must serve its clients too.
  bool spares_victim() const {
    return what_ >= kind::cut_line;
  }
  bool is_slowness() const {
    return what_ == kind::slow_syncs || what_ == kind::slow_reads
           || what_ == kind::slow_network || what_ == kind::slow_processor;
  }
  std::string describe() const;

private:
  sim_net::blockage block(caf::scheduled_actor& actor,
                          const caf::type_erased_tuple& message);
  /// Starts or ends one of the interruptions of a periodic fault.
  void interrupt();

  sim_net& net_;
  sim_cluster& cluster_;
  kind what_;
  host victim_;
  host peer_;
  bool has_ended_ = false;
  bool is_isolated_ = false;
  sim_net::time_point next_interruption_ = sim_net::time_point::max();
};

} // namespace covey::simulation
