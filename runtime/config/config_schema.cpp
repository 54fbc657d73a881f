#include "covey/runtime/config/config_schema.hpp"

#include <algorithm>
#include <type_traits>
#include <utility>

namespace covey::runtime {

namespace {

// The "accepted values" column of settings.def.
namespace accepted_values {

knob any_value() {
  return {};
}

knob range(int64_t min, int64_t max, const char* unit = "") {
  knob setting;
  setting.min = min;
  setting.max = max;
  setting.unit = unit;
  return setting;
}

knob one_of(std::initializer_list<const char*> names) {
  knob setting;
  setting.choices.assign(names.begin(), names.end());
  return setting;
}

knob required(const char* example, const std::string& without_file) {
  knob setting;
  setting.required = true;
  setting.default_note
    = "required in a configuration file; otherwise " + without_file;
  setting.example = std::string{example};
  return setting;
}

knob derived(knob setting, int64_t example, const char* default_note) {
  setting.example = example;
  setting.default_note = default_note;
  return setting;
}

knob live(knob setting) {
  setting.is_live = true;
  return setting;
}

knob expert(knob setting) {
  setting.is_expert = true;
  return setting;
}

knob retired() {
  auto setting = expert({});
  setting.is_retired = true;
  return setting;
}

} // namespace accepted_values

/// How a member of type T is written in a file. Durations are plain numbers.
template <class T>
constexpr knob_type setting_type() {
  if (std::is_same_v<T, bool>)
    return knob_type::flag;
  if (std::is_same_v<T, std::string>)
    return knob_type::text;
  if (std::is_same_v<T, text_list>)
    return knob_type::list;
  return std::is_enum_v<T> ? knob_type::choice : knob_type::number;
}

/// Converts a value that `assign` has already validated.
template <class T>
T to_member(const knob_value& value, const text_list& choices) {
  if constexpr (std::is_enum_v<T>)
    return static_cast<T>(
      std::find(choices.begin(), choices.end(), std::get<std::string>(value))
      - choices.begin());
  else if constexpr (setting_type<T>() == knob_type::number)
    return static_cast<T>(std::get<int64_t>(value));
  else
    return std::get<T>(value);
}

template <class T>
knob_value from_member(const T& member, const text_list& choices) {
  if constexpr (std::is_enum_v<T>)
    return choices.at(static_cast<size_t>(member));
  else if constexpr (setting_type<T>() != knob_type::number)
    return member;
  else if constexpr (std::is_integral_v<T>)
    return static_cast<int64_t>(member);
  else
    return static_cast<int64_t>(member.count());
}

/// Connects the settings of one section to their members in node_config.
template <class Section>
struct section_binder {
  const char* name;
  Section node_config::*section;

  template <class T>
  knob bind(T Section::*member, const char* key, knob setting,
            const char* help) const {
    setting.section = name;
    setting.key = key;
    setting.type = setting_type<T>();
    setting.help = help;
    setting.store
      = [owner = section, member, choices = setting.choices](
          config_draft& draft, const std::string&, const knob_value& value) {
          draft.config.*owner.*member = to_member<T>(value, choices);
          return std::string{};
        };
    setting.load = [owner = section, member, choices = setting.choices](
                     const config_draft& draft, const std::string&) {
      return from_member(draft.config.*owner.*member, choices);
    };
    return setting;
  }
};

std::vector<knob> make_schema() {
  using namespace accepted_values;
  std::vector<knob> result;
#define COVEY_SECTION(name, help)                                              \
  {                                                                            \
    using section = name##_section;                                            \
    const section_binder<section> binder{#name, &node_config::name};
#define COVEY_SETTING(type, member, key, initial, accepted, help)              \
  result.push_back(binder.bind(&section::member, key, accepted, help));
#define COVEY_END_SECTION }
#include "covey/runtime/config/settings.def"

  // Keyspaces are listed before the tuning sections.
  std::vector<knob> keyspace;
  add_keyspace_knobs(keyspace);
  auto tuning = std::find_if(result.begin(), result.end(), [](const knob& x) {
    return x.section == "storage";
  });
  result.insert(tuning, keyspace.begin(), keyspace.end());
  return result;
}

} // namespace

std::string_view section_help(std::string_view section) {
  static const std::map<std::string_view, std::string_view> texts{
    {keyspace_section,
     "One section per keyspace, the same on every founding node. Without any, "
     "the cluster has one keyspace named `default`. After the first membership "
     "or keyspace change, keyspaces are stored in the cluster and edits to "
     "these sections are ignored; use `covey keyspace` instead."},
#define COVEY_SECTION(name, help) {#name, help},
#define COVEY_SETTING(...)
#define COVEY_END_SECTION
#include "covey/runtime/config/settings.def"
  };
  return texts.at(section);
}

const std::vector<knob>& schema() {
  static const std::vector<knob> result = make_schema();
  return result;
}

bool is_keyspace_section(std::string_view name) {
  return name.size() > keyspace_prefix.size()
         && name.substr(0, keyspace_prefix.size()) == keyspace_prefix;
}

const knob* find_knob(std::string_view section, std::string_view key) {
  if (is_keyspace_section(section))
    section = keyspace_section;
  for (auto& k : schema())
    if (k.section == section && k.key == key)
      return &k;
  return nullptr;
}

} // namespace covey::runtime
