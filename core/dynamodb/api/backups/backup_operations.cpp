// CreateBackup, DescribeBackup, DeleteBackup and ListBackups.

#include "covey/core/dynamodb/api/backups/backup_parameters.hpp"
#include "covey/core/dynamodb/api/operations.hpp"
#include "covey/core/dynamodb/api/tables/global_table.hpp"
#include "covey/core/dynamodb/api/tables/resource_names.hpp"
#include "covey/core/dynamodb/api/tables/table_description.hpp"
#include "covey/core/dynamodb/api/tables/table_parameters.hpp"
#include "covey/core/dynamodb/api/tables/table_rights.hpp"
#include "covey/core/dynamodb/gateway/backup_access.hpp"
#include "covey/core/dynamodb/rows/key_layout.hpp"

namespace covey::core::dynamodb {

namespace {

constexpr int64_t max_listed_backups = 100;

std::string_view backup_type(const backup_record& x) {
  return x.state == backup_record::kind::system ? "SYSTEM" : "USER";
}

void write_backup_details(json_writer& out, const backup_record& x,
                          std::string_view region) {
  using kind = backup_record::kind;
  out.name("BackupArn").string(backup_arn(region, x.table.name, x.id));
  out.name("BackupName").string(x.name);
  out.name("BackupSizeBytes").integer(static_cast<int64_t>(x.bytes));
  out.name("BackupStatus")
    .string(x.state <= kind::copying   ? "CREATING"
            : x.state == kind::deleted ? "DELETED"
                                       : "AVAILABLE");
  out.name("BackupType").string(backup_type(x));
  out.name("BackupCreationDateTime").timestamp(x.created_ms);
  if (x.expires_at_ms() != 0)
    out.name("BackupExpiryDateTime").timestamp(x.expires_at_ms());
}

void write_source_names(json_writer& out, const table_record& table,
                        std::string_view region) {
  out.name("TableName")
    .string(table.name)
    .name("TableId")
    .string(table_id(table));
  out.name("TableArn").string(table_arn(region, table.name));
}

backup_handler backup_describer(api_exchange& x) {
  return [&x](const backup_record& backup) {
    const auto& table = backup.table;
    auto settings = settings_in_region(table, x.who().region);
    description_context context{x.parts().data, x.who().region,
                                backup.created_ms};
    json_writer out;
    out.begin_object().name("BackupDescription").begin_object();
    write_backup_details(out.name("BackupDetails").begin_object(), backup,
                         context.region);
    out.end_object().name("SourceTableDetails").begin_object();
    write_source_names(out, table, context.region);
    write_key_schema(out, table.schema.keys);
    write_capacity(out, settings.throughput, context.now_ms);
    out.name("TableCreationDateTime").timestamp(table.created_ms);
    out.name("TableSizeBytes").integer(static_cast<int64_t>(backup.bytes));
    out.name("ItemCount").integer(static_cast<int64_t>(backup.items));
    out.name("BillingMode")
      .string(settings.is_on_demand ? "PAY_PER_REQUEST" : "PROVISIONED");
    out.end_object().name("SourceTableFeatureDetails").begin_object();
    write_features(out, table, context);
    out.end_object().end_object().end_object();
    x.respond(std::move(out));
  };
}

void handle_create_backup(api_exchange& x, json_value request) {
  auto table = required_table_name(request);
  constraints check;
  auto name = check.name(
    check.required(request.find("BackupName"), "backupName"), "backupName");
  check.finish();
  x.require(table, table_right::admin);
  find_table(x, table, [&x, table, name](const table_ptr& found) {
    active_table(found, table);
    require_archiver(x);
    create_backup(x, found, name, [&x](const backup_record& backup) {
      json_writer out;
      out.begin_object().name("BackupDetails").begin_object();
      write_backup_details(out, backup, x.who().region);
      out.end_object().end_object();
      x.respond(std::move(out));
    });
  });
}

void handle_describe_backup(api_exchange& x, json_value request) {
  auto name = read_backup_arn(request.find("BackupArn"));
  require_any_right(x, name.table);
  find_backup(x, name.table, name.id, backup_describer(x));
}

void handle_delete_backup(api_exchange& x, json_value request) {
  auto name = read_backup_arn(request.find("BackupArn"));
  x.require(name.table, table_right::admin);
  find_backup(x, name.table, name.id, [&x](const backup_record& backup) {
    delete_backup(x, backup, backup_describer(x));
  });
}

/// One page of ListBackups.
struct backup_listing {
  std::string type;
  uint64_t from_ms = 0;
  uint64_t end_ms = UINT64_MAX;
  /// Negative once a backup has not fitted.
  int64_t room = 0;
  json_writer out;
  std::string last_arn;

  bool add(const backup_record& x, const caller& who) {
    if (!may_describe(who, x.table.name) || x.created_ms < from_ms
        || x.created_ms >= end_ms || (type != "ALL" && type != backup_type(x)))
      return true;
    if (--room < 0)
      return false;
    write_source_names(out.begin_object(), x.table, who.region);
    write_backup_details(out, x, who.region);
    out.end_object();
    last_arn = backup_arn(who.region, x.table.name, x.id);
    return true;
  }
};

void handle_list_backups(api_exchange& x, json_value request) {
  auto page = std::make_shared<backup_listing>();
  constraints check;
  auto keys = keys_with_prefix(
    backup_key(check.table_name(request.find("TableName"), "tableName")));
  page->room
    = check.integer(request.find("Limit"), "limit", 1, max_listed_backups)
        .value_or(max_listed_backups);
  page->type = check.one_of(request.find("BackupType"), "backupType",
                            {"USER", "SYSTEM", "AWS_BACKUP", "ALL"});
  check.finish();
  if (page->type.empty())
    page->type = "USER";
  if (auto time = request.find("TimeRangeLowerBound"))
    page->from_ms = read_timestamp(*time);
  if (auto time = request.find("TimeRangeUpperBound"))
    page->end_ms = read_timestamp(*time);
  if (auto start = request.find("ExclusiveStartBackupArn")) {
    auto after = read_backup_arn(start);
    keys.first = std::max(keys.first, backup_key(after.table, after.id) + '\0');
  }
  page->out.begin_object().name("BackupSummaries").begin_array();
  visit_backups(
    x, keys,
    [&x, page](const backup_record& backup) {
      return page->add(backup, x.who());
    },
    [&x, page] {
      page->out.end_array();
      if (page->room < 0)
        page->out.name("LastEvaluatedBackupArn").string(page->last_arn);
      page->out.end_object();
      x.respond(std::move(page->out));
    });
}

} // namespace

std::vector<named_operation> backup_operations() {
  return {
    {"CreateBackup", handle_create_backup, true},
    {"DescribeBackup", handle_describe_backup},
    {"DeleteBackup", handle_delete_backup, true},
    {"ListBackups", handle_list_backups},
  };
}

} // namespace covey::core::dynamodb
