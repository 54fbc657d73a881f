#include "covey/runtime/config/config_help.hpp"

#include "covey/runtime/config/config_memory.hpp"

#include <algorithm>
#include <sstream>

namespace covey::runtime {

namespace {

constexpr const char* usage_text = R"(coveyd: run one node of a covey cluster

usage: coveyd [--config-file=FILE] [--SECTION.KEY=VALUE ...]

  --config-file=FILE     Read settings from FILE, such as configs/single.conf.
  --preset=redis         Behave as a Redis server: 16 linearizable databases on
                         port 6379, with values of up to 16 MB. Other settings
                         override it. Its variable is COVEYD_PRESET.
  --preset=memcached     Behave as a Memcached server: a cache on port 11211.
  --preset=dynamodb      Serve the DynamoDB API on port 8000.
  --preset=A,B           Serve several protocols, each from its own keyspaces,
                         and the console on 127.0.0.1:7201.
  --certs=DIR            Use TLS with the files of 'covey certs', which also
                         give this node's name and address (COVEYD_CERTS).
  --join=HOST,...        The founding nodes, each as [NAME=]HOST[:PORT]. Give
                         every node the same list, also later ones (COVEYD_JOIN).
                         For a node that has data, it is only a hint.
  --SECTION.KEY=VALUE    Override a setting from the file or the environment.
  --dump-config          Validate and print the effective settings, then exit.
  --verify               Check a stopped node's store for damage, then exit.
  --restored             Start from a copy of the data directory. The node gets
                         a new Raft voter ID, and serves no reads until it is
                         repaired. Use it only for the first such start.
  --migrate              Open data of a release before 0.6.0, or of an
                         unfinished upgrade to 0.6.0. Stop all nodes first. No
                         release before 0.6.0 can open the data afterwards.
  --reference=NAME       Print a reference, then exit. NAME is settings,
                         metrics, redis-commands, dynamodb-operations or
                         memcached-commands (Markdown), or
                         annotated-config (a configuration file).
  --version              Print the version, then exit.
  --help                 Print this help, then exit.

Without arguments, coveyd serves a single node on 127.0.0.1 from ./covey-data.
Every setting can also come from an environment variable: storage.cache-mb is
COVEYD_STORAGE_CACHE_MB. In flags and variables, separate list elements with
commas. configs/annotated.conf is an example file with all of the settings.
)";

constexpr const char* syntax_help
  = "A configuration file has `[section]` headers and one `key = value` per "
    "line. Put text in double quotes and lists in square brackets. Write "
    "numbers without a unit; the setting's name gives the unit. Comments start "
    "with a semicolon. Unknown names, wrong types and out-of-range values are "
    "rejected. Settings are read at start-up, except that `covey settings set` "
    "changes those marked as live. An environment variable such as "
    "`COVEYD_STORAGE_CACHE_MB=512` overrides the file, and a flag such as "
    "`--storage.cache-mb=512` overrides both.";

/// Wraps help at 80 columns, with `prefix` on each line and without backticks.
std::string plain_paragraph(std::string_view help, const std::string& prefix) {
  constexpr size_t columns = 80;
  std::istringstream words{std::string{help}};
  std::string result;
  std::string line;
  for (std::string word; words >> word;) {
    word.erase(std::remove(word.begin(), word.end(), '`'), word.end());
    if (!line.empty() && line.size() + 1 + word.size() > columns) {
      result += line + "\n";
      line.clear();
    }
    line += (line.empty() ? prefix : " ") + word;
  }
  return result + line + "\n";
}

/// Concatenates `heading(section)` and `entry(setting)` in schema order. With
/// `is_expert`, only for the settings of that kind.
template <class Heading, class Entry>
std::string describe_settings(Heading heading, Entry entry,
                              std::optional<bool> is_expert = std::nullopt) {
  std::string result;
  std::string section;
  for (const auto& setting : schema()) {
    if (setting.is_expert != is_expert.value_or(setting.is_expert))
      continue;
    if (setting.section != section) {
      section = setting.section;
      result += heading(section);
    }
    result += entry(setting);
  }
  return result;
}

std::string no_heading(const std::string&) {
  return {};
}

void dump_knob(std::string& out, const config_draft& draft, const knob& k,
               const std::string& instance) {
  auto value = k.load(draft, instance);
  auto list = std::get_if<text_list>(&value);
  if (list == nullptr || list->empty()) {
    out += k.key + " = " + to_string(value) + "\n";
    return;
  }
  out += k.key + " = [\n";
  for (auto& x : *list)
    out += "  " + to_string(x) + ",\n";
  out += "]\n";
}

} // namespace

