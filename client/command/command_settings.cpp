// covey settings: shows the settings of all nodes, and changes the live ones.

#include "covey/client/command/commands.hpp"
#include "covey/client/command/option_groups.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/table.hpp"
#include "covey/client/common/warnings.hpp"
#include "covey/client/description/data_guard.hpp"
#include "covey/client/description/member_settings.hpp"

#include <algorithm>

namespace covey::client {

namespace {

/// Members with the same value from the same source share a row.
struct setting_row {
  wire::StatusReply::Setting setting;
  std::vector<std::string> nodes;
};

/// By name.
using setting_rows = std::map<std::string, std::vector<setting_row>>;

void add_member_settings(const wire::StatusReply& member, setting_rows& out) {
  for (const auto& x : member.settings()) {
    auto& rows = out[x.name()];
    auto same = std::find_if(rows.begin(), rows.end(), [&x](const auto& row) {
      return row.setting.value() == x.value()
             && row.setting.source() == x.source();
    });
    (same != rows.end() ? *same : rows.emplace_back(setting_row{x, {}}))
      .nodes.push_back(member.node());
  }
}

std::string settings_json(const setting_rows& all) {
  auto list = nlohmann::ordered_json::array();
  for (const auto& [name, rows] : all)
    for (const auto& [x, nodes] : rows) {
      nlohmann::ordered_json object{{"name", name}};
      set_bytes(object, "value", x.value());
      object["source"] = x.source();
      object["live"] = x.live();
      object["nodes"] = nodes;
      list.push_back(std::move(object));
    }
  return json_text({{"settings", list}}, 2) + '\n';
}

std::string settings_text(const setting_rows& all, bool with_expert) {
  table result{{"SETTING", "CHANGE", "SOURCE", "NODES", "VALUE"}};
  size_t omitted = 0;
  for (const auto& [name, rows] : all)
    for (const auto& [x, nodes] : rows) {
      if (x.expert() && !with_expert && x.source() == "default"
          && rows.size() == 1) {
        ++omitted;
        continue;
      }
      result.add({for_terminal(name), x.live() ? "live" : "restart",
                  for_terminal(x.source()),
                  rows.size() == 1 ? "all" : CLI::detail::join(nodes, ","),
                  x.value().empty() ? "\"\"" : for_terminal(x.value())});
    }
  return result.str()
         + (omitted == 0 ? ""
                         : '(' + std::to_string(omitted)
                             + " expert settings have their defaults; --all "
                               "lists them)\n");
}

int list_settings(const options& opts, client& kv) {
  wire::StatusRequest request;
  request.set_settings(true);
  auto first = kv.status(opts.request, request);
  if (first.code() != 0)
    return report("settings", {static_cast<errc>(first.code()), first.text()});
  setting_rows rows;
  auto is_complete = true;
  for (const auto& member : ask_for_settings(first, opts)) {
    add_member_settings(member, rows);
    if (!member.settings().empty())
      continue;
    is_complete = false;
    print_warning("settings",
                  member.node() + " is left out, because it "
                    + (member.code() != 0
                         ? "did not respond"
                         : "shows its settings only to the role monitor"));
  }
  print(opts.json ? settings_json(rows) : settings_text(rows, opts.shows_all));
  return is_complete ? exits::done : exits::unavailable;
}

void take_assignments(const std::vector<std::string>& texts,
                      core::cluster_settings& out) {
  for (const auto& text : texts) {
    auto at = text.find('=');
    if (at == std::string::npos || at + 1 == text.size())
      throw CLI::ValidationError("set", "expected NAME=VALUE, such as "
                                        "log.level=debug");
    auto value = text.substr(at + 1);
    out[text.substr(0, at)] = value == "default" ? "" : value;
  }
}

} // namespace

void add_settings_command(CLI::App& app, options& out) {
  auto& settings = add_command(
    app, "settings",
    "Show the nodes' settings, or change them without a restart",
    "Lists each setting with its value, its source, and whether it is live or "
    "needs\n"
    "a restart. A node's own file, environment and flags take precedence over "
    "the\n"
    "cluster's value.\n"
    "Examples:\n"
    "  covey settings\n"
    "  covey settings set log.level=debug redis.idle-s=300\n"
    "  covey settings reset log.level");
  settings.require_subcommand(0, 1);
  settings.add_flag("--all", out.shows_all,
                    "Also list expert settings that have their defaults");
  auto add_verb = [&settings](const char* name, const char* help) -> CLI::App& {
    return *settings.add_subcommand(name, help)->fallthrough();
  };
  auto& set
    = add_verb("set", "Change live settings on all nodes, also on later ones");
  add_delete_data(set, out);
  set
    .add_option_function<std::vector<std::string>>(
      "SETTINGS",
      [&out](const std::vector<std::string>& texts) {
        take_assignments(texts, out.settings);
      },
      "Each as NAME=VALUE")
    ->required()
    ->option_text("...");
  add_verb("reset", "Remove the cluster's values of settings")
    .add_option_function<std::vector<std::string>>(
      "NAMES",
      [&out](const std::vector<std::string>& names) {
        for (const auto& name : names)
          out.settings[name].clear();
      },
      "The names of the settings")
    ->required()
    ->option_text("...");
}

int run_settings(const options& opts, client& kv) {
  if (opts.settings.empty())
    return list_settings(opts, kv);
  wire::UserRequest request;
  request.set_verb(wire::UserRequest::APPLY);
  auto now = kv.describe(opts.request);
  for (const auto& [name, value] : opts.settings) {
    if (!is_utf8(name) || !is_utf8(value))
      return report("settings",
                    {errc::change_refused, "a setting is not text"});
    (*request.mutable_settings())[name] = value;
  }
  auto is_unchanged = std::all_of(
    opts.settings.begin(), opts.settings.end(), [&now](const auto& x) {
      auto known = now.cluster_settings().find(x.first);
      return x.second
             == (known != now.cluster_settings().end() ? known->second : "");
    });
  auto plan_change = [&opts](cluster_plan& plan) {
    return plan.set_settings(opts.settings);
  };
  if (auto error = opts.deletes_data
                     ? failure{}
                     : guard_change(plan_change, false, opts, kv);
      error.code != errc::none)
    return report("settings", error);
  auto reply = kv.manage_users(request, opts.request);
  if (reply.code() != 0)
    return report("settings", {static_cast<errc>(reply.code()), reply.text()});
  auto text = is_unchanged ? "no changes" : reply.plan();
  print(opts.json ? json_text({{"change", text}}) + '\n'
                  : for_terminal(text) + '\n');
  warn_of_ignored_settings(opts.settings, opts, kv);
  return exits::done;
}

} // namespace covey::client
