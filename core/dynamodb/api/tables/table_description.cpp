// DynamoDB's TableDescription.

#include "covey/core/dynamodb/api/tables/table_description.hpp"

#include "covey/core/base/sha256.hpp"
#include "covey/core/dynamodb/api/tables/global_table.hpp"
#include "covey/core/dynamodb/api/tables/key_definitions.hpp"
#include "covey/core/dynamodb/api/tables/resource_names.hpp"
#include "covey/core/dynamodb/api/tables/table_parameters.hpp"

#include <algorithm>

namespace covey::core::dynamodb {

namespace {

void write_statistics(json_writer& out, const table_record& table,
                      part_number part, const store& data) {
  part_statistics found;
  for (const auto& x : data.usage(table.schema.id))
    if (x.part == part)
      found = x;
  out.name(part == 0 ? "TableSizeBytes" : "IndexSizeBytes")
    .integer(static_cast<int64_t>(found.bytes));
  out.name("ItemCount").integer(static_cast<int64_t>(found.items));
}

void write_definitions(json_writer& out, const table_schema& schema) {
  out.name("AttributeDefinitions").begin_array();
  for (const auto& [name, type] : key_attributes(schema)) {
    out.begin_object().name("AttributeName").string(name);
    out.name("AttributeType").string(name_of(type)).end_object();
  }
  out.end_array();
}

/// Writes the members that local and global indexes share.
void write_index(json_writer& out, const table_record& table,
                 const index_schema& index,
                 const description_context& context) {
  out.name("IndexName").string(index.name);
  out.name("IndexArn")
    .string(table_arn(context.region, table.name) + "/index/" + index.name);
  write_key_schema(out, index.keys);
  out.name("Projection").begin_object();
  out.name("ProjectionType").string(name_of(index.projects));
  if (!index.included.empty()) {
    out.name("NonKeyAttributes").begin_array();
    for (const auto& name : index.included)
      out.string(name);
    out.end_array();
  }
  out.end_object();
  write_statistics(out, table, index.part, context.data);
}

void write_local_indexes(json_writer& out, const table_record& table,
                         const description_context& context) {
  const auto& indexes = table.schema.indexes;
  auto is_local = [](const index_schema& x) {
    return x.is_local;
  };
  if (std::none_of(indexes.begin(), indexes.end(), is_local))
    return;
  out.name("LocalSecondaryIndexes").begin_array();
  for (const auto& index : indexes) {
    if (!index.is_local)
      continue;
    write_index(out.begin_object(), table, index, context);
    out.end_object();
  }
  out.end_array();
}

void write_index_status(json_writer& out, const table_record& table,
                        const index_schema& index,
                        const description_context& context) {
  out.name("IndexStatus");
  if (table.schema.find_index(index.part) == nullptr)
    out.string("DELETING");
  else if (context.status == "CREATING" || table.restored.is_in_progress)
    out.string("CREATING");
  else if (table.has_job(table_job::kind::backfill, index.part))
    out.string("CREATING").name("Backfilling").boolean(true);
  else
    out.string("ACTIVE");
}

void write_global_indexes(json_writer& out, const table_record& table,
                          const table_settings& settings,
                          const description_context& context) {
  const auto& listed = context.before != nullptr ? *context.before : table;
  auto throughput = settings.index_throughput;
  if (context.before != nullptr)
    throughput.merge(decode_table_settings(listed.settings).index_throughput);
  if (throughput.empty())
    return;
  out.name("GlobalSecondaryIndexes").begin_array();
  for (const auto& index : listed.schema.indexes) {
    if (index.is_local)
      continue;
    write_index(out.begin_object(), listed, index, context);
    write_index_status(out, table, index, context);
    write_capacity(out, throughput[index.name], context.now_ms);
    out.end_object();
  }
  out.end_array();
}

void write_stream(json_writer& out, const table_record& table,
                  std::string_view region) {
  if (const auto& stream = table.schema.stream) {
    out.name("StreamSpecification").begin_object();
    out.name("StreamEnabled").boolean(true);
    out.name("StreamViewType").string(name_of(stream->view)).end_object();
  }
  if (table.streams.empty())
    return;
  auto label = stream_label(table.streams.back().created_ms);
  out.name("LatestStreamLabel").string(label);
  out.name("LatestStreamArn").string(stream_arn(region, table.name, label));
}

std::string kms_key_arn(const std::string& key, std::string_view region) {
  if (key.rfind("arn:", 0) == 0)
    return key;
  return arn_prefix("kms", region) + (key.rfind("alias/", 0) == 0 ? "" : "key/")
         + key;
}

void write_encryption(json_writer& out, const table_record& table,
                      const table_settings& x,
                      const description_context& context) {
  // Release 0.5 stored the key also without encrypted disks.
  if (x.kms_key.empty() || !context.data.has_encrypted_disks())
    return;
  out.name("SSEDescription").begin_object();
  out.name("Status").string("ENABLED").name("SSEType").string("KMS");
  // Terraform plans to replace a replica that shows a key which its block
  // lacks, unless KMS confirms that it is the default key. covey has no KMS.
  if (table.replicas.empty() || x.kms_key != default_kms_key)
    out.name("KMSMasterKeyArn").string(kms_key_arn(x.kms_key, context.region));
  out.end_object();
}

void write_settings(json_writer& out, const table_settings& x,
                    const description_context& context) {
  write_capacity(out, x.throughput, context.now_ms);
  if (x.is_on_demand || x.on_demand_ms != 0) {
    out.name("BillingModeSummary").begin_object();
    out.name("BillingMode")
      .string(x.is_on_demand ? "PAY_PER_REQUEST" : "PROVISIONED");
    out.name("LastUpdateToPayPerRequestDateTime").timestamp(x.on_demand_ms);
    out.end_object();
  }
  if (!x.table_class.empty()) {
    out.name("TableClassSummary").begin_object();
    out.name("TableClass").string(x.table_class).end_object();
  }
  out.name("DeletionProtectionEnabled").boolean(x.is_protected);
}

void write_restore_summary(json_writer& out, const table_record& table,
                           std::string_view region) {
  const auto& x = table.restored;
  if (x.table.empty())
    return;
  out.name("RestoreSummary").begin_object();
  out.name("SourceTableArn").string(table_arn(region, x.table));
  if (!x.backup.empty())
    out.name("SourceBackupArn").string(backup_arn(region, x.table, x.backup));
  out.name("RestoreDateTime")
    .timestamp(x.time_ms != 0 ? x.time_ms : table.created_ms);
  out.name("RestoreInProgress").boolean(x.is_in_progress).end_object();
}

} // namespace

void write_description(json_writer& out, const table_record& table,
                       const description_context& context) {
  auto settings = settings_in_region(table, context.region);
  if (context.old_units)
    settings.throughput.provisioned = *context.old_units;
  // The settings of a new table were made before it was.
  if (settings.on_demand_ms != 0)
    settings.on_demand_ms = std::max(settings.on_demand_ms, table.created_ms);
  out.begin_object().name("TableName").string(table.name);
  out.name("TableArn").string(table_arn(context.region, table.name));
  out.name("TableId").string(table_id(table));
  auto is_loading = table.restored.is_in_progress && !table.schema.is_deleted;
  out.name("TableStatus").string(is_loading ? "CREATING" : context.status);
  write_restore_summary(out, table, context.region);
  if (!table.schema.is_deleted) {
    out.name("CreationDateTime").timestamp(table.created_ms);
    write_definitions(out, context.before != nullptr ? context.before->schema
                                                     : table.schema);
    write_key_schema(out, table.schema.keys);
    write_local_indexes(out, table, context);
    write_global_indexes(out, table, settings, context);
  }
  write_statistics(out, table, 0, context.data);
  write_stream(out, table, context.region);
  write_settings(out, settings, context);
  write_encryption(out, table, settings, context);
  write_replicas(out, table, context.region, context.data);
  out.end_object();
}

void write_features(json_writer& out, const table_record& table,
                    const description_context& context) {
  write_local_indexes(out, table, context);
  auto settings = settings_in_region(table, context.region);
  write_global_indexes(out, table, settings, context);
  write_encryption(out, table, settings, context);
  if (const auto& stream = table.schema.stream) {
    out.name("StreamDescription")
      .begin_object()
      .name("StreamEnabled")
      .boolean(true);
    out.name("StreamViewType").string(name_of(stream->view)).end_object();
  }
  if (const auto& name = table.schema.ttl_attribute; !name.empty()) {
    out.name("TimeToLiveDescription")
      .begin_object()
      .name("AttributeName")
      .string(name);
    out.name("TimeToLiveStatus").string("ENABLED").end_object();
  }
}

void write_key_schema(json_writer& out, const key_schema& keys) {
  out.name("KeySchema").begin_array();
  for (const auto* list : {&keys.partition, &keys.sort}) {
    for (const auto& key : *list) {
      out.begin_object().name("AttributeName").string(key.name);
      out.name("KeyType")
        .string(list == &keys.sort ? "RANGE" : "HASH")
        .end_object();
    }
  }
  out.end_array();
}

std::string table_id(const table_record& table) {
  auto result = hex_id(std::to_string(table.schema.id) + '/'
                       + std::to_string(table.created_ms));
  result[12] = '4';
  result[16] = '8';
  for (size_t position : {8U, 13U, 18U, 23U})
    result.insert(position, 1, '-');
  return result;
}

std::string hex_id(std::string_view text) {
  return sha256_hex(text).substr(0, 32);
}

} // namespace covey::core::dynamodb
