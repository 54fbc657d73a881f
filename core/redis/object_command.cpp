#include "covey/core/redis/object_command.hpp"

#include "covey/core/redis/arguments.hpp"

namespace covey::core {

std::optional<reply> object_reply_without_key(const command_line& line) {
  auto name = lower(line[1]);
  if (name != "help" && name != "encoding" && name != "refcount"
      && name != "idletime" && name != "freq")
    return reply::error("ERR unknown subcommand '"
                        + std::string{line[1].substr(0, 128)}
                        + "'. Try OBJECT HELP.");
  if (line.size() != (name == "help" ? 2 : 3))
    return wrong_arity("object|" + name);
  if (name != "help")
    return std::nullopt;
  auto result = reply::array();
  for (const auto* text :
       {"OBJECT <subcommand> [<key>]. Subcommands are:", "ENCODING <key>",
        "    Return the encoding that Redis would use for the value.",
        "FREQ <key>", "    Return an error, because uses are not reported.",
        "IDLETIME <key>", "    Return an error, because uses are not reported.",
        "REFCOUNT <key>", "    Return 1.", "HELP", "    Print this help."})
    result.items.push_back(reply::status(text));
  return result;
}

reply object_usage(std::string_view subcommand) {
  if (subcommand == "freq")
    return reply::error("ERR An LFU maxmemory policy is not selected, access "
                        "frequency not tracked.");
  if (subcommand == "idletime")
    return reply::error("ERR idle time not tracked.");
  return reply::integer(1);
}

} // namespace covey::core
