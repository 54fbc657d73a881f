#include "covey/runtime/config/config.hpp"

#include "covey/actors/redis/commands_reference.hpp"
#include "covey/messages/ini/config_file.hpp"
#include "covey/runtime/config/config_cluster.hpp"
#include "covey/runtime/config/config_environment.hpp"
#include "covey/runtime/config/config_help.hpp"
#include "covey/runtime/config/config_machine.hpp"
#include "covey/runtime/config/config_memory.hpp"
#include "covey/runtime/config/config_names.hpp"
#include "covey/runtime/config/config_schema.hpp"
#include "covey/runtime/config/config_shortcuts.hpp"
#include "covey/runtime/dynamodb/operations_reference.hpp"
#include "covey/runtime/http/metrics.hpp"
#include "covey/runtime/memcached/commands_reference.hpp"

#include <array>
#include <climits>
#include <map>
#include <sstream>
#include <unistd.h>
#include <utility>

namespace covey::runtime {

namespace {

/// One `--name=value` of the command line.
struct override_argument {
  std::string name;
  /// Missing for a bare `--name`.
  std::optional<std::string> value;
};

text_list split_at_commas(const std::string& text) {
  text_list result;
  std::istringstream in{text};
  for (std::string part; std::getline(in, part, ',');)
    if (auto element = trimmed(part); !element.empty())
      result.push_back(std::move(element));
  return result;
}

/// Flags and variables need no quotes around texts, nor brackets around lists.
knob_value argument_value(const knob& k, const std::string& text) {
  auto value = ini::parse_config_value(text);
  if (k.type == knob_type::list && !std::holds_alternative<text_list>(value))
    return split_at_commas(text);
  if (auto flag = ini::parse_boolean(text); flag && k.type == knob_type::flag)
    return *flag;
  auto textual = k.type == knob_type::text || k.type == knob_type::choice
                 || k.type == knob_type::number_or_text;
  if (std::holds_alternative<std::string>(value))
    return value;
  if (textual || std::holds_alternative<foreign_value>(value))
    return text;
  return value;
}

/// Up to the first dot.
std::string short_host_name() {
  std::array<char, HOST_NAME_MAX + 1> buffer{};
  ::gethostname(buffer.data(), buffer.size() - 1);
  std::string name = buffer.data();
  return name.substr(0, name.find('.'));
}

/// A node that has no configuration file serves all ports. With a file, the
/// optional ports stay off and the node's name and directory are required.
void add_defaults_without_file(config_draft& draft) {
  auto& config = draft.config;
  auto is_unset = [&](const char* name) {
    return draft.given.insert(name).second;
  };
  config.has_file = false;
  // A single container gets a new host name each time it is created.
  auto alone = config.cluster.members.empty() && config.cluster.join.empty();
  if (is_unset("node.name"))
    config.node.name = alone ? "n1" : short_host_name();
  if (is_unset("node.data-directory"))
    config.node.data_directory = default_data_directory;
  if (is_unset("redis.port"))
    config.redis.port = 6379;
  if (is_unset("http.port"))
    config.http.port = 7201;
}

/// Reads one configuration into a draft. Later sources override earlier ones.
class reader {
public:
  config_draft draft;
  std::vector<std::string> errors;

  /// Takes the settings that no earlier source has given.
  bool read_implied(const implied_settings& settings) {
    source_.clear();
    origin_ = "implied";
    if (!settings.error.empty())
      problem(settings.error);
    for (const auto& line : settings.warnings)
      draft.config.warnings.push_back(line);
    for (const auto& [name, value] : settings.values)
      if (draft.given.count(name) == 0)
        take({name, value});
    return settings.error.empty();
  }

  /// Returns false if the rest of the configuration is unknown.
  bool read_file(const std::string& path) {
    source_ = "config " + path + ": ";
    origin_ = "file";
    auto content = ini::read_config_file(path);
    if (!content.error.empty()) {
      problem(content.error);
      return false;
    }
    for (auto& section : content.sections)
      open_section(section.name);
    std::map<std::string, int> lines;
    for (auto& entry : content.entries)
      take(entry, lines);
    return true;
  }

  void read_variables(const std::vector<environment_setting>& settings) {
    for (const auto& x : settings) {
      origin_ = "environment";
      source_ = "environment: " + x.variable + ": ";
      take({x.name, x.value});
    }
  }

  void read_arguments(const std::vector<override_argument>& arguments) {
    source_ = "command line: ";
    origin_ = "flag";
    std::set<std::string> seen;
    for (auto& x : arguments)
      if (!seen.insert(x.name).second)
        problem("--" + x.name + " is given twice; keep one");
      else
        take(x);
  }

