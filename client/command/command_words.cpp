// What people type where a command belongs.

#include "covey/client/command/option_groups.hpp"

#include <map>

namespace covey::client {

namespace {

/// What people type who know other programs.
const std::map<std::string, std::string> other_names{
  {"ls", "keys"},
  {"list", "keys"},
  {"scan", "keys"},
  {"del", "delete"},
  {"rm", "delete"},
  {"unset", "delete"},
  {"write", "set"},
  {"update", "set"},
  {"read", "get"},
  {"cat", "get"},
  {"show", "get"},
  {"dump", "export"},
  {"snapshot", "backup"},
  {"load", "import"},
  {"check", "verify"},
  {"nodes", "members"},
  {"info", "status"},
  {"stats", "status"},
  {"ping", "status"},
  {"size", "count"},
  {"dbsize", "count"},
  {"leave", "decommission"},
  {"connections", "clients"},
  {"monitor", "watch"},
  {"sadd", "set-add"},
  {"srem", "set-remove"},
  {"smembers", "set-members"},
  {"hash", "map"}};

bool has_command(const CLI::App& app, const std::string& name) {
  return !app
            .get_subcommands([&](const CLI::App* x) {
              return x->get_name() == name;
            })
            .empty();
}

/// The first word that can be a command: no option, and no value of one.
std::string first_word(const CLI::App& app, int argc, const char* const* argv) {
  for (int i = 1; i < argc; ++i) {
    std::string word{argv[i]};
    if (word.empty() || word[0] != '-')
      return word;
    auto* option = app.get_option_no_throw(word);
    if (option != nullptr && option->get_expected_min() > 0)
      ++i;
  }
  return {};
}

} // namespace

std::string unknown_command(const CLI::App& app,
                            const std::vector<const char*>& argv) {
  auto word = first_word(app, static_cast<int>(argv.size()), argv.data());
  if (word.empty() || has_command(app, word))
    return {};
  auto result = "unknown command '" + word + "'";
  if (auto other = other_names.find(word); other != other_names.end())
    return result + "; did you mean '" + other->second + "'?";
  for (const auto* cmd : app.get_subcommands([](const CLI::App*) {
         return true;
       }))
    if (cmd->get_name().compare(0, word.size(), word) == 0
        || word.compare(0, cmd->get_name().size(), cmd->get_name()) == 0)
      return result + "; did you mean '" + cmd->get_name() + "'?";
  return result;
}

std::vector<const char*> as_options(int argc, const char* const* argv) {
  std::vector<const char*> result{argv, argv + argc};
  std::string first{argc > 1 ? argv[1] : ""};
  if (first == "help") {
    result.erase(result.begin() + 1);
    result.push_back("--help");
  } else if (first == "version" && argc == 2) {
    result[1] = "--version";
  }
  return result;
}

} // namespace covey::client
