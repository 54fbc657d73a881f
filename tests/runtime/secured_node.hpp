// One real node with TLS in this process, and raw CAF connections to it.

#pragma once

#include "covey/client/connection/actor_systems.hpp"
#include "covey/messages/network/dialer.hpp"
#include "covey/runtime/node.hpp"
#include "covey/tests/network/certificates.hpp"

#include <caf/scoped_actor.hpp>

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace covey::test {

/// Has the keyspaces "mine" and "other", and accepts clients without
/// certificates.
class secured_node {
public:
  /// Makes a client certificate for each name.
  explicit secured_node(const std::vector<std::string>& clients);

  /// "n1" is the node's own; an empty name gives only the CA.
  network::tls_files files_of(const std::string& name) const;
  runtime::node& node() {
    return *node_;
  }

  const uint16_t port;

private:
  certificate_folder folder_;
  std::unique_ptr<runtime::node> node_;
};

/// Sends any message to any actor of the node.
class raw_client {
public:
  raw_client(const secured_node& to, const std::string& certificate,
             const network::login_secret& login = {});
  ~raw_client();
  raw_client(const raw_client&) = delete;
  raw_client& operator=(const raw_client&) = delete;

  /// The response, or its error as a message. Nothing after `timeout`.
  std::optional<caf::message> ask(const caf::actor& to, caf::message request,
                                  caf::timespan timeout = patience);
  /// The next message that is no response.
  std::optional<caf::message> next_message();
  /// A handle of an actor that the node has never told this client of.
  caf::actor forge(const caf::strong_actor_ptr& local);

  static constexpr std::chrono::seconds patience{30};

private:
  client::borrowed_system system_;
  connector_actor dialer_;

public:
  caf::scoped_actor self;
  /// Null if the dial failed.
  caf::actor supervisor;
  caf::error dial_error;
};

} // namespace covey::test
