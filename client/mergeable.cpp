#include "covey/mergeable.hpp"

#include "covey/client/client_impl.hpp"
#include "covey/client/error_text.hpp"
#include "covey/core/base/text.hpp"
#include "covey/core/values/collection.hpp"
#include "covey/core/values/hash_value.hpp"
#include "covey/core/values/reply.hpp"

namespace covey::client {

edit::edit(const char* command, const char* type,
           std::vector<std::string> arguments)
  : command_(command), type_(type), arguments_(std::move(arguments)) {}

edit&& edit::optional_effect() && {
  zero_means_unapplied_ = true;
  return std::move(*this);
}

edit edit::increment(int64_t by) {
  return {"incrby", "counter", {std::to_string(by)}};
}

edit edit::add_members(std::vector<std::string> members) {
  return {"sadd", "set", std::move(members)};
}

edit edit::remove_members(std::vector<std::string> members) {
  return edit{"srem", "set", std::move(members)}.optional_effect();
}

edit edit::set_fields(const std::map<std::string, std::string>& fields) {
  std::vector<std::string> arguments;
  for (const auto& [name, value] : fields) {
    arguments.push_back(name);
    arguments.push_back(value);
  }
  return {"hset", "map", std::move(arguments)};
}

edit edit::remove_fields(std::vector<std::string> names) {
  return edit{"hdel", "map", std::move(names)}.optional_effect();
}

edit edit::increment_field(std::string name, int64_t by) {
  return {"hincrby", "map", {std::move(name), std::to_string(by)}};
}

edit edit::expire(std::chrono::milliseconds time_to_live) {
  return edit{"pexpire", "", {std::to_string(time_to_live.count())}}
    .optional_effect();
}

edit edit::persist() {
  return edit{"persist", "", {}}.optional_effect();
}

wire::PutRequest edit::to_request(std::string key,
                                  const request_options& options) const {
  std::vector<std::string> command{command_, key};
  command.insert(command.end(), arguments_.begin(), arguments_.end());
  auto request = put_request(std::move(key), options);
  request.clear_keyspace();
  request.set_updated_keyspace(options.keyspace);
  request.set_value(core::encode(command));
  request.set_request_high(options.request.high);
  request.set_request_low(options.request.low);
  return request;
}

result edit::to_result(wire::PutReply reply) const {
  outcome o;
  o.code = static_cast<errc>(reply.code());
  o.text = reply.text();
  o.maybe_written = o.code != errc::none && reply.maybe_written();
  o.reply = std::move(reply);
  auto r = covey::client::to_result(o);
  interpret(r);
  return r;
}

void edit::interpret(result& r) const {
  r.applied = r.ok() && (r.number != 0 || !zero_means_unapplied_);
  if (auto refusal = parse_value_refusal(r.code, r.text))
    r.text = refusal->is_wrong_type
               ? std::string{"the key holds a value that is not a "} + type_
               : refusal->reason;
}

typed_value::typed_value(const std::vector<std::string>& values) {
  if (values.size() == 1)
    decode(values.front());
  else if (!values.empty())
    type = kind::other;
}

typed_value::typed_value(const wire::GetReply& reply)
  : typed_value(
    std::vector<std::string>{reply.values().begin(), reply.values().end()}) {}

void typed_value::decode(std::string_view packed) {
  auto stored = core::kind_of(packed);
  if (stored == core::value_kind::string) {
    type = kind::string;
    text = core::unpack_string(std::string{packed});
    return;
  }
  type = stored == core::value_kind::set    ? kind::set
         : stored == core::value_kind::hash ? kind::map
                                            : kind::other;
  for (const auto& [name, value] :
       core::decode_items(packed, stored).value_or(core::collection_items{})) {
    if (type == kind::set)
      members.emplace(name);
    else if (type == kind::map)
      fields.emplace(name, core::decode_hash_value(value).bytes);
  }
}

std::optional<int64_t> typed_value::number() const {
  return core::to_integer(text);
}

std::optional<int64_t> typed_value::number(const std::string& field) const {
  auto found = fields.find(field);
  return found != fields.end() ? core::to_integer(found->second) : std::nullopt;
}

} // namespace covey::client
