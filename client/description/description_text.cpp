// Prints the description of a cluster.

#include "covey/client/common/keyspace_status.hpp"
#include "covey/client/description/description.hpp"
#include "covey/core/base/text.hpp"
#include "covey/messages/keyspace_fields.hpp"

namespace covey::client {

namespace {

std::string entry_text(const std::string& key, const ini::knob_value& value) {
  return key + " = " + ini::to_string(value) + '\n';
}

/// The syntax of a header cannot spell every name.
std::string header_text(const std::string& group, const std::string& name,
                        int index) {
  if (name.find('.') == std::string::npos && name.find_first_of("-_") != 0)
    return "\n[" + group + '.' + name + "]\n";
  return "\n[" + group + "._" + std::to_string(index) + "]\n"
         + entry_text("name", name);
}

/// False for the options whose default is not worth listing for the keyspace.
bool has_effect(const core::keyspace_option& option,
                const wire::KeyspaceStatus& ks) {
  const auto& key = option.key;
  if (key == "read" || key == "write" || key == "write-quorum")
    return !is_linearizable(ks) && !is_cache(ks);
  // A file that said "off" would conflict with the feed that an archiver adds.
  if (key == "feed")
    return ks.has_feed();
  if (key == "split-mb" || key == "split-ops" || key == "feed-mb"
      || key == "feed-retention-s")
    return find_option(ks, option).has_value();
  if (option.values.is == core::option_values::kind::table_limits)
    return ks.ordered();
  auto policy = core::parse_policy(ks.policy());
  return policy && option.applies_to(*policy)
         && (key != "max-mb" || !is_cache(ks));
}

std::string keyspace_section(const wire::KeyspaceStatus& ks) {
  using kind = core::option_values::kind;
  std::string result;
  for (const auto& option : core::keyspace_options()) {
    auto text = find_option(ks, option).value_or(option.initial);
    // A standby's number is state, which must not reach another cluster.
    if ((text == option.initial && !has_effect(option, ks))
        || option.key == "standby")
      continue;
    if (option.values.is == kind::number)
      result += entry_text(option.key, int64_t{std::stoll(text)});
    else if (option.values.is == kind::flag)
      result += entry_text(option.key, text == "on");
    else
      result += entry_text(option.key, text);
  }
  return result;
}

std::string user_section(const wire::UserReply::User& x) {
  ini::text_list grants;
  for (const auto& grant : x.grants())
    grants.push_back(
      grant.keyspace() + '='
      + to_string(static_cast<core::keyspace_right>(grant.right())));
  const auto& keys = x.access_key_ids();
  const auto& revoked = x.revoked_certificates();
  return entry_text("role", std::string{to_string(
                              static_cast<core::cluster_role>(x.role()))})
         + entry_text("grants", grants)
         + entry_text("certificate", x.certificate())
         + entry_text("password", x.passwords() != 0)
         + entry_text("access-keys", ini::text_list{keys.begin(), keys.end()})
         + (revoked.empty()
              ? ""
              : entry_text("revoked-certificates",
                           ini::text_list{revoked.begin(), revoked.end()}));
}

std::string settings_sections(const wire::StatusReply& status) {
  const std::map<std::string, std::string> sorted{
    status.cluster_settings().begin(), status.cluster_settings().end()};
  std::string result;
  std::string section;
  for (const auto& [name, value] : sorted) {
    auto dot = name.find('.');
    if (name.substr(0, dot) != section) {
      section = name.substr(0, dot);
      result += "\n[settings." + section + "]\n";
    }
    auto number = core::to_integer(value);
    result += entry_text(name.substr(dot + 1), number ? ini::knob_value{*number}
                                                      : ini::knob_value{value});
  }
  return result;
}

} // namespace

std::string description_text(const wire::StatusReply& status,
                             const wire::UserReply* users) {
  std::string result
    = "; The description of a covey cluster, for 'covey apply'.\n";
  auto index = 0;
  if (users != nullptr) {
    result += "\n[access]\n" + entry_text("enabled", users->enforced());
    for (const auto& x : users->users())
      result += header_text("users", x.name(), ++index) + user_section(x);
  }
  for (const auto& ks : status.keyspaces())
    result
      += header_text("keyspaces", ks.name(), ++index) + keyspace_section(ks);
  return result + settings_sections(status);
}

} // namespace covey::client
