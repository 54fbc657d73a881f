#include "covey/core/dynamodb/client/table_definition.hpp"

#include "covey/core/dynamodb/client/import_format.hpp"
#include "covey/core/dynamodb/client/response_members.hpp"
#include "covey/core/dynamodb/values/json_writer.hpp"

#include <set>

namespace covey::core::dynamodb {

namespace {

constexpr std::array<const char*, 2> described_index_lists{
  "LocalSecondaryIndexes", "GlobalSecondaryIndexes"};

std::vector<json_value> lasting_indexes(json_value table,
                                        std::string_view list) {
  std::vector<json_value> result;
  for_each_in(table, list, [&result](json_value x) {
    if (text_member(x, "IndexStatus") != "DELETING")
      result.push_back(x);
  });
  return result;
}

int64_t units_in(json_value owner, const char* throughput, const char* name) {
  auto all = owner.find(throughput);
  auto units = all ? all->find(name) : std::nullopt;
  return units ? units->as_integer() : 0;
}

bool is_described_on_demand(json_value table) {
  auto billing = table.find("BillingModeSummary");
  return (billing && text_member(*billing, "BillingMode") == "PAY_PER_REQUEST")
         || units_in(table, "ProvisionedThroughput", "ReadCapacityUnits") <= 0;
}

/// Descriptions have more members than requests, and 0 or -1 for no limit.
void copy_capacity(json_writer& out, json_value owner, bool is_on_demand) {
  const auto* member
    = is_on_demand ? "OnDemandThroughput" : "ProvisionedThroughput";
  auto names = is_on_demand
                 ? std::array{"MaxReadRequestUnits", "MaxWriteRequestUnits"}
                 : std::array{"ReadCapacityUnits", "WriteCapacityUnits"};
  if (units_in(owner, member, names[0]) <= 0
      && units_in(owner, member, names[1]) <= 0)
    return;
  out.name(member).begin_object();
  for (const auto* name : names)
    if (auto units = units_in(owner, member, name); units > 0)
      out.name(name).integer(units);
  out.end_object();
}

/// Also collects the names of the key attributes.
void copy_key_schema(json_writer& out, json_value owner,
                     std::set<std::string>& attributes) {
  auto keys = required_member(owner, "KeySchema");
  out.name("KeySchema").raw(keys.text());
  keys.for_each_element([&attributes](json_value x) {
    attributes.insert(text_member(x, "AttributeName"));
  });
}

void copy_index(json_writer& out, json_value index,
                std::set<std::string>& attributes) {
  out.name("IndexName").string(text_member(index, "IndexName"));
  copy_key_schema(out, index, attributes);
  auto projection = required_member(index, "Projection");
  auto type = text_member(projection, "ProjectionType");
  out.name("Projection").begin_object().name("ProjectionType").string(type);
  if (type == "INCLUDE")
    out.name("NonKeyAttributes")
      .raw(required_member(projection, "NonKeyAttributes").text());
  out.end_object();
}

void copy_keys_and_indexes(json_writer& out, json_value table,
                           bool is_on_demand) {
  std::set<std::string> attributes;
  copy_key_schema(out, table, attributes);
  for (std::string_view list : described_index_lists) {
    auto indexes = lasting_indexes(table, list);
    if (indexes.empty())
      continue;
    out.name(list).begin_array();
    for (auto index : indexes) {
      copy_index(out.begin_object(), index, attributes);
      if (list == described_index_lists.back())
        copy_capacity(out, index, is_on_demand);
      out.end_object();
    }
    out.end_array();
  }
  // CreateTable refuses a definition that no key uses.
  out.name("AttributeDefinitions").begin_array();
  for_each_in(table, "AttributeDefinitions", [&out, &attributes](json_value x) {
    if (attributes.count(text_member(x, "AttributeName")) != 0)
      out.raw(x.text());
  });
  out.end_array();
}

std::vector<std::string> features_left_out(json_value table) {
  std::vector<std::string> result;
  for_each_in(table, "Replicas", [&result](json_value x) {
    result.push_back("the replica in " + text_member(x, "RegionName"));
  });
  for_each_in(table, "VectorIndexes", [&result](json_value x) {
    result.push_back("the vector index " + text_member(x, "IndexName"));
  });
  if (table.find("SSEDescription"))
    result.emplace_back("the encryption key");
  return result;
}

} // namespace

table_definition parse_table_definition(std::string response) {
  auto schema = parse_described_keys(response);
  if (!schema || schema->keys.partition.empty())
    refuse("the table has no valid keys");
  json_document document;
  auto table = required_member(document.parse(response), "Table");
  table_definition result{text_member(table, "TableArn")};
  result.id = text_member(table, "TableId");
  result.identity
    = result.id + '@' + std::to_string(time_member(table, "CreationDateTime"));
  result.status = text_member(table, "TableStatus");
  result.schema = std::move(*schema);
  for (const auto* list : described_index_lists)
    for (auto index : lasting_indexes(table, list))
      result.index_names.push_back(text_member(index, "IndexName"));
  auto stream = table.find("StreamSpecification");
  if (auto flag = stream ? stream->find("StreamEnabled") : std::nullopt;
      flag && flag->as_bool()) {
    result.stream_arn = text_member(table, "LatestStreamArn");
    result.stream_view = text_member(*stream, "StreamViewType");
  }
  result.json = std::move(response);
  return result;
}

bool has_same_keys(const table_definition& x, const table_definition& y) {
  auto is_same = [](const auto& a, const auto& b) {
    return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                      [](const key_attribute& i, const key_attribute& j) {
                        return i.name == j.name && i.type == j.type;
                      });
  };
  return is_same(x.schema.keys.partition, y.schema.keys.partition)
         && is_same(x.schema.keys.sort, y.schema.keys.sort);
}

