#include "covey/runtime/ports/command_lists.hpp"

#include "covey/core/dynamodb/api/operations.hpp"
#include "covey/core/memcached/binary_protocol.hpp"
#include "covey/core/memcached/meta_protocol.hpp"
#include "covey/core/memcached/text_parser.hpp"

namespace covey::runtime {

namespace {

template <class Items, class Format>
std::string list_row(const std::string& title, const Items& xs, Format format) {
  std::string list;
  for (const auto& x : xs)
    list += (list.empty() ? "" : ", ") + format(x);
  return "| " + title + " | " + list + " |\n";
}

} // namespace

std::string dynamodb_operations_reference() {
  namespace api = core::dynamodb;
  auto name = [](const api::named_operation& x) {
    return std::string{x.name};
  };
  return "| Area | Operations |\n| --- | --- |\n"
         + list_row("Items", api::item_operations(), name)
         + list_row("PartiQL", api::partiql_operations(), name)
         + list_row("Tables", api::table_operations(), name)
         + list_row("Streams", api::stream_operations(), name);
}

std::string memcached_commands_reference() {
  namespace protocol = core::memcached;
  return "| Protocol | Commands |\n| --- | --- |\n"
         + list_row("Text", protocol::text_command_names(),
                    [](std::string_view x) {
                      return "`" + std::string{x} + "`";
                    })
         + list_row("Meta", protocol::meta_letters,
                    [](char x) {
                      return std::string{"`m"} + x + "`";
                    })
         + list_row("Binary; Q is the quiet form",
                    protocol::binary_command_names(), [](const std::string& x) {
                      return x;
                    });
}

} // namespace covey::runtime
