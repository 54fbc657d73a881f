// The settings of [keyspaces.NAME], from the table of keyspace options.

#include "covey/core/cluster/ring/keyspace_options.hpp"
#include "covey/runtime/config/config_schema.hpp"

#include <array>

namespace covey::runtime {

namespace {

using option_kind = core::option_values::kind;

/// In the order of `option_kind`.
constexpr std::array option_knob_types{
  knob_type::number, knob_type::flag,           knob_type::choice,
  knob_type::text,   knob_type::number_or_text, knob_type::number_or_text,
  knob_type::text,   knob_type::text,           knob_type::text};

std::string store_option(const core::keyspace_option& option, core::keyspace& k,
                         const knob_value& x) {
  const auto* text = std::get_if<std::string>(&x);
  const auto* flag = std::get_if<bool>(&x);
  if (option.store(k, text != nullptr   ? *text
                      : flag != nullptr ? (*flag ? "on" : "off")
                                        : to_string(x)))
    return {};
  if (option.values.is == option_kind::replication)
    return R"(is not a valid replication factor; write 3, or "dc1:3,dc2:2", )"
           "with 1 to 16 replicas in total";
  if (option.values.is == option_kind::level)
    return "is not a consistency level; write ONE, TWO, THREE, QUORUM, ALL, "
           "LOCAL_ONE, LOCAL_QUORUM, EACH_QUORUM or a number from 1 to 16";
  return "is not valid; " + option.requirement();
}

} // namespace

void add_keyspace_knobs(std::vector<knob>& out) {
  for (const auto& option : core::keyspace_options()) {
    const auto& values = option.values;
    auto& k = out.emplace_back();
    k.section = keyspace_section;
    k.key = option.key;
    k.type = option_knob_types.at(static_cast<size_t>(values.is));
    k.unit = values.is == option_kind::number ? values.noun : "";
    k.min = values.min;
    k.max = values.max;
    k.choices = values.is == option_kind::choice ? values.choices : text_list{};
    k.help = option.help;
    if (values.is == option_kind::replication) {
      k.example = int64_t{1};
      k.default_note
        = "3, or the number of members until there are three; 1 for a cache";
    }
    if (option.key == "policy") {
      k.example = std::string{"linearizable"};
      k.default_note = "`linearizable` if a Redis port serves the keyspace "
                       "when it is created; otherwise `siblings`";
    }
    k.store = [&option](config_draft& draft, const std::string& instance,
                        const knob_value& x) {
      return store_option(option, draft.keyspaces[instance], x);
    };
    k.load = [&option](const config_draft& draft,
                       const std::string& instance) -> knob_value {
      auto i = draft.keyspaces.find(instance);
      auto text = i == draft.keyspaces.end() ? option.initial
                                             : option.value_in(i->second);
      if (option.values.is == option_kind::number)
        return int64_t{std::stoll(text)};
      if (option.values.is == option_kind::flag)
        return text == "on";
      return text;
    };
  }
}

} // namespace covey::runtime
