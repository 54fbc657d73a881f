#include "covey/core/dynamodb/client/copied_items.hpp"

#include "covey/core/base/parsing.hpp"
#include "covey/core/base/sha256.hpp"
#include "covey/core/dynamodb/client/response_members.hpp"
#include "covey/core/dynamodb/rows/item_rows.hpp"
#include "covey/core/dynamodb/values/attribute_json.hpp"

#include <unordered_set>

namespace covey::core::dynamodb {

exported_item item_parser::put_of(std::string item_json) {
  auto key = canonical_key(table_, document_.parse(item_json));
  return {std::move(key), std::move(item_json)};
}

std::vector<exported_item>
item_parser::last_writes(const std::vector<received_record>& records) {
  std::vector<exported_item> result;
  std::unordered_set<std::string> seen;
  for (auto i = records.rbegin(); i != records.rend(); ++i) {
    auto record = document_.parse(i->json);
    auto change = required_member(record, "dynamodb");
    auto key = canonical_key(table_, required_member(change, "Keys"));
    if (!seen.insert(key).second)
      continue;
    if (required_member(record, "eventName").as_string() == "REMOVE")
      result.push_back({std::move(key), {}});
    else
      result.push_back(
        {std::move(key), required_member(change, "NewImage").text()});
  }
  return result;
}

item_digest item_parser::digest_of(json_value item_json) const {
  std::string stored;
  byte_writer out{stored};
  write_item(out, parse_item(item_json));
  auto hash = sha256({stored});
  return {canonical_key(table_, item_json),
          std::string{view_of(hash).substr(0, item_digest_bytes)}};
}

item_digest item_parser::digest_of(std::string_view item_json) {
  return digest_of(document_.parse(item_json));
}

bool item_parser::has_expired(json_value item_json, uint64_t date_ms) const {
  auto attribute = item_json.find(table_.ttl_attribute);
  auto number = attribute ? attribute->find("N") : std::nullopt;
  auto text = number ? number->as_string() : std::string_view{};
  auto seconds = to_number<uint32_t>(take_until(text, "."));
  auto time_ms = uint64_t{seconds.value_or(0)} * 1000;
  return time_ms < date_ms && date_ms <= time_ms + max_ttl_age_ms;
}

std::vector<std::string>
item_parser::add_found_items(std::string_view response, uint64_t date_ms,
                             std::map<std::string, std::string>& digests) {
  auto root = document_.parse(response);
  auto add = [this, date_ms, &digests](json_value x) {
    if (has_expired(x, date_ms))
      return;
    auto found = digest_of(x);
    digests[found.key] = found.digest;
  };
  required_member(root, "Responses")
    .for_each_member([&add](std::string_view, json_value items) {
      items.for_each_element(add);
    });
  std::vector<std::string> result;
  auto keep = [this, &result](json_value key) {
    result.push_back(canonical_key(table_, key));
  };
  if (auto unprocessed = root.find("UnprocessedKeys"))
    unprocessed->for_each_member([&keep](std::string_view, json_value table) {
      for_each_in(table, "Keys", keep);
    });
  return result;
}

std::string batch_get_request(const std::string& table,
                              const std::vector<std::string>& keys) {
  json_writer out;
  out.begin_object()
    .name("RequestItems")
    .begin_object()
    .name(table)
    .begin_object();
  out.name("ConsistentRead").boolean(true).name("Keys").begin_array();
  for (const auto& key : keys)
    out.raw(key);
  return out.end_array().end_object().end_object().end_object().take();
}

} // namespace covey::core::dynamodb
