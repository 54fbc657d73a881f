// Dials nodes for a client.

#pragma once

#include "covey/messages/handles.hpp"
#include "covey/messages/network/login_secret.hpp"
#include "covey/messages/network/tls_files.hpp"

#include <caf/actor_system.hpp>

#include <chrono>
#include <functional>
#include <string>

namespace covey::client {

/// Answers a dial within a second and a half, plain if there are no files. One
/// for each session: it ends by an exit message.
connector_actor spawn_lasting_dialer(caf::actor_system& sys,
                                     const network::tls_files& tls,
                                     const network::login_secret& login = {});

/// How much longer a dial may take because of its login.
std::chrono::milliseconds login_time(const network::login_secret& login);

/// Dials through what `spawn` gives, and through another one once that has
/// crashed: nobody supervises the actors of a client. Ends it with itself.
connector_actor spawn_lasting_dialer(caf::actor_system& sys,
                                     std::function<connector_actor()> spawn);

/// Why a dial failed, in a few words; `err` is what the request for it gave.
std::string dial_failure(const caf::error& err);

} // namespace covey::client
