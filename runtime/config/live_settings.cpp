#include "covey/runtime/config/live_settings.hpp"

#include "covey/core/base/printable.hpp"
#include "covey/core/base/text.hpp"
#include "covey/core/cluster/changes/limit_change.hpp"
#include "covey/core/cluster/ring/cluster_limits.hpp"

#include <spdlog/spdlog.h>

namespace covey::runtime {

namespace {

std::string setting_name(const knob& x) {
  return x.section + '.' + x.key;
}

std::string plain_value(const knob& x, const config_draft& draft) {
  auto value = x.load(draft, "");
  const auto* text = std::get_if<std::string>(&value);
  return text != nullptr ? *text : to_string(value);
}

std::string unknown_setting(const std::string& name) {
  constexpr size_t max_name_bytes = 80;
  auto shown = core::printable_text(name, max_name_bytes);
  text_list known;
  for (const auto& x : schema())
    known.push_back(setting_name(x));
  auto meant = nearest(shown, known);
  return "there is no setting " + shown
         + (meant.empty() ? "; 'covey settings' lists them"
                          : "; did you mean " + meant + "?");
}

/// The limits between a live setting and those that need a restart.
std::string conflict_in(const limits_section& x) {
  if (x.default_timeout > x.max_timeout)
    return "limits.default-timeout-ms must not be above limits.max-timeout-ms, "
           "which is "
           + std::to_string(x.max_timeout.count());
  return {};
}

/// Returns an error, and then leaves the draft's values as they were.
std::string take_setting(config_draft& draft, const std::string& name,
                         const std::string& text) {
  constexpr size_t max_value_bytes = 64;
  auto dot = name.rfind('.');
  const auto* x = dot == std::string::npos
                    ? nullptr
                    : find_knob(name.substr(0, dot), name.substr(dot + 1));
  if (x == nullptr)
    return unknown_setting(name);
  if (x->section == keyspace_section)
    return "keyspaces have their own command; run 'covey keyspace alter'";
  if (!x->is_live && !core::is_cluster_limit(name))
    return name
           + " needs a restart; set it in each node's configuration file or "
             "flags, and restart the nodes one at a time";
  if (text.empty())
    return {};
  auto number = core::to_integer(text);
  auto previous = x->load(draft, "");
  auto error
    = assign(draft, x->section, *x,
             number ? knob_value{*number}
                    : knob_value{core::printable_text(text, max_value_bytes)});
  if (error.empty())
    error = conflict_in(draft.config.limits);
  if (!error.empty())
    x->store(draft, "", previous);
  return error;
}

} // namespace

live_settings::live_settings(node_config own, listener on_change)
  : own_(std::move(own)),
    on_change_(std::move(on_change)), current_{own_, {}, {}} {
  const config_draft defaults;
  for (const auto& x : schema()) {
    auto name = setting_name(x);
    if (!core::is_cluster_limit(name))
      continue;
    auto value = plain_value(x, current_);
    auto usual = plain_value(x, defaults);
    if (core::to_integer(value) < core::to_integer(usual)) {
      lowered_.values[name] = value;
      lowered_.defaults[name] = usual;
    }
    // A lowered value can still be above the cluster's.
    if (own_.written_settings.count(name) != 0)
      raised_.written[name] = value;
    if (core::to_integer(value) > core::to_integer(usual))
      raised_.implied[name] = value;
  }
}

core::store_limits live_settings::raised_limits() const {
  std::lock_guard<std::mutex> guard{mutex_};
  auto result = core::limits_to_store(raised_, adopted_);
  for (const auto& x : raised_.written)
    if (adopted_.count(x.first) == 0 && raised_.implied.count(x.first) == 0)
      result.written.erase(x.first);
  return result;
}

core::lowered_limits live_settings::lowered_limits() const {
  std::lock_guard<std::mutex> guard{mutex_};
  auto result = lowered_;
  for (const auto& x : adopted_)
    result.values.erase(x.first);
  return result;
}

std::string live_settings::take_own(config_draft& draft,
                                    const std::string& name,
                                    const std::string& value) const {
  if (own_.written_settings.count(name) != 0
      && !core::is_limit_of_leaders_only(name))
    return "this node's own configuration sets it";
  if (name == "limits.client-answer-mb")
    return "its ports take it only from its own configuration";
  return take_setting(draft, name, value);
}

std::string live_settings::check(const core::cluster_settings& values) const {
  config_draft trial{own_, {}, {}};
  for (const auto& [name, value] : values)
    if (auto error = take_setting(trial, name, value); !error.empty())
      return error;
  return {};
}

void live_settings::adopt(const core::cluster_settings& values) {
  std::lock_guard<std::mutex> guard{mutex_};
  if (values == adopted_)
    return;
  config_draft next{own_, {}, {}};
  config_draft shared{own_, {}, {}};
  for (const auto& [name, value] : values) {
    auto error = take_own(next, name, value);
    if (error.empty())
      next.config.setting_sources[name] = "cluster";
    auto is_shared = core::is_cluster_limit(name)
                     && take_setting(shared, name, value).empty();
    if (auto known = adopted_.find(name);
        known != adopted_.end() && known->second == value)
      continue;
    if (!error.empty() && !is_shared)
      spdlog::warn("node: ignoring the cluster's setting {} = {}: {}", name,
                   value, error);
    auto own = raised_.written.find(name);
    if (own == raised_.written.end()
        || core::to_integer(value) < core::to_integer(own->second))
      continue;
    if (own->second != value)
      spdlog::warn(
        "node: leaders and replicas apply the cluster's {} = {}, and "
        "not this node's {}; to lower it, run 'covey settings set "
        "{}={}'",
        name, value, own->second, name, own->second);
    raised_.written.erase(own);
  }
  for (const auto& x : schema())
    if (x.is_live && plain_value(x, next) != plain_value(x, current_))
      spdlog::info("node: setting {} changes from {} to {}", setting_name(x),
                   plain_value(x, current_), plain_value(x, next));
  adopted_ = values;
  current_ = std::move(next);
  on_change_(current_.config, shared.config.limits);
}

void live_settings::list(wire::StatusReply& out) const {
  std::lock_guard<std::mutex> guard{mutex_};
  const config_draft defaults;
  const auto& sources = current_.config.setting_sources;
  for (const auto& x : schema()) {
    if (x.section == keyspace_section)
      continue;
    auto& row = *out.add_settings();
    row.set_name(setting_name(x));
    row.set_value(plain_value(x, current_));
    auto source = sources.find(row.name());
    row.set_source(source != sources.end()                   ? source->second
                   : row.value() == plain_value(x, defaults) ? "default"
                                                             : "derived");
    row.set_live(x.is_live);
    row.set_expert(x.is_expert);
  }
  // A restore may replace a policy that only the Redis port has caused.
  const auto& config = current_.config;
  for (const auto& ks : config.listed_keyspaces)
    if (config.other_first_epoch && ks.is_linearizable()
        && !config.other_first_epoch->find_keyspace(ks.name)
              ->is_linearizable()) {
      auto& row = *out.add_settings();
      row.set_name("keyspaces." + ks.name + ".policy");
      row.set_value(core::to_string(ks.policy));
      row.set_source("derived");
    }
}

} // namespace covey::runtime
