// The port for peers and native clients, which spreads them over the workers.

#pragma once

#include "covey/messages/network/publication.hpp"
#include "covey/runtime/workers/worker_loops.hpp"

#include <cstdint>
#include <memory>
#include <string>

namespace covey::runtime {

/// The first bytes of a lane's connection, before TLS. They name the accepting
/// node's worker, and grant nothing.
std::string lane_preface(uint32_t worker);

/// Publishes the supervisor for as long as it lives. A lane goes to the worker
/// that it names, and any other connection to the worker with the fewest.
class native_port {
public:
  native_port(caf::actor_system& sys, const worker_loops& workers,
              network::middleman_config config,
              const supervisor_actor& supervisor);
  ~native_port();
  native_port(const native_port&) = delete;
  native_port& operator=(const native_port&) = delete;

  /// False if the address is in use or not of this machine.
  bool open(const std::string& address, uint16_t port);

private:
  class dispatcher;

  std::shared_ptr<dispatcher> dispatcher_;
  std::unique_ptr<network::publication> published_;
};

} // namespace covey::runtime
