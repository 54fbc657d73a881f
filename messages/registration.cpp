#include "covey/messages/registration.hpp"

#include "covey/messages/errors.hpp"
#include "covey/messages/handles.hpp"
#include "covey/messages/random_node_id.hpp"

namespace covey {

system_config::system_config() {
  load<random_node_id>();
  add_message_types<caf::id_block::covey>();
  // A node closes connections that are silent for 15 s.
  set("middleman.heartbeat-interval", caf::timespan{std::chrono::seconds{1}});
  // The one-argument overload of 0.17.6 does not compile.
  add_error_category(caf::atom("covey"), render_error);
}

} // namespace covey
