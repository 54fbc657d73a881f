#include "covey/messages/errors.hpp"

#include <caf/deep_to_string.hpp>
#include <caf/message.hpp>

namespace covey {

std::string render_error(uint8_t code, caf::atom_value,
                         const caf::message& context) {
  return "covey." + to_string(static_cast<errc>(code)) + to_string(context);
}

} // namespace covey
