#include "covey/client/connection/actor_systems.hpp"

#include "covey/messages/registration.hpp"

#include <caf/io/middleman.hpp>

#include <algorithm>
#include <chrono>
#include <mutex>
#include <stdexcept>
#include <string>
#include <vector>

namespace covey::client {

namespace {

// With one connection a request is mostly waiting for threads to wake up: few
// threads that share one queue halve its latency, and its CPU time, against
// CAF's defaults, whose idle workers spin. The heartbeats notice a frozen node
// well within the default timeout.
struct config : system_config {
  config() {
    load<caf::io::middleman>();
    set("scheduler.policy", caf::atom("sharing"));
    set("scheduler.max-threads", size_t{1});
    set("middleman.workers", size_t{0});
    set("middleman.connection-timeout",
        caf::timespan{std::chrono::milliseconds{2500}});
  }
};

// Each has threads of its own: who makes ever more clients hears of it before
// the machine runs out of them.
constexpr size_t most_systems = 250;

struct configured_system {
  network::tls_files tls;
  network::login_secret login;
  bool is_lent = false;
  config settings;
  caf::actor_system system{settings};
};

// Lives as long as the process, so that threads may use it while it ends.
struct pool {
  static pool& instance() {
    static auto* the_one = new pool;
    return *the_one;
  }

  configured_system& add();

  std::mutex mutex;
  std::vector<std::unique_ptr<configured_system>> all;
};

configured_system& pool::add() {
  if (all.size() >= most_systems)
    throw std::runtime_error{"too many clients in this process; the limit is "
                             + std::to_string(most_systems)
                             + ": share one client between threads"};
  all.push_back(std::make_unique<configured_system>());
  return *all.back();
}

} // namespace

void give_back::operator()(caf::actor_system* system) const {
  auto& systems = pool::instance();
  std::lock_guard<std::mutex> guard{systems.mutex};
  for (auto& x : systems.all)
    if (&x->system == system)
      x->is_lent = false;
}

borrowed_system borrow_system(const network::tls_files& tls,
                              const network::login_secret& login) {
  auto& systems = pool::instance();
  std::lock_guard<std::mutex> guard{systems.mutex};
  auto idle
    = std::find_if(systems.all.begin(), systems.all.end(), [&](const auto& x) {
        return !x->is_lent && x->tls == tls && x->login.user == login.user
               && x->login.password == login.password;
      });
  auto& lent = idle != systems.all.end() ? **idle : systems.add();
  lent.tls = tls;
  lent.login = login;
  lent.is_lent = true;
  return borrowed_system{&lent.system};
}

} // namespace covey::client
