// The id by which CAF tells processes apart.

#pragma once

#include <caf/actor_system.hpp>

namespace covey {

/// CAF makes the id of a process of its network card and its process id, which
/// containers of one host may share. Two of one id take each other's answers
/// for their own; so this module of an actor system gives it a random one.
///
/// The id of a node's process also has a mark, which a client must not claim:
/// CAF would send it the messages for that node.
class random_node_id : public caf::actor_system::module {
public:
  explicit random_node_id(caf::actor_system& system) : system_(system) {}

  static module* make(caf::actor_system& system, caf::detail::type_list<>) {
    return new random_node_id{system};
  }

  /// Has the system that starts from `config` take the id of a node.
  static void mark_as_node(caf::actor_system_config& config);

  void init(caf::actor_system_config& config) override;
  id_t id() const override;
  void start() override {}
  void stop() override {}
  void* subtype_ptr() override {
    return this;
  }

private:
  caf::actor_system& system_;
};

bool is_id_of_node(const caf::node_id& id);

} // namespace covey
