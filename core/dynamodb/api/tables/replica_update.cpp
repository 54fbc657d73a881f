// The change of a table's regions that a request asks for.

#include "covey/core/dynamodb/api/tables/replica_update.hpp"

#include "covey/core/base/name.hpp"

#include <utility>

namespace covey::core::dynamodb {

namespace {

using replica_verb = replica_action::kind;

constexpr size_t max_region_length = 255;

throughput_override read_override(constraints& check, json_value owner,
                                  const std::string& path) {
  throughput_override result;
  if (auto x = owner.find("ProvisionedThroughputOverride"))
    result.provisioned
      = check
          .integer(x->find("ReadCapacityUnits"),
                   path + ".provisionedThroughputOverride.readCapacityUnits", 1)
          .value_or(0);
  if (auto x = owner.find("OnDemandThroughputOverride"))
    result.on_demand
      = check
          .integer(x->find("MaxReadRequestUnits"),
                   path + ".onDemandThroughputOverride.maxReadRequestUnits", -1)
          .value_or(0);
  return result;
}

table_replica read_overrides(constraints& check, json_value x,
                             const std::string& path) {
  table_replica result;
  result.kms_key = check.text(x.find("KMSMasterKeyId"),
                              path + ".kMSMasterKeyId", 0, max_kms_key_length);
  result.table_class
    = check.one_of(x.find("TableClassOverride"), path + ".tableClassOverride",
                   {"STANDARD", "STANDARD_INFREQUENT_ACCESS"});
  result.throughput = read_override(check, x, path);
  read_list(check, x.find("GlobalSecondaryIndexes"),
            path + ".globalSecondaryIndexes",
            [&check, &result](json_value index, const std::string& at) {
              result.index_throughput[read_index_name(check, index, at)]
                = read_override(check, index, at);
            });
  return result;
}

/// Reads an element of ReplicaUpdates or GlobalTableWitnessUpdates.
replica_action read_replica_action(constraints& check, json_value element,
                                   const std::string& path,
                                   bool is_for_witness) {
  auto create = element.find("Create");
  auto update = is_for_witness ? std::nullopt : element.find("Update");
  auto remove = element.find("Delete");
  auto x = create ? create : update ? update : remove;
  if (!x || (create && update) || (remove && (create || update)))
    refuse_parameter("Exactly one action must be specified in " + path);
  auto at = path + (create ? ".create" : update ? ".update" : ".delete");
  auto region = check.required(x->find("RegionName"), at + ".regionName");
  return {create   ? replica_verb::create
          : update ? replica_verb::update
                   : replica_verb::remove,
          is_for_witness,
          check.text(region, at + ".regionName", 1, max_region_length),
          read_overrides(check, *x, at)};
}

void merge_overrides(table_replica& x, const table_replica& given,
                     const table_schema& schema) {
  for (const auto& entry : given.index_throughput)
    if (const auto* index = schema.find_index(entry.first);
        index == nullptr || index->is_local)
      refuse_parameter("The table has no global secondary index "
                       + entry.first);
  if (!given.kms_key.empty())
    x.kms_key = given.kms_key;
  if (!given.table_class.empty())
    x.table_class = given.table_class;
  if (given.throughput.provisioned != 0 || given.throughput.on_demand != 0)
    x.throughput = given.throughput;
  if (!given.index_throughput.empty())
    x.index_throughput = given.index_throughput;
}

/// Terraform recognizes the first two errors by their texts.
void apply_replica_action(global_table& global, const replica_action& x,
                          const table_schema& schema) {
  auto is_witness = global.witness == x.region;
  auto is_replica = global.replicas.count(x.region) != 0;
  if (x.what == replica_verb::create && (is_witness || is_replica))
    refuse("Failed to create a replica or witness in " + x.region
           + ", because one already exists there");
  if (x.what != replica_verb::create
      && !(x.is_for_witness ? is_witness : is_replica))
    refuse("Replica specified in the Replica Update or Replica Delete action "
           "of the request was not found: "
           + x.region);
  if (x.is_for_witness) {
    if (x.what == replica_verb::create && !global.witness.empty())
      refuse("The table already has a witness in " + global.witness);
    global.witness = x.what == replica_verb::create ? x.region : "";
  } else if (x.what != replica_verb::remove) {
    merge_overrides(global.replicas[x.region], x.overrides, schema);
  } else if (global.replicas[x.region].is_protected) {
    refuse("The replica in " + x.region
           + " is protected against deletion. Disable deletion protection in "
             "that region first.");
  } else {
    global.replicas.erase(x.region);
  }
}

/// The last replica becomes the table, which has no room for these.
void check_lone_overrides(const table_replica& x, bool is_on_demand) {
  auto check = [is_on_demand](const throughput_override& units) {
    if ((is_on_demand ? units.provisioned : units.on_demand) != 0)
      refuse_parameter("The throughput override does not match the table's "
                       "BillingMode");
  };
  check(x.throughput);
  for (const auto& entry : x.index_throughput)
    check(entry.second);
}

/// The table's new read units would not show through an override.
void drop_override(throughput_override& x, const capacity_request& wanted) {
  if (wanted.provisioned)
    x.provisioned = 0;
  if (wanted.on_demand[0])
    x.on_demand = 0;
}

void check_regions(const replica_update& update, const std::string& own,
                   const keyspace_regions& regions) {
  std::set<std::string> added;
  for (const auto& x : update.actions) {
    if (x.region == own && x.what != replica_verb::update)
      refuse("Cannot add or delete the local region " + own
             + " through ReplicaUpdates. It is the region of the request's "
               "signature; list only the others.");
    if (x.what != replica_verb::create)
      continue;
    // The advice below puts the name into a command.
    if (!is_name(x.region))
      refuse_parameter("RegionName must be the name of a data centre; 'covey "
                       "status' lists them");
    added.insert(x.region);
  }
  if (auto advice = regions.advice(added); !advice.empty())
    refuse(advice);
}

} // namespace

replica_update read_replica_update(json_value request) {
  replica_update result;
  constraints check;
  auto read_actions = [&](const char* name, const char* path, bool is_witness) {
    auto list = request.find(name);
    check.length(list, path, 1, is_witness ? 1 : SIZE_MAX);
    read_list(check, list, path, [&](json_value x, const std::string& at) {
      result.actions.push_back(read_replica_action(check, x, at, is_witness));
    });
  };
  read_actions("ReplicaUpdates", "replicaUpdates", false);
  read_actions("GlobalTableWitnessUpdates", "globalTableWitnessUpdates", true);
  if (auto mode = request.find("MultiRegionConsistency"))
    result.is_strong
      = check.one_of(mode, "multiRegionConsistency", {"STRONG", "EVENTUAL"})
        == "STRONG";
  check.finish();
  std::set<std::string_view> seen;
  for (const auto& x : result.actions)
    if (!seen.insert(x.region).second)
      refuse_parameter("Only one action is allowed per region: " + x.region);
  if (result.is_strong && result.actions.empty())
    refuse_parameter("MultiRegionConsistency is valid only together with a "
                     "Create action in ReplicaUpdates");
  return result;
}

void apply_replica_update(table_record& table, const replica_update& update,
                          const std::string& region, const store& data) {
  if (update.actions.empty())
    return;
  auto regions = data.regions();
  check_regions(update, region, regions);
  auto settings = decode_table_settings(table.settings);
  auto global = decode_global_table(table.replicas);
  // Clients that do not care about regions sign with an arbitrary one. Their
  // protection stays in the table's settings.
  if (global.replicas.empty()) {
    auto first = table.regions;
    if (regions.is_planned(region))
      first.insert(region);
    for (const auto& name : first)
      global.replicas[name].is_protected = settings.is_protected;
    settings.is_protected = settings.is_protected && first.empty();
    table.settings = encode(settings);
  }
  if (!global.has_replica_outside(region))
    global.is_strong = update.is_strong.value_or(false);
  else if (update.is_strong.value_or(global.is_strong) != global.is_strong)
    refuse("MultiRegionConsistency parameter is unsupported on existing global "
           "table");
  for (const auto& x : update.actions) {
    check_encryption(x.overrides.kms_key, data);
    apply_replica_action(global, x, table.schema);
    if (x.what == replica_verb::create && !x.is_for_witness)
      global.replicas[x.region].own.emplace();
  }
  auto is_global = global.has_replica_outside(region);
  if (!global.witness.empty() && !(is_global && global.is_strong))
    refuse("A witness needs a replica in another region, and "
           "MultiRegionConsistency set to STRONG");
  table.replicas = encode(global);
  // A table that exists in all regions stays so.
  if (!std::exchange(table.regions, {}).empty())
    for (const auto& entry : global.replicas)
      table.regions.insert(entry.first);
  if (is_global)
    return;
  for (const auto& x : update.actions)
    check_lone_overrides(x.overrides, settings.is_on_demand);
  table = table_in_region(table, region);
  table.replicas.clear();
}

void apply_replica_options(table_record& table, const std::string& region,
                           table_options& options) {
  auto global = decode_global_table(table.replicas);
  auto found = global.replicas.find(region);
  if (found == global.replicas.end())
    return;
  auto& own = found->second;
  own.is_protected = options.is_protected.value_or(own.is_protected);
  // The flag of the only replica replaces that of the table.
  if (options.is_protected)
    options.is_protected = global.has_replica_outside(region)
                             ? std::nullopt
                             : std::optional{false};
  // The table's new value would not show through an override.
  if (options.table_class)
    own.table_class.clear();
  drop_override(own.throughput, options.throughput);
  if (options.kms_key)
    own.kms_key.clear();
  // All regions are encrypted or none, but a key belongs to one region.
  if (options.kms_key && !options.kms_key->empty()
      && global.has_replica_outside(region)) {
    auto shared = decode_table_settings(table.settings).kms_key;
    if (shared.empty())
      shared = default_kms_key;
    if (shared != *options.kms_key)
      own.kms_key = std::exchange(*options.kms_key, shared);
  }
  table.replicas = encode(global);
}

void apply_replica_index_update(table_record& table, const std::string& region,
                                const std::string& index,
                                const capacity_request& wanted) {
  auto global = decode_global_table(table.replicas);
  auto found = global.replicas.find(region);
  if (found == global.replicas.end())
    return;
  auto& overrides = found->second.index_throughput;
  if (auto i = overrides.find(index); i != overrides.end())
    drop_override(i->second, wanted);
  table.replicas = encode(global);
}

void remove_index_from_replicas(table_record& table, const std::string& index) {
  if (table.replicas.empty())
    return;
  auto global = decode_global_table(table.replicas);
  for (auto& entry : global.replicas) {
    auto& replica = entry.second;
    replica.index_throughput.erase(index);
    if (replica.own)
      replica.own->insights.erase(index);
  }
  table.replicas = encode(global);
}

} // namespace covey::core::dynamodb
