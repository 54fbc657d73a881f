#include "covey/core/redis/subcommands.hpp"

namespace covey::core {

namespace {

reply refer_to_help(const char* problem, const command_line& line) {
  std::string name{line.front()};
  for (auto& c : name)
    c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  return reply::error(std::string{problem} + " '"
                      + std::string{line[1].substr(0, 128)} + "'. Try " + name
                      + " HELP.");
}

} // namespace

reply unknown_subcommand(const command_line& line) {
  return refer_to_help("ERR unknown subcommand", line);
}

reply misused_subcommand(const command_line& line) {
  return refer_to_help(
    "ERR unknown subcommand or wrong number of arguments for", line);
}

reply list_subcommands(std::initializer_list<const char*> synopses) {
  auto result = reply::array({reply::status("Subcommands are:")});
  for (const auto* synopsis : synopses)
    result.items.push_back(reply::status(synopsis));
  return result;
}

} // namespace covey::core