  /// Checks the settings as a whole. `path` is empty if there is no file.
  void finish(const std::string& path) {
    source_ = path.empty() ? "" : "config " + path + ": ";
    if (path.empty())
      add_defaults_without_file(draft);
    for (auto& x : complete(draft))
      problem(x);
  }

private:
  void problem(const std::string& line) {
    // The value that the line quotes would look correct.
    auto invisible = line.find(ini::no_break_space) != std::string::npos;
    errors.push_back(
      source_ + line
      + (invisible ? " (it contains a no-break space; retype it)" : ""));
  }

  void open_section(const std::string& name) {
    if (name == "keyspaces")
      return;
    if (!is_section(name)) {
      if (unknown_.insert(name).second)
        problem(unknown_section(name));
      return;
    }
    if (is_keyspace_section(name))
      draft.keyspaces[name.substr(keyspace_prefix.size())];
  }

  void take(const ini::file_entry& x, std::map<std::string, int>& lines) {
    auto name = x.section + "." + x.key;
    if (x.section.empty()) {
      problem(x.key + " on line " + std::to_string(x.line)
              + " must be inside a [section]");
      return;
    }
    if (unknown_.count(x.section) > 0)
      return;
    if (x.section == "keyspaces") {
      problem(name + " is unknown; write [keyspaces.NAME] for each keyspace");
      return;
    }
    if (auto [i, fresh] = lines.emplace(name, x.line); !fresh) {
      problem(name + " is defined twice, on lines " + std::to_string(i->second)
              + " and " + std::to_string(x.line) + "; keep one");
      return;
    }
    take(x.section, x.key, x.value);
  }

  void take(const override_argument& x) {
    auto dot = x.name.rfind('.');
    if (dot == std::string::npos) {
      problem(unknown_flag(x.name));
      return;
    }
    auto section = x.name.substr(0, dot);
    auto key = x.name.substr(dot + 1);
    if (!is_section(section)) {
      problem(unknown_section(section));
      return;
    }
    open_section(section);
    auto k = find_knob(section, key);
    if (k == nullptr)
      problem(unknown_key(section, key));
    else if (!x.value && k->type != knob_type::flag)
      problem("--" + x.name + " needs a value: --" + x.name + "=VALUE");
    else
      take(section, key, argument_value(*k, x.value.value_or("true")));
  }

  void take(const std::string& section, const std::string& key,
            const knob_value& value) {
    auto k = find_knob(section, key);
    auto line = k == nullptr ? unknown_key(section, key)
                             : assign(draft, section, *k, value);
    if (!line.empty())
      problem(line);
    draft.config.setting_sources[section + '.' + key] = origin_;
  }

