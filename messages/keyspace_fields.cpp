#include "covey/messages/keyspace_fields.hpp"

#include <algorithm>

namespace covey {

namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

struct option_field {
  /// The nested message that has the field, if any.
  const FieldDescriptor* parent = nullptr;
  const FieldDescriptor* field = nullptr;
};

/// The field is named after the option's key, or else after its member.
option_field field_of(const Message& x, const core::keyspace_option& option) {
  std::string released_name = option.key == "write-quorum" ? "quorum" : "";
  for (const auto& name : {option.field_name(), option.member, released_name}) {
    auto dot = name.find('.');
    const auto* field = x.GetDescriptor()->FindFieldByName(name.substr(0, dot));
    if (field != nullptr && field->message_type() == nullptr)
      return {nullptr, field};
    if (field != nullptr && dot != std::string::npos)
      return {field,
              field->message_type()->FindFieldByName(name.substr(dot + 1))};
  }
  return {};
}

/// A number field has the index of a choice plus 1, because 0 is "not given".
uint64_t first_choice(const FieldDescriptor& x) {
  return x.cpp_type() == FieldDescriptor::CPPTYPE_BOOL ? 0 : 1;
}

bool set_level(wire::KeyspaceRequest& out, const core::keyspace_option& option,
               const std::string& text) {
  core::alter_keyspace asked;
  auto is_valid = option.store(asked, text);
  if (const auto& x = asked.default_read) {
    out.set_read_level(static_cast<uint32_t>(x->level));
    out.set_read_count(x->count);
  } else if (const auto& y = asked.default_write) {
    out.set_write_level(static_cast<uint32_t>(y->level));
    out.set_write_count(y->count);
  }
  return is_valid;
}

} // namespace

std::optional<std::string> find_option(const Message& in,
                                       const core::keyspace_option& option) {
  const auto* request = dynamic_cast<const wire::KeyspaceRequest*>(&in);
  if (request != nullptr && option.key == "ttl-s")
    return request->has_ttl()
             ? std::optional{std::to_string(request->default_ttl_s())}
             : std::nullopt;
  auto [parent, field] = field_of(in, option);
  const auto& x
    = parent == nullptr ? in : in.GetReflection()->GetMessage(in, parent);
  const auto& fields = *x.GetReflection();
  if (field == nullptr || !fields.HasField(x, field))
    return std::nullopt;
  auto type = field->cpp_type();
  if (type == FieldDescriptor::CPPTYPE_STRING)
    return fields.GetString(x, field);
  uint64_t n = type == FieldDescriptor::CPPTYPE_BOOL ? fields.GetBool(x, field)
               : type == FieldDescriptor::CPPTYPE_UINT32
                 ? fields.GetUInt32(x, field)
                 : fields.GetUInt64(x, field);
  const auto& choices = option.values.choices;
  auto index = n - first_choice(*field);
  return index < choices.size() ? choices[index] : std::to_string(n);
}

bool set_option(Message& out, const core::keyspace_option& option,
                const std::string& text) {
  auto* request = dynamic_cast<wire::KeyspaceRequest*>(&out);
  if (request != nullptr && option.key == "ttl-s")
    request->set_has_ttl(true);
  auto [parent, field] = field_of(out, option);
  if (field == nullptr)
    return request != nullptr && set_level(*request, option, text);
  auto* x = parent == nullptr
              ? &out
              : out.GetReflection()->MutableMessage(&out, parent);
  const auto& fields = *x->GetReflection();
  auto type = field->cpp_type();
  if (type == FieldDescriptor::CPPTYPE_STRING) {
    fields.SetString(x, field, text);
    return true;
  }
  if (core::alter_keyspace trial; !option.store(trial, text))
    return false;
  const auto& choices = option.values.choices;
  auto index
    = std::find(choices.begin(), choices.end(), text) - choices.begin();
  uint64_t n = choices.empty()
                 ? std::stoull(text)
                 : static_cast<uint64_t>(index) + first_choice(*field);
  if (type == FieldDescriptor::CPPTYPE_BOOL)
    fields.SetBool(x, field, n != 0);
  else if (type == FieldDescriptor::CPPTYPE_UINT32)
    fields.SetUInt32(x, field, static_cast<uint32_t>(n));
  else
    fields.SetUInt64(x, field, n);
  return true;
}

std::map<std::string, std::string>
options_for_port(const wire::KeyspaceRequest& in) {
  std::map<std::string, std::string> result;
  // Only leaderless keyspaces have these options.
  if (in.serves().empty() || in.read_level() != 0 || in.write_level() != 0
      || in.quorum() != 0)
    return result;
  auto is_cache = in.serves() == "memcached"
                  && (in.replication().empty() || in.replication() == "1"
                      || in.cache_mb() != 0);
  if (in.policy().empty())
    result["policy"] = is_cache ? "cache" : "linearizable";
  if (in.serves() == "dynamodb" && !in.ordered()
      && (in.policy().empty() || in.policy() == "linearizable")) {
    result["ordered"] = "on";
    if (in.splits().empty())
      result["splits"] = "auto";
  }
  return result;
}

} // namespace covey
