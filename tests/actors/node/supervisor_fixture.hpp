// A supervisor of n1 whose children are the test's.

#pragma once

#include "covey/actors/node/supervisor.hpp"
#include "covey/tests/actors/fixture.hpp"

#include <caf/event_based_actor.hpp>

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace covey::test {

/// A child that does nothing but end when told to.
inline caf::behavior idle(caf::event_based_actor* self, std::string name,
                          std::vector<std::string>* ended) {
  self->attach_functor([name, ended](const caf::error&) {
    ended->push_back(name);
  });
  return {[](tick_atom) {}};
}

struct supervisor_fixture : node_fixture {
  using kind = child_spec::kind;
  using names = std::vector<std::string>;

  supervisor_fixture() {
    config.restarts = 2;
    config.window_ms = 1000;
    config.give_up = [this](const std::string& why) {
      gave_up.push_back(why);
    };
  }
  ~supervisor_fixture() override {
    kill(aut);
    for (const auto& [name, child] : current)
      caf::anon_send_exit(caf::actor_cast<caf::actor>(child),
                          caf::exit_reason::kill);
    sched.run();
  }
  void add(const std::string& name, bool essential = false) {
    add(name, kind::plain, 0, essential, [this, name] {
      return caf::actor_cast<caf::strong_actor_ptr>(
        sys.spawn(idle, name, &ended));
    });
  }
  void add(const std::string& name, kind role, core::member_index peer,
           bool essential, std::function<caf::strong_actor_ptr()> spawn) {
    config.children.push_back(
      {name, role, essential, peer,
       [this, name, spawn](const started_children& earlier) {
         auto child = spawn();
         started.push_back(name);
         earlier_of[name] = earlier;
         current[name] = child;
         return child;
       }});
  }
  template <class Handle>
  void add_played(const std::string& name, kind role, const Handle& handle,
                  core::member_index peer = 0) {
    add(name, role, peer, false, [handle] {
      return caf::actor_cast<caf::strong_actor_ptr>(handle);
    });
  }
  /// One that notes the number of each epoch that it is told of.
  void add_viewer(const std::string& name) {
    add(name, kind::plain, 0, false, [this, name] {
      auto behave = [this, name]() -> view_holder_actor::behavior_type {
        return {[this, name](view_atom, const view_ptr& next) {
          viewed.push_back(name + " " + std::to_string(next->id().number));
        }};
      };
      return caf::actor_cast<caf::strong_actor_ptr>(keep(sys.spawn(behave)));
    });
    config.children.back().holds_view = true;
  }
  void add_link(core::member_index m) {
    auto name = "link " + std::to_string(m);
    add(name, kind::link, m, false, [this, name] {
      return caf::actor_cast<caf::strong_actor_ptr>(
        sys.spawn(idle, name, &ended));
    });
  }
  void start() {
    aut = keep(sys.spawn(supervisor, config, node_context_ptr{node}));
    sched.run();
  }
  void start_abc() {
    add("a");
    add("b");
    add("c");
    start();
    started.clear();
  }
  void crash(const std::string& name) {
    kill(caf::actor_cast<caf::actor>(current[name]));
  }
  /// The answer to a drain; nothing while there is none.
  void drain() {
    auto* out = &drained;
    auto whom = aut;
    keep(sys.spawn([whom, out](caf::event_based_actor* asker) {
      asker->request(whom, caf::infinite, drain_atom::value)
        .then([out](bool clean) {
          *out = clean;
        });
    }));
    sched.run();
  }

  supervisor_config config;
  names started;
  names ended;
  names gave_up;
  names viewed;
  std::map<std::string, started_children> earlier_of;
  std::map<std::string, caf::strong_actor_ptr> current;
  std::optional<bool> drained;
  local_supervisor_actor aut;
};

} // namespace covey::test
