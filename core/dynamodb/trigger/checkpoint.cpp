#include "covey/core/dynamodb/trigger/checkpoint.hpp"

#include "covey/core/base/parsing.hpp"
#include "covey/core/base/sha256.hpp"
#include "covey/core/dynamodb/client/response_members.hpp"
#include "covey/core/dynamodb/trigger/item_members.hpp"

namespace covey::core::dynamodb {

namespace {

constexpr uint64_t checkpoint_format = 1;

std::string read_text_attribute(json_value item, std::string_view name) {
  return std::string{
    required_member(required_member(item, name), "S").as_string()};
}

uint64_t read_number_attribute(json_value item, std::string_view name) {
  auto result = to_number<uint64_t>(
    required_member(required_member(item, name), "N").as_string());
  if (!result)
    refuse("expected a whole number in \"" + std::string{name} + '"');
  return *result;
}

/// Leaves out the iterators, which are long and expire soon.
void write_shard_positions(json_writer& out, const stream_position& position) {
  out.name("shards").begin_object().name("M").begin_object();
  for (const auto& [shard, x] : position.shards) {
    out.name(shard).begin_object().name("M").begin_object();
    write_text_attribute(out, "sequence", x.sequence);
    write_number_attribute(out, "since_ms", x.since_ms);
    write_number_attribute(out, "read_ms", x.read_ms);
    write_number_attribute(out, "finished", x.is_finished ? 1 : 0);
    out.end_object().end_object();
  }
  out.end_object().end_object();
}

stream_position read_stream_position(json_value item) {
  stream_position result{read_number_attribute(item, "since_ms")};
  required_member(required_member(item, "shards"), "M")
    .for_each_member([&result](std::string_view shard, json_value value) {
      auto x = required_member(value, "M");
      result.shards[std::string{shard}]
        = {read_text_attribute(x, "sequence"),
           read_number_attribute(x, "since_ms"),
           read_number_attribute(x, "read_ms"),
           read_number_attribute(x, "finished") != 0};
    });
  return result;
}

/// The request stays open.
json_writer begin_checkpoint_key(const checkpoint_address& at) {
  json_writer out;
  out.begin_object().name("TableName").string(at.table);
  write_text_attribute(out.name("Key").begin_object(), trigger_key_name,
                       at.trigger);
  out.end_object();
  return out;
}

/// The request stays open.
json_writer begin_checkpoint_put(const checkpoint_address& at,
                                 const trigger_checkpoint& x) {
  json_writer out;
  out.begin_object().name("TableName").string(at.table);
  out.name("Item").begin_object();
  write_text_attribute(out, trigger_key_name, at.trigger);
  write_number_attribute(out, "format", checkpoint_format);
  write_text_attribute(out, "holder", x.holder);
  write_number_attribute(out, "revision", x.revision);
  write_number_attribute(out, "term", x.term);
  write_number_attribute(out, "lease_ms", x.lease_ms);
  write_text_attribute(out, "stream", x.stream_arn);
  write_text_attribute(out, "function", x.function);
  write_number_attribute(out, "delivered", x.progress.delivered);
  write_number_attribute(out, "set_aside", x.progress.set_aside);
  write_number_attribute(out, "since_ms", x.progress.position.since_ms);
  write_shard_positions(out, x.progress.position);
  out.end_object();
  return out;
}

/// Requires the holder of `x`, and a revision that compares so with its own.
std::string end_with_lease_condition(json_writer out,
                                     const trigger_checkpoint& x,
                                     const std::string& comparison) {
  out.name("ConditionExpression")
    .string("holder = :holder AND revision " + comparison + " :revision");
  out.name("ExpressionAttributeValues").begin_object();
  write_text_attribute(out, ":holder", x.holder);
  write_number_attribute(out, ":revision", x.revision);
  return out.end_object().end_object().take();
}

} // namespace

std::string function_name(std::string_view url) {
  constexpr std::string_view hash_mark = "sha256-";
  constexpr size_t hash_digits = 12;
  auto query = take_until(url, "#");
  std::string result{take_until(query, "?")};
  auto host = result.find("//") + 2;
  auto path = std::min(result.find('/', host), result.size());
  if (path == result.size())
    result += '/';
  if (auto at = result.rfind('@', path); at != std::string::npos)
    result.erase(host, at + 1 - host);
  if (query.empty())
    return result;
  if (query.rfind(hash_mark, 0) == 0)
    return result.append("?").append(query);
  return result.append("?").append(hash_mark).append(
    sha256_hex(query).substr(0, hash_digits));
}

std::string read_checkpoint_request(const checkpoint_address& at) {
  auto out = begin_checkpoint_key(at);
  return out.name("ConsistentRead").boolean(true).end_object().take();
}

std::optional<trigger_checkpoint> parse_checkpoint(std::string_view response) {
  json_document document;
  auto found = document.parse(response).find("Item");
  if (!found)
    return std::nullopt;
  if (read_number_attribute(*found, "format") != checkpoint_format)
    refuse("a newer release has written it");
  return trigger_checkpoint{
    read_text_attribute(*found, "holder"),
    read_number_attribute(*found, "revision"),
    read_number_attribute(*found, "term"),
    std::min(read_number_attribute(*found, "lease_ms"), max_trigger_lease_ms),
    read_text_attribute(*found, "stream"),
    {read_stream_position(*found), read_number_attribute(*found, "delivered"),
     read_number_attribute(*found, "set_aside")},
    found->find("function") ? read_text_attribute(*found, "function") : ""};
}

std::string take_lease_request(const checkpoint_address& at,
                               const trigger_checkpoint& next,
                               const std::optional<trigger_checkpoint>& seen) {
  auto out = begin_checkpoint_put(at, next);
  if (seen)
    return end_with_lease_condition(std::move(out), *seen, "=");
  out.name("ConditionExpression").string("attribute_not_exists(revision)");
  return out.end_object().take();
}

std::string renew_lease_request(const checkpoint_address& at,
                                const trigger_checkpoint& next) {
  return end_with_lease_condition(begin_checkpoint_put(at, next), next, "<=");
}

std::string remove_checkpoint_request(const checkpoint_address& at,
                                      const trigger_checkpoint& seen) {
  return end_with_lease_condition(begin_checkpoint_key(at), seen, "=");
}

bool lease_watch::has_ended(const trigger_checkpoint& x, uint64_t now_ms) {
  if (std::pair version{x.holder, x.revision}; seen_ != version) {
    has_seen_write_ = seen_.has_value();
    seen_ = std::move(version);
    seen_since_ms_ = now_ms;
  }
  return now_ms - seen_since_ms_ >= x.lease_ms;
}

} // namespace covey::core::dynamodb
