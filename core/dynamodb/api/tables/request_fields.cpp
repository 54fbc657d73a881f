#include "covey/core/dynamodb/api/tables/request_fields.hpp"

#include "covey/core/dynamodb/api/tables/resource_names.hpp"

#include <algorithm>
#include <map>

namespace covey::core::dynamodb {

namespace {

using fields_by_operation = std::map<std::string_view, field_list>;

field_list operator+(field_list x, const field_list& more) {
  x.insert(x.end(), more.begin(), more.end());
  return x;
}

/// Fields without members.
field_list plain_fields(std::initializer_list<std::string_view> names) {
  field_list result;
  for (auto name : names)
    result.push_back({name});
  return result;
}

field_list nested_field(std::string_view name, field_list members) {
  return {request_field{name, std::move(members)}};
}

field_list refused_field(std::string_view name, std::string_view advice) {
  return {request_field{name, {}, advice}};
}

/// The parts of requests that several operations share.
struct shared_fields {
  field_list provisioned
    = plain_fields({"ReadCapacityUnits", "WriteCapacityUnits"});
  field_list on_demand
    = plain_fields({"MaxReadRequestUnits", "MaxWriteRequestUnits"});
  field_list encryption
    = plain_fields({"Enabled", "SSEType", "KMSMasterKeyId"});
  field_list throughput
    = nested_field("ProvisionedThroughput", provisioned)
      + nested_field("OnDemandThroughput", on_demand)
      + nested_field("WarmThroughput", plain_fields({"ReadUnitsPerSecond",
                                                     "WriteUnitsPerSecond"}));
  field_list keys
    = nested_field("KeySchema", plain_fields({"AttributeName", "KeyType"}));
  field_list index_name = plain_fields({"IndexName"});
  field_list local_index
    = index_name + keys
      + nested_field("Projection",
                     plain_fields({"ProjectionType", "NonKeyAttributes"}));
  field_list global_index = local_index + throughput;
  field_list tags = nested_field("Tags", plain_fields({"Key", "Value"}));
};

field_list replica_fields(const shared_fields& x) {
  auto region = plain_fields({"RegionName"});
  auto overrides = nested_field("ProvisionedThroughputOverride",
                                plain_fields({"ReadCapacityUnits"}))
                   + nested_field("OnDemandThroughputOverride",
                                  plain_fields({"MaxReadRequestUnits"}));
  auto replica
    = region + overrides
      + plain_fields({"KMSMasterKeyId", "TableClassOverride"})
      + nested_field("GlobalSecondaryIndexes", x.index_name + overrides);
  return plain_fields({"MultiRegionConsistency"})
         + nested_field("ReplicaUpdates", nested_field("Create", replica)
                                            + nested_field("Update", replica)
                                            + nested_field("Delete", region))
         + nested_field("GlobalTableWitnessUpdates",
                        nested_field("Create", region)
                          + nested_field("Delete", region));
}

/// Those of both CreateTable and UpdateTable.
field_list table_fields(const shared_fields& x) {
  constexpr std::string_view one_account
    = "covey has one account, so add regions with ReplicaUpdates instead";
  return plain_fields({"TableName", "BillingMode", "TableClass",
                       "DeletionProtectionEnabled"})
         + nested_field("AttributeDefinitions",
                        plain_fields({"AttributeName", "AttributeType"}))
         + nested_field("StreamSpecification",
                        plain_fields({"StreamEnabled", "StreamViewType"}))
         + nested_field("SSESpecification", x.encryption) + x.throughput
         + replica_fields(x)
         + refused_field("GlobalTableSourceArn", one_account)
         + refused_field("GlobalTableSettingsReplicationMode", one_account)
         + refused_field("ResourcePolicy",
                         "grant rights on the table to covey's users instead");
}

field_list restore_fields(const shared_fields& x) {
  return plain_fields({"TargetTableName", "BillingModeOverride"})
         + nested_field("GlobalSecondaryIndexOverride", x.global_index)
         + nested_field("LocalSecondaryIndexOverride", x.local_index)
         + nested_field("ProvisionedThroughputOverride", x.provisioned)
         + nested_field("OnDemandThroughputOverride", x.on_demand)
         + nested_field("SSESpecificationOverride", x.encryption);
}

fields_by_operation all_fields() {
  const shared_fields x;
  auto table = plain_fields({"TableName"});
  auto resource = plain_fields({"ResourceArn"});
  auto backup = plain_fields({"BackupArn"});
  auto index_actions = nested_field("Create", x.global_index)
                       + nested_field("Update", x.index_name + x.throughput)
                       + nested_field("Delete", x.index_name);
  return {
    {"CreateTable", table_fields(x) + x.keys + x.tags
                      + nested_field("LocalSecondaryIndexes", x.local_index)
                      + nested_field("GlobalSecondaryIndexes", x.global_index)},
    {"DescribeTable", table},
    {"UpdateTable",
     table_fields(x)
       + nested_field("GlobalSecondaryIndexUpdates", index_actions)},
    {"DeleteTable", table},
    {"ListTables", plain_fields({"ExclusiveStartTableName", "Limit"})},
    {"TagResource", resource + x.tags},
    {"UntagResource", resource + plain_fields({"TagKeys"})},
    {"ListTagsOfResource", resource + plain_fields({"NextToken"})},
    {"UpdateTimeToLive",
     table
       + nested_field("TimeToLiveSpecification",
                      plain_fields({"Enabled", "AttributeName"}))},
    {"DescribeTimeToLive", table},
    {"DescribeLimits", {}},
    {"DescribeKinesisStreamingDestination", table},
    {"UpdateContributorInsights",
     plain_fields({"TableName", "IndexName", "ContributorInsightsAction",
                   "ContributorInsightsMode"})},
    {"DescribeContributorInsights", table + x.index_name},
    {"GetResourcePolicy", resource},
    {"CreateBackup", table + plain_fields({"BackupName"})},
    {"DescribeBackup", backup},
    {"DeleteBackup", backup},
    {"ListBackups",
     plain_fields({"TableName", "Limit", "BackupType", "TimeRangeLowerBound",
                   "TimeRangeUpperBound", "ExclusiveStartBackupArn"})},
    {"UpdateContinuousBackups",
     table
       + nested_field(
         "PointInTimeRecoverySpecification",
         plain_fields({"PointInTimeRecoveryEnabled", "RecoveryPeriodInDays"}))},
    {"DescribeContinuousBackups", table},
    {"RestoreTableFromBackup", restore_fields(x) + backup},
    {"RestoreTableToPointInTime",
     restore_fields(x)
       + plain_fields({"SourceTableArn", "SourceTableName", "RestoreDateTime",
                       "UseLatestRestorableTime"})},
  };
}

bool asks_for_nothing(json_value x) {
  return x.what() == json_value::kind::null
         || (x.what() == json_value::kind::array && x.size() == 0);
}

/// `prefix` is the path of `owner` with a final dot, or empty.
void check_members(json_value owner, const field_list& known,
                   const std::string& prefix) {
  if (owner.what() != json_value::kind::object)
    return;
  owner.for_each_member([&](std::string_view name, json_value value) {
    if (asks_for_nothing(value))
      return;
    auto field = std::find_if(known.begin(), known.end(),
                              [name](const request_field& x) {
                                return x.name == name;
                              });
    if (field == known.end() || !field->advice.empty())
      refuse(prefix + excerpt_of(name) + " is not supported: "
             + (field == known.end()
                  ? "covey would not apply it, so remove it from the request"
                  : std::string{field->advice}));
    if (field->members.empty())
      return;
    auto check
      = [&field, path = prefix + std::string{name} + '.'](json_value x) {
          check_members(x, field->members, path);
        };
    if (value.what() == json_value::kind::array)
      value.for_each_element(check);
    else
      check(value);
  });
}

} // namespace

const field_list* fields_of(std::string_view operation) {
  static const auto all = all_fields();
  auto i = all.find(operation);
  return i == all.end() ? nullptr : &i->second;
}

void refuse_other_fields(json_value request, const field_list& known) {
  check_members(request, known, {});
}

} // namespace covey::core::dynamodb
