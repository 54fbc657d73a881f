#include "covey/runtime/config/ignored_settings.hpp"

#include "covey/core/cluster/ring/keyspace_options.hpp"
#include "covey/runtime/config/config_schema.hpp"

#include <spdlog/fmt/fmt.h>

namespace covey::runtime {

namespace {

std::string setting_text(const knob& setting, const core::keyspace& keyspace) {
  config_draft draft;
  draft.keyspaces[keyspace.name] = keyspace;
  return to_string(setting.load(draft, keyspace.name));
}

std::string advice_for(const core::keyspace_option& option,
                       const std::string& keyspace) {
  if (!option.rules.why_fixed.empty())
    return "this setting cannot be changed; make the configuration match, or "
           "create another keyspace with 'covey keyspace add' and copy the "
           "data";
  return "use 'covey keyspace alter " + keyspace
         + "', or make the configuration match";
}

} // namespace

std::vector<std::string>
ignored_settings(const std::vector<core::keyspace>& configured,
                 const core::epoch& current,
                 const std::set<std::string>& written) {
  std::vector<std::string> result;
  for (const auto& wanted : configured) {
    const auto* actual = current.find_keyspace(wanted.name);
    if (actual == nullptr) {
      result.push_back(
        fmt::format("[keyspaces.{0}] is ignored, because keyspaces are now "
                    "stored in the cluster: run 'covey keyspace add {0}'",
                    wanted.name));
      continue;
    }
    for (const auto& option : core::keyspace_options()) {
      const auto& setting = *find_knob(keyspace_section, option.key);
      // The file cannot always follow these commands: it may list too few
      // members for the new replication, and always has a keyspace.
      if (actual->removed
          || (setting.key == "replication" && actual->own_group != 0))
        continue;
      // The operator has not asked for a default or a preset's value.
      if (option.rules.why_fixed.empty()
          && written.count("keyspaces." + wanted.name + "." + option.key) == 0)
        continue;
      // The cluster gives some of these options a value that the file omits.
      if (option.tag != 0 && option.value_in(wanted) == option.initial)
        continue;
      auto in_file = setting_text(setting, wanted);
      auto in_effect = setting_text(setting, *actual);
      if (in_file != in_effect)
        result.push_back(fmt::format(
          "keyspaces.{0}.{1} = {2} is ignored, because keyspaces are now "
          "stored in the cluster, which has {3}: {4}",
          wanted.name, setting.key, in_file, in_effect,
          advice_for(option, wanted.name)));
    }
  }
  return result;
}

} // namespace covey::runtime