std::string parse_tag_page(std::string_view response, tag_list& out) {
  json_document document;
  auto root = document.parse(response);
  for_each_in(root, "Tags", [&out](json_value x) {
    if (auto key = text_member(x, "Key"); key.rfind("aws:", 0) != 0)
      out.emplace_back(key, text_member(x, "Value"));
  });
  return text_member(root, "NextToken");
}

std::string parse_ttl_attribute(std::string_view response) {
  json_document document;
  auto ttl = document.parse(response).find("TimeToLiveDescription");
  auto status = ttl ? text_member(*ttl, "TimeToLiveStatus") : "";
  return ttl && (status == "ENABLED" || status == "ENABLING")
           ? text_member(*ttl, "AttributeName")
           : "";
}

table_copy_plan plan_table_copy(const table_definition& source,
                                const std::string& name, const tag_list& tags) {
  json_document document;
  auto table = required_member(document.parse(source.json), "Table");
  auto is_on_demand = is_described_on_demand(table);
  json_writer out;
  out.begin_object().name("TableName").string(name);
  copy_keys_and_indexes(out, table, is_on_demand);
  if (is_on_demand)
    out.name("BillingMode").string("PAY_PER_REQUEST");
  copy_capacity(out, table, is_on_demand);
  if (auto summary = table.find("TableClassSummary"))
    if (auto type = text_member(*summary, "TableClass"); !type.empty())
      out.name("TableClass").string(type);
  if (auto flag = table.find("DeletionProtectionEnabled");
      flag && flag->as_bool())
    out.name("DeletionProtectionEnabled").boolean(true);
  if (!tags.empty()) {
    out.name("Tags").begin_array();
    for (const auto& [key, value] : tags) {
      out.begin_object().name("Key").string(key);
      out.name("Value").string(value).end_object();
    }
    out.end_array();
  }
  return {out.end_object().take(), features_left_out(table)};
}

} // namespace covey::core::dynamodb