std::string help_text() {
  auto heading = [](const std::string& section) {
    return "\n[" + section + "]\n";
  };
  auto entry = [](const knob& x) {
    return "  --" + x.section + "." + x.key + "\n"
           + plain_paragraph(x.help, "      ")
           + "      default: " + default_text(x) + "; values: " + range_text(x)
           + (x.is_live ? "; live\n" : "\n");
  };
  return usage_text + describe_settings(heading, entry, false)
         + "\nExpert settings, which no guide needs:\n"
         + describe_settings(heading, entry, true);
}

std::string settings_reference() {
  auto heading = [](const std::string& section) {
    return "\n## " + section + "\n\n" + std::string{section_help(section)}
           + "\n";
  };
  auto entry = [](const knob& x) {
    auto initial
      = x.default_note.empty() ? "`" + default_text(x) + "`" : x.default_note;
    return "\n### `" + x.section + "." + x.key + "`\n\nDefault: " + initial
           + ". Values: " + range_text(x)
           + (x.is_live ? ". Live.\n\n" : ".\n\n") + x.help + "\n";
  };
  return std::string{
           "# Settings\n\nGenerated by `coveyd --reference=settings`. For "
           "advice on choosing values, see [Tuning](../how-to/tuning.md).\n\n"}
         + syntax_help + "\n" + describe_settings(heading, entry, false)
         + "\n## Expert settings\n\nNo guide needs these settings, and their "
           "defaults suit nearly all clusters.\n"
         + describe_settings(no_heading, entry, true);
}

std::string annotated_config() {
  auto heading = [](const std::string& section) {
    auto name = section == keyspace_section ? "keyspaces.default" : section;
    return "\n[" + name + "]\n" + plain_paragraph(section_help(section), "; ");
  };
  auto entry = [](const knob& x) {
    auto values = "Values: " + range_text(x) + ".";
    auto value = default_text(x);
    if (!x.default_note.empty()) {
      values += " Default: " + x.default_note + ".";
      value = to_string(x.example);
    }
    // A copy of this file must not replace a derived default with the example.
    const auto* comment = x.default_note.empty() || x.required ? "" : "; ";
    return "\n" + plain_paragraph(x.help, "; ") + plain_paragraph(values, "; ")
           + comment + x.key + " = " + value + "\n";
  };
  return "; Every coveyd setting with its default. This file starts a single "
         "node.\n"
         "; Generated by coveyd --reference=annotated-config.\n;\n"
         + plain_paragraph(syntax_help, "; ")
         + describe_settings(heading, entry);
}

std::string dump_text(const config_draft& draft) {
  std::string result;
  for (const auto& note :
       {memory_summary(draft.config), memory_warning(draft.config)})
    if (!note.empty())
      result += plain_paragraph(note, "; ");
  std::string section;
  for (auto& k : schema()) {
    if (k.section == section)
      continue;
    section = k.section;
    auto dump_section
      = [&](const std::string& name, const std::string& instance) {
          result += (result.empty() ? "[" : "\n[") + name + "]\n";
          for (auto& x : schema())
            if (x.section == section)
              dump_knob(result, draft, x, instance);
        };
    if (section == keyspace_section)
      for (auto& entry : draft.keyspaces)
        dump_section(std::string{keyspace_prefix} + entry.first, entry.first);
    else
      dump_section(section, "");
  }
  return result;
}

} // namespace covey::runtime
