#include "covey/runtime/memcached/commands_reference.hpp"

#include "covey/core/memcached/binary_protocol.hpp"
#include "covey/core/memcached/meta_protocol.hpp"
#include "covey/core/memcached/text_parser.hpp"
#include "covey/runtime/ports/reference_row.hpp"

namespace covey::runtime {

std::string memcached_commands_reference() {
  namespace protocol = core::memcached;
  auto text = [](std::string_view x) {
    return "`" + std::string{x} + "`";
  };
  auto meta = [](char letter) {
    return std::string{"`m"} + letter + "`";
  };
  auto binary = [](const std::string& x) {
    return x;
  };
  return "| Protocol | Commands |\n| --- | --- |\n"
         + reference_row("Text", protocol::text_command_names(), text)
         + reference_row("Meta", protocol::meta_letters, meta)
         + reference_row("Binary; Q is the quiet form",
                         protocol::binary_command_names(), binary);
}

} // namespace covey::runtime