  std::string source_;
  /// As in `node_config::setting_sources`.
  const char* origin_ = "";
  std::set<std::string> unknown_;
};

/// What the command line asks for.
struct command_line {
  std::string file;
  /// These two are lists with commas.
  std::string preset;
  std::string join;
  std::string certs;
  std::optional<std::string> reference;
  bool help = false;
  bool version = false;
  bool dump = false;
  bool verify = false;
  bool restored = false;
  bool migrate = false;
  std::vector<override_argument> overrides;
  std::vector<std::string> errors;
};

void take_shortcut(const std::string& name, const std::string& value,
                   command_line& out) {
  if (split_at_commas(value).empty() || value.front() == '-')
    out.errors.push_back("command line: --" + name
                         + " needs a value; see coveyd --help");
  else if (name != "certs")
    (name == "preset" ? out.preset : out.join) += value + ',';
  else if (!std::exchange(out.certs, value).empty())
    out.errors.emplace_back("command line: --certs is given twice; keep one");
}

command_line parse_arguments(const std::vector<std::string>& arguments) {
  command_line result;
  for (size_t i = 0; i < arguments.size(); ++i) {
    auto& x = arguments[i];
    if (x == "-h" || x == "--help") {
      result.help = true;
    } else if (x == "--version") {
      result.version = true;
    } else if (x == "--dump-config") {
      result.dump = true;
    } else if (x == "--verify") {
      result.verify = true;
    } else if (x == "--restored") {
      result.restored = true;
    } else if (x == "--migrate") {
      result.migrate = true;
    } else if (x.size() < 3 || x.compare(0, 2, "--") != 0) {
      result.errors.push_back("command line: \"" + x
                              + "\" is not a valid option; see coveyd --help");
    } else {
      auto equals = x.find('=');
      auto name
        = x.substr(2, equals == std::string::npos ? equals : equals - 2);
      std::optional<std::string> value;
      if (equals != std::string::npos)
        value = x.substr(equals + 1);
      auto is_shortcut = name == "preset" || name == "join" || name == "certs";
      if ((is_shortcut || name == "config-file") && !value
          && i + 1 < arguments.size())
        value = arguments[++i];
      if (name == "config-file" && value.value_or("").empty())
        result.errors.emplace_back("command line: --config-file needs a path, "
                                   "as in --config-file=configs/single.conf");
      else if (name == "config-file")
        result.file = value.value_or("");
      else if (is_shortcut)
        take_shortcut(name, value.value_or(""), result);
      else if (name == "reference")
        result.reference = value.value_or("");
      else
        result.overrides.push_back({std::move(name), std::move(value)});
    }
  }
  return result;
}

parse_result failed(std::vector<std::string> errors) {
  parse_result result;
  result.errors = std::move(errors);
  return result;
}

parse_result printed(std::string text) {
  parse_result result;
  result.text = std::move(text);
  return result;
}

parse_result print_reference(const std::string& name) {
  if (name == "settings")
    return printed(settings_reference());
  if (name == "metrics")
    return printed(metrics_reference());
  if (name == "redis-commands")
    return printed(redis::commands_reference());
  if (name == "dynamodb-operations")
    return printed(dynamodb_operations_reference());
  if (name == "memcached-commands")
    return printed(memcached_commands_reference());
  if (name == "annotated-config")
    return printed(annotated_config());
  return failed(
    {"command line: --reference=" + name + " is unknown; see coveyd --help"});
}

} // namespace

parse_result parse_node_config(const std::vector<std::string>& arguments,
                               const std::vector<std::string>& environment,
                               uint64_t detected_mb, uint64_t machine_mb) {
  auto line = parse_arguments(arguments);
  if (line.help)
    return printed(help_text());
  if (line.version)
    return printed(core::version_line("coveyd") + "\n");
  if (line.reference)
    return print_reference(*line.reference);
  auto variables = read_environment(environment);
  line.errors.insert(line.errors.end(), variables.errors.begin(),
                     variables.errors.end());
  if (!line.errors.empty())
    return failed(std::move(line.errors));
  reader input;
  const auto& file = line.file.empty() ? variables.file : line.file;
  auto readable = file.empty() || input.read_file(file);
  input.read_variables(variables.settings);
  input.read_arguments(line.overrides);
  input.draft.config.written_settings = input.draft.given;
  auto presets
    = split_at_commas(line.preset.empty() ? variables.preset : line.preset);
  if (!presets.empty()) {
    input.draft.keyspaces["default"];
    input.read_implied(preset_settings(presets));
  }
  const auto& certs = line.certs.empty() ? variables.certs : line.certs;
  auto join = split_at_commas(line.join.empty() ? variables.join : line.join);
  if (readable && (!certs.empty() || !join.empty())) {
    auto implied = machine_settings(input.draft, certs, join);
    input.draft.config.is_missing_from_join = implied.is_missing_from_join;
    readable = input.read_implied(implied);
  }
  if (readable)
    input.finish(file);
  if (!input.errors.empty())
    return failed(std::move(input.errors));
  derive_cluster_port(presets, input.draft.config);
  derive_memory(input.draft.config, input.draft.given, detected_mb, machine_mb);
  if (line.dump)
    return printed(dump_text(input.draft));
  parse_result result;
  result.config = std::move(input.draft.config);
  result.config->restored = line.restored;
  result.config->migrate = line.migrate;
  result.verify = line.verify;
  return result;
}

parse_result parse_node_config(int argc, const char* const* argv) {
  std::vector<std::string> environment;
  for (auto* const* entry = ::environ; *entry != nullptr; ++entry)
    environment.emplace_back(*entry);
  return parse_node_config(std::vector<std::string>{argv + 1, argv + argc},
                           environment, detected_memory_mb(),
                           machine_memory_mb());
}

core::port_keyspaces configured_ports(const node_config& config) {
  return {config.redis.port != 0 ? config.redis.databases : text_list{},
          config.memcached.port != 0 ? config.memcached.keyspace : "",
          config.dynamodb.port != 0 ? config.dynamodb.keyspace : ""};
}

core::member own_member(const node_section& node) {
  core::member result;
  result.name = node.name;
  result.host = node.address;
  result.port = announced_port(node);
  result.rack = node.rack;
  result.data_centre = node.data_centre;
  result.weight = node.weight;
  return result;
}

} // namespace covey::runtime
