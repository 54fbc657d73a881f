#include "covey/core/dynamodb/client/import_format.hpp"

#include "covey/core/dynamodb/client/response_members.hpp"
#include "covey/core/dynamodb/rows/item_keys.hpp"
#include "covey/core/dynamodb/values/attribute_json.hpp"

namespace covey::core::dynamodb {

namespace {

/// Passes the parsed text to `read`. Nothing if either throws an `api_error`.
template <class Result, class Reader>
std::optional<Result> try_reading(std::string_view text, Reader read) {
  try {
    json_document document;
    return read(document.parse(text));
  } catch (const api_error&) {
    return std::nullopt;
  }
}

attribute_type defined_type(json_value table, std::string_view name) {
  std::optional<attribute_type> result;
  required_member(table, "AttributeDefinitions")
    .for_each_element([name, &result](json_value x) {
      if (required_member(x, "AttributeName").as_string() == name)
        result = parse_attribute_type(
          required_member(x, "AttributeType").as_string());
    });
  if (!result)
    refuse("a key attribute has no type");
  return *result;
}

} // namespace

std::string canonical_key(const table_schema& table, json_value item_json) {
  json_writer out;
  out.begin_object();
  for (const auto* keys : {&table.keys.partition, &table.keys.sort})
    for (const auto& key : *keys)
      write_json(out.name(key.name),
                 parse_attribute(required_member(item_json, key.name)));
  return out.end_object().take();
}

std::string unsupported_export(std::string_view first_record) {
  for (std::string_view mark : {"$ion_1_0", "{Item:", "{Record:"})
    if (first_record.substr(0, mark.size()) == mark)
      return ion_export;
  auto why = try_reading<std::string>(first_record, [](json_value x) {
    if (x.find("Items"))
      return scan_output;
    return x.find("Keys") && x.find("Metadata") ? incremental_export : "";
  });
  return why.value_or("");
}

std::variant<exported_item, std::string>
parse_export_record(const table_schema& table, std::string_view record) {
  try {
    json_document document;
    auto json = required_member(document.parse(record), "Item");
    auto x = parse_item(json);
    check_item(table, x);
    return exported_item{canonical_key(table, json), json.text()};
  } catch (const api_error& error) {
    return error.text;
  }
}

std::optional<table_schema> parse_described_keys(std::string_view response) {
  return try_reading<table_schema>(response, [](json_value root) {
    table_schema result;
    auto table = required_member(root, "Table");
    required_member(table, "KeySchema")
      .for_each_element([table, &keys = result.keys](json_value x) {
        auto name = required_member(x, "AttributeName").as_string();
        auto is_hash = required_member(x, "KeyType").as_string() == "HASH";
        (is_hash ? keys.partition : keys.sort)
          .push_back({std::string{name}, defined_type(table, name)});
      });
    return result;
  });
}

std::optional<std::vector<std::string>>
parse_unprocessed_keys(const table_schema& table, std::string_view response) {
  using keys = std::vector<std::string>;
  return try_reading<keys>(response, [&table](json_value root) {
    keys result;
    auto add = [&table, &result](json_value write) {
      auto removal = write.find("DeleteRequest");
      result.push_back(canonical_key(
        table, removal ? required_member(*removal, "Key")
                       : required_member(required_member(write, "PutRequest"),
                                         "Item")));
    };
    required_member(root, "UnprocessedItems")
      .for_each_member([&add](std::string_view, json_value writes) {
        writes.for_each_element(add);
      });
    return result;
  });
}

} // namespace covey::core::dynamodb
