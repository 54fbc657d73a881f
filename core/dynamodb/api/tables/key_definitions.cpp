// The keys and indexes that a request declares.

#include "covey/core/dynamodb/api/tables/key_definitions.hpp"

#include "covey/core/dynamodb/api/tables/resource_names.hpp"
#include "covey/core/dynamodb/api/tables/table_parameters.hpp"

#include <algorithm>
#include <set>

namespace covey::core::dynamodb {

namespace {

constexpr size_t max_name_length = 255;
/// In the partition key of a global index, and also in its sort key.
constexpr size_t max_key_attributes = 4;
constexpr size_t max_included_per_index = 20;
constexpr size_t max_included_per_table = 100;

std::string read_attribute_name(constraints& check, json_value owner,
                                const std::string& owner_path) {
  auto path = owner_path + ".attributeName";
  return check.text(check.required(owner.find("AttributeName"), path), path, 1,
                    max_name_length);
}

/// As DynamoDB shows the list in a violation.
std::string quote(const std::vector<key_element>& keys) {
  std::string result;
  for (const auto& key : keys) {
    result.append(result.empty() ? "" : ", ");
    result.append("KeySchemaElement(attributeName=")
      .append(excerpt_of(key.name));
    result.append(", keyType=").append(excerpt_of(key.role)).append(")");
  }
  return "'[" + result + "]'";
}

void read_projection(constraints& check, json_value x, const std::string& path,
                     index_request& index) {
  index.projection
    = check.one_of(x.find("ProjectionType"), path + ".projectionType",
                   {"ALL", "INCLUDE", "KEYS_ONLY"});
  auto names = x.find("NonKeyAttributes");
  auto names_path = path + ".nonKeyAttributes";
  read_list(check, names, names_path,
            [&check, &index](json_value name, const std::string& at) {
              index.included.push_back(
                check.text(name, at, 1, max_name_length));
            });
  check.length(names, names_path, 1, max_included_per_index);
}

void check_roles(const std::vector<key_element>& keys, bool is_global) {
  std::set<std::string_view> names;
  for (const auto& key : keys)
    if (!names.insert(key.name).second)
      refuse(keys.size() == 2 ? "Both the Hash Key and the Range Key element "
                                "in the KeySchema have the same name"
                              : "The KeySchema contains multiple key "
                                "attributes with the same name");
  auto is_hash = [](const key_element& key) {
    return key.role == "HASH";
  };
  if (!is_hash(keys.front()))
    refuse(
      "Invalid KeySchema: The first KeySchemaElement is not a HASH key type");
  if (!is_global && keys.size() > 1 && is_hash(keys[1]))
    refuse(
      "Invalid KeySchema: The second KeySchemaElement is not a RANGE key type");
  if (!std::is_partitioned(keys.begin(), keys.end(), is_hash))
    refuse_parameter("All HASH key attributes must precede RANGE key "
                     "attributes in the KeySchema");
}

void check_local_keys(const key_schema& table, const index_schema& index) {
  if (index.keys.sort.empty())
    refuse_parameter("Index KeySchema does not have a range key for index: "
                     + index.name);
  const auto& own = index.keys.partition.front().name;
  const auto& expected = table.partition.front().name;
  if (own != expected)
    refuse_parameter("Index KeySchema does not have the same leading hash key "
                     "as table KeySchema for index: "
                     + index.name + ". index hash key: " + own
                     + ", table hash key: " + expected);
}

projection_type resolve_projection(const index_request& index) {
  if (index.projection.empty())
    refuse_parameter("Unknown ProjectionType: null");
  if (index.projection != "INCLUDE") {
    if (!index.included.empty())
      refuse_parameter("ProjectionType is " + index.projection
                       + ", but NonKeyAttributes is specified");
    return index.projection == "ALL" ? projection_type::all
                                     : projection_type::keys_only;
  }
  if (index.included.empty())
    refuse_parameter(
      "ProjectionType is INCLUDE, but NonKeyAttributes is not specified");
  std::set<std::string_view> names;
  for (const auto& name : index.included)
    if (!names.insert(name).second)
      refuse_parameter("Duplicate element in NonKeyAttributes: " + name);
  return projection_type::include;
}

} // namespace

attribute_definitions read_definitions(constraints& check,
                                       const constraints::parameter& list) {
  attribute_definitions result;
  read_list(check, list, "attributeDefinitions",
            [&check, &result](json_value x, const std::string& at) {
              auto name = read_attribute_name(check, x, at);
              auto path = at + ".attributeType";
              auto type
                = check.one_of(check.required(x.find("AttributeType"), path),
                               path, {"B", "N", "S"});
              result.push_back(
                {std::move(name),
                 parse_attribute_type(type).value_or(attribute_type::null)});
            });
  return result;
}

std::vector<key_element> read_keys(constraints& check, json_value owner,
                                   const std::string& path, bool is_global) {
  std::vector<key_element> result;
  auto list = check.required(owner.find("KeySchema"), path);
  read_list(
    check, list, path, [&check, &result](json_value x, const std::string& at) {
      auto name = read_attribute_name(check, x, at);
      auto role_path = at + ".keyType";
      auto role = check.one_of(check.required(x.find("KeyType"), role_path),
                               role_path, {"HASH", "RANGE"});
      result.push_back({std::move(name), std::move(role)});
    });
  if (list && result.empty())
    check.add(quote(result), path,
              "Member must have length greater than or equal to 1");
  if (!is_global && result.size() > 2)
    check.add(quote(result), path,
              "Member must have length less than or equal to 2");
  return result;
}

index_request read_index(constraints& check, json_value x,
                         const std::string& path, bool is_local) {
  index_request result;
  result.is_local = is_local;
  auto name_path = path + ".indexName";
  result.name
    = check.name(check.required(x.find("IndexName"), name_path), name_path);
  result.keys = read_keys(check, x, path + ".keySchema", !is_local);
  auto projection_path = path + ".projection";
  if (auto given = check.required(x.find("Projection"), projection_path))
    read_projection(check, *given, projection_path, result);
  if (!is_local)
    result.throughput = read_throughput(check, x, path + '.');
  return result;
}

void check_distinct(const attribute_definitions& definitions) {
  std::set<std::string_view> names;
  for (const auto& x : definitions)
    if (!names.insert(x.name).second)
      refuse("Attribute Name is duplicated: " + x.name);
}

key_schema resolve_keys(const std::vector<key_element>& keys,
                        const attribute_definitions& definitions,
                        bool is_global) {
  key_schema result;
  for (const auto& key : keys) {
    auto i = std::find_if(definitions.begin(), definitions.end(),
                          [&key](const key_attribute& x) {
                            return x.name == key.name;
                          });
    if (i == definitions.end())
      refuse_parameter("Some index key attributes are not defined in "
                       "AttributeDefinitions. Keys: "
                       + bracketed_names(keys) + ", AttributeDefinitions: "
                       + bracketed_names(definitions));
    (key.role == "HASH" ? result.partition : result.sort).push_back(*i);
  }
  check_roles(keys, is_global);
  if (result.partition.size() > max_key_attributes)
    refuse_parameter("The KeySchema exceeds the maximum allowed number of HASH "
                     "key attributes");
  if (result.sort.size() > max_key_attributes)
    refuse_parameter("The KeySchema exceeds the maximum allowed number of "
                     "RANGE key attributes");
  return result;
}

void add_index(table_schema& table, const index_request& index,
               const attribute_definitions& definitions) {
  index_schema result;
  result.name = index.name;
  result.is_local = index.is_local;
  result.keys = resolve_keys(index.keys, definitions, !index.is_local);
  if (index.is_local)
    check_local_keys(table.keys, result);
  result.projects = resolve_projection(index);
  result.included = index.included;
  if (table.find_index(index.name) != nullptr)
    refuse_parameter("Duplicate index name: " + index.name);
  table.indexes.push_back(std::move(result));
}

void check_projections(const table_schema& table) {
  size_t count = 0;
  for (const auto& index : table.indexes)
    count += index.included.size();
  if (count > max_included_per_table)
    refuse_parameter(
      "Number of projected attributes in all indexes exceeds limit of "
      + std::to_string(max_included_per_table)
      + ", number of projected attributes:" + std::to_string(count));
}

std::map<std::string, attribute_type>
key_attributes(const table_schema& table) {
  std::map<std::string, attribute_type> result;
  auto add = [&result](const key_schema& keys) {
    for (const auto* list : {&keys.partition, &keys.sort})
      for (const auto& x : *list)
        result.emplace(x.name, x.type);
  };
  add(table.keys);
  for (const auto& index : table.indexes)
    add(index.keys);
  return result;
}

std::string_view name_of(projection_type x) {
  constexpr std::array<std::string_view, 3> names{"ALL", "KEYS_ONLY",
                                                  "INCLUDE"};
  return names.at(static_cast<size_t>(x));
}

} // namespace covey::core::dynamodb
