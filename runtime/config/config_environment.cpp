#include "covey/runtime/config/config_environment.hpp"

#include "covey/core/base/text.hpp"
#include "covey/runtime/config/config_schema.hpp"

#include <algorithm>
#include <cctype>
#include <string_view>

namespace covey::runtime {

namespace {

constexpr std::string_view variable_prefix = "COVEYD_";
constexpr std::string_view keyspace_variable_prefix = "COVEYD_KEYSPACES_";
constexpr const char* file_variable = "COVEYD_CONFIG_FILE";

/// "storage.cache-mb" gives "STORAGE_CACHE_MB".
std::string variable_case(std::string name) {
  for (auto& c : name)
    c = c == '.' || c == '-'
          ? '_'
          : static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  return name;
}

std::string variable_of(const std::string& name) {
  return std::string{variable_prefix} + variable_case(name);
}

/// The setting "keyspaces.NAME.key" that `variable` stands for, or empty.
std::string keyspace_setting_of(const std::string& variable,
                                const std::string& key) {
  auto suffix = variable_case("." + key);
  auto begin = keyspace_variable_prefix.size();
  if (variable.size() <= begin + suffix.size()
      || variable.compare(0, begin, keyspace_variable_prefix) != 0
      || variable.substr(variable.size() - suffix.size()) != suffix)
    return {};
  auto name = variable.substr(begin, variable.size() - begin - suffix.size());
  return std::string{keyspace_prefix} + core::lower(name) + "." + key;
}

/// Empty if there is none.
std::string setting_of(const std::string& variable) {
  for (const auto& k : schema()) {
    auto name = k.section == keyspace_section
                  ? keyspace_setting_of(variable, k.key)
                  : k.section + "." + k.key;
    if (!name.empty() && variable_of(name) == variable_case(variable))
      return name;
  }
  return {};
}

std::string unknown_variable(const std::string& variable) {
  auto line = "environment: " + variable + " is unknown";
  if (variable.rfind(keyspace_variable_prefix, 0) == 0)
    return line
           + "; write COVEYD_KEYSPACES_<NAME>_<SETTING>, as in "
             "COVEYD_KEYSPACES_DEFAULT_POLICY";
  // Without the prefix, which would make all names look alike.
  text_list names{variable_case("config-file"), variable_case("preset")};
  for (const auto& k : schema())
    names.push_back(variable_case(k.section + "." + k.key));
  auto rest = variable.substr(variable_prefix.size());
  auto best = nearest(rest, names);
  for (const auto& k : schema())
    if (best.empty() && variable_case(k.key) == rest)
      best = k.section + "." + k.key;
  return line
         + (best.empty() ? "; write COVEYD_<SECTION>_<KEY> for a setting that "
                           "coveyd --help lists"
                         : "; did you mean " + variable_of(best) + "?");
}

} // namespace

environment_settings read_environment(const std::vector<std::string>& entries) {
  environment_settings result;
  for (const auto& entry : entries) {
    auto equals = entry.find('=');
    if (entry.rfind(variable_prefix, 0) != 0 || equals == std::string::npos)
      continue;
    auto variable = entry.substr(0, equals);
    auto value = trimmed(std::string_view{entry}.substr(equals + 1));
    if (value.empty())
      continue;
    if (variable == file_variable)
      result.file = value;
    else if (variable == "COVEYD_PRESET")
      result.preset = value;
    else if (variable == "COVEYD_CERTS")
      result.certs = value;
    else if (variable == "COVEYD_JOIN")
      result.join = value;
    else if (auto name = setting_of(variable); !name.empty())
      result.settings.push_back({variable, name, value});
    else
      result.errors.push_back(unknown_variable(variable));
  }
  return result;
}

} // namespace covey::runtime
