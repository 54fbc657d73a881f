// The change that an UpdateTable request asks for.

#include "covey/core/dynamodb/api/tables/table_update.hpp"

#include "covey/core/dynamodb/api/tables/table_tags.hpp"

#include <set>

namespace covey::core::dynamodb {

namespace {

constexpr std::string_view limit_error = "LimitExceededException";

/// Reads an element of GlobalSecondaryIndexUpdates. Returns the name of the
/// index for each of its actions.
std::vector<std::string> read_actions(constraints& check, json_value x,
                                      const std::string& path,
                                      table_update& update) {
  std::vector<std::string> names;
  if (auto action = x.find("Update")) {
    names.push_back(read_index_name(check, *action, path + ".update"));
    auto throughput = read_throughput(check, *action, path + ".update.");
    if (throughput.empty())
      check.required(std::nullopt, path + ".update.provisionedThroughput");
    update.updated[names.back()] = throughput;
  }
  if (auto action = x.find("Create")) {
    update.created.push_back(
      read_index(check, *action, path + ".create", false));
    names.push_back(update.created.back().name);
  }
  if (auto action = x.find("Delete")) {
    update.deleted.push_back(read_index_name(check, *action, path + ".delete"));
    names.push_back(update.deleted.back());
  }
  return names;
}

void check_actions(const std::vector<std::vector<std::string>>& elements) {
  std::set<std::string_view> seen;
  for (const auto& names : elements) {
    if (names.empty())
      refuse_parameter("One of GlobalSecondaryIndexUpdate.Update, "
                       "GlobalSecondaryIndexUpdate.Create, "
                       "GlobalSecondaryIndexUpdate.Delete must not be null");
    if (names.size() > 1)
      refuse_parameter("Only one global secondary index action is allowed per "
                       "GlobalSecondaryIndexUpdate object");
    if (!seen.insert(names.front()).second)
      refuse_parameter("Only one global secondary index update per index is "
                       "allowed simultaneously. Index: "
                       + names.front());
  }
}

void check_options(const table_options& x, bool has_actions) {
  if (!has_actions && !x.is_on_demand && x.throughput.empty() && !x.stream
      && !x.kms_key && !x.table_class && !x.is_protected)
    refuse(
      "At least one of ProvisionedThroughput, BillingMode, "
      "UpdateStreamEnabled, GlobalSecondaryIndexUpdates, SSESpecification, "
      "ReplicaUpdates, MultiAccountReplicaReady, ReplicaTransitRoleArn, "
      "MultiRegionConsistency, DeletionProtectionEnabled, "
      "OnDemandThroughput, WarmThroughput or TableClass is required");
  if (!x.is_on_demand.value_or(true) && !x.throughput.provisioned)
    refuse_parameter("ProvisionedThroughput must be specified when BillingMode "
                     "is PROVISIONED");
  if (x.stream && x.stream->is_enabled && !x.stream->view)
    refuse_parameter(
      "If stream is being enabled then UpdateViewType is required");
  if (x.stream && !x.stream->is_enabled && x.stream->view)
    refuse_parameter(
      "If stream is being disabled, then UpdateViewType must not be specified");
}

/// `verb` is "update" or "delete".
void check_global(const table_record& table, const std::string& name,
                  const std::string& verb) {
  const auto* index = table.schema.find_index(name);
  if (index == nullptr)
    throw api_error{not_found_error, "Requested resource not found: Index "
                                       + name + " for table " + table.name};
  if (index->is_local)
    refuse("Cannot " + verb
           + " an index that is not a GlobalSecondaryIndex: " + name);
}

void delete_index(table_record& table, table_settings& settings,
                  const std::string& name) {
  check_global(table, name, "delete");
  auto& indexes = table.schema.indexes;
  indexes.erase(indexes.begin()
                + (table.schema.find_index(name) - indexes.data()));
  settings.index_throughput.erase(name);
  settings.insights.erase(name);
  remove_index_from_replicas(table, name);
}

/// Also gives each global index the table's billing mode.
void update_indexes(const table_record& table, table_settings& settings,
                    const table_update& update, uint64_t now_ms) {
  for (const auto& action : update.updated)
    check_global(table, action.first, "update");
  std::string missing;
  for (auto& [name, throughput] : settings.index_throughput) {
    auto i = update.updated.find(name);
    auto request = i == update.updated.end() ? capacity_request{} : i->second;
    change_capacity(throughput, request, {name, settings.is_on_demand, now_ms});
    if (!settings.is_on_demand && throughput.provisioned == capacity_units{})
      missing.append(missing.empty() ? "" : ",").append(name);
  }
  if (!missing.empty())
    refuse_parameter("ProvisionedThroughput must be specified for index: "
                     + missing);
}

void check_same_types(const std::map<std::string, attribute_type>& existing,
                      const std::vector<key_attribute>& keys) {
  for (const auto& x : keys) {
    auto i = existing.find(x.name);
    if (i != existing.end() && i->second != x.type)
      refuse_parameter(
        "Attributes cannot be redefined. Please check that your "
        "attribute has the same type as previously defined. Attribute: "
        + x.name + ", existing type: " + std::string{name_of(i->second)});
  }
}

void create_index(table_schema& table, const index_request& index,
                  const attribute_definitions& definitions) {
  if (table.find_index(index.name) != nullptr)
    refuse("Attempting to create an index which already exists");
  if (definitions.empty())
    refuse_parameter("AttributeDefinitions is not specified for index: "
                     + index.name);
  check_distinct(definitions);
  auto existing = key_attributes(table);
  add_index(table, index, definitions);
  // DynamoDB ignores the definitions that the new index does not use.
  check_same_types(existing, table.indexes.back().keys.partition);
  check_same_types(existing, table.indexes.back().keys.sort);
  check_projections(table);
}

void add_new_index_throughput(table_settings& settings,
                              const index_request& index, uint64_t now_ms) {
  if (settings.index_throughput.size() >= max_global_indexes)
    throw api_error{limit_error,
                    "Subscriber limit exceeded: Number of global secondary "
                    "indexes exceeds per-table limit of "
                      + std::to_string(max_global_indexes)};
  if (!settings.is_on_demand && !index.throughput.provisioned)
    refuse_parameter("Both ReadCapacityUnits and WriteCapacityUnits must be "
                     "specified for index: "
                     + index.name);
  change_capacity(settings.index_throughput[index.name], index.throughput,
                  {index.name, settings.is_on_demand, now_ms});
}

void change_stream(table_record& table, const stream_request& x,
                   const tag_map& tags) {
  auto& stream = table.schema.stream;
  if (x.is_enabled && stream)
    refuse("Table already has an enabled stream: TableName: " + table.name);
  if (!x.is_enabled && !stream)
    refuse("Table has no stream to disable: TableName: " + table.name);
  if (x.view)
    stream = stream_schema{0, *x.view, stream_shards(tags)};
  else
    stream.reset();
}

/// Of the updates that change nothing, DynamoDB refuses only these.
void check_needless(const table_settings& settings,
                    const table_update& update) {
  if (update.options.throughput.provisioned)
    refuse_same_capacity(settings.throughput, {});
  for (const auto& [name, request] : update.updated)
    if (request.provisioned)
      refuse_same_capacity(settings.index_throughput.at(name), name);
  if (update.options.kms_key && settings.kms_key.empty())
    refuse_parameter("Table is already encrypted by default");
}

} // namespace

table_update read_table_update(json_value request) {
  table_update result;
  result.table = required_table_name(request);
  constraints check;
  result.definitions
    = read_definitions(check, request.find("AttributeDefinitions"));
  std::vector<std::vector<std::string>> actions;
  read_list(check, request.find("GlobalSecondaryIndexUpdates"),
            "globalSecondaryIndexUpdates",
            [&check, &actions, &result](json_value x, const std::string& at) {
              actions.push_back(read_actions(check, x, at, result));
            });
  result.options = read_options(check, request);
  result.replicas = read_replica_update(request);
  check_options(result.options,
                !actions.empty() || !result.replicas.actions.empty());
  check_actions(actions);
  return result;
}

void apply_table_update(table_record& table, const table_update& update,
                        const std::string& region, const store& data) {
  if (update.created.size() + update.deleted.size() > 1)
    throw api_error{limit_error,
                    "Subscriber limit exceeded: Only 1 online index can be "
                    "created or deleted simultaneously per table"};
  auto settings = decode_table_settings(table.settings);
  auto now_ms = data.date_ms();
  auto options = update.options;
  auto replicas = table.replicas;
  check_encryption(options.kms_key.value_or(""), data);
  apply_replica_options(table, region, options);
  for (const auto& [name, wanted] : update.updated)
    apply_replica_index_update(table, region, name, wanted);
  apply_options(settings, options, now_ms);
  for (const auto& name : update.deleted)
    delete_index(table, settings, name);
  update_indexes(table, settings, update, now_ms);
  for (const auto& index : update.created) {
    create_index(table.schema, index, update.definitions);
    add_new_index_throughput(settings, index, now_ms);
  }
  auto bytes = encode(settings);
  if (update.options.stream)
    change_stream(table, *update.options.stream, settings.tags);
  else if (bytes == table.settings && replicas == table.replicas)
    check_needless(settings, update);
  table.settings = std::move(bytes);
  apply_replica_update(table, update.replicas, region, data);
}

} // namespace covey::core::dynamodb
