// Keyspace options in the fields of a KeyspaceRequest or a KeyspaceStatus.

#pragma once

#include "covey/core/cluster/ring/keyspace_options.hpp"
#include "covey/messages/client.pb.h"

namespace covey {

/// Nothing if the message does not give the option. Does not read the
/// consistency levels of a request, which have two fields each.
std::optional<std::string> find_option(const google::protobuf::Message& in,
                                       const core::keyspace_option& option);

/// False if the field cannot hold `text`.
bool set_option(google::protobuf::Message& out,
                const core::keyspace_option& option, const std::string& text);

/// The quotas, or else the tagged options, as a JSON object.
template <class Json>
Json options_json(const wire::KeyspaceStatus& in, bool quotas = false) {
  using kind = core::option_values::kind;
  auto result = Json::object();
  for (const auto& option : core::keyspace_options()) {
    if (quotas ? !option.rules.is_quota : option.tag == 0)
      continue;
    auto text = find_option(in, option).value_or(option.initial);
    result[option.field_name()]
      = option.values.is == kind::number ? Json(std::stoull(text))
        : option.values.is == kind::flag ? Json(text == "on")
                                         : Json(text);
  }
  return result;
}

/// The options, by key, that a new keyspace needs for the port that it serves,
/// as far as the request leaves them open.
std::map<std::string, std::string>
options_for_port(const wire::KeyspaceRequest& in);

} // namespace covey
