// Point-in-time recovery, and the restores. The archiver loads the items.

#include "covey/core/base/utc_text.hpp"
#include "covey/core/dynamodb/api/backups/backup_parameters.hpp"
#include "covey/core/dynamodb/api/backups/restored_table.hpp"
#include "covey/core/dynamodb/api/operations.hpp"
#include "covey/core/dynamodb/api/tables/global_table.hpp"
#include "covey/core/dynamodb/api/tables/key_definitions.hpp"
#include "covey/core/dynamodb/api/tables/table_description.hpp"
#include "covey/core/dynamodb/api/tables/table_parameters.hpp"
#include "covey/core/dynamodb/api/tables/table_rights.hpp"
#include "covey/core/dynamodb/gateway/backup_access.hpp"
#include "covey/core/dynamodb/gateway/table_regions.hpp"
#include "covey/core/dynamodb/rows/key_layout.hpp"

#include <algorithm>
#include <utility>

namespace covey::core::dynamodb {

namespace {

constexpr int64_t max_recovery_days = 35;

struct restorable_times {
  uint64_t earliest_ms;
  uint64_t latest_ms;
  std::vector<std::pair<uint64_t, uint64_t>> gaps;

  restorable_times(const table_record& table, const store& data)
    : gaps(data.archive().gaps) {
    auto now_ms = data.date_ms();
    earliest_ms = std::max(
      {table.recoverable_since_ms, data.archive().oldest_ms,
       now_ms - std::min(now_ms, table.recovery_days * ms_per_recovery_day)});
    latest_ms = std::max(earliest_ms, data.archive().newest_ms);
  }
};

table_handler recovery_describer(api_exchange& x, const std::string& name) {
  return [&x, name](const table_ptr& found) {
    if (!found)
      throw table_not_found(name);
    auto table = table_in_region(*found, x.who().region);
    const auto& data = x.parts().data;
    auto has_archiver = data.archive().deadline_ms != 0;
    auto is_on = has_archiver && table.recoverable_since_ms != 0;
    json_writer out;
    out.begin_object().name("ContinuousBackupsDescription").begin_object();
    out.name("ContinuousBackupsStatus")
      .string(has_archiver ? "ENABLED" : "DISABLED");
    out.name("PointInTimeRecoveryDescription").begin_object();
    out.name("PointInTimeRecoveryStatus")
      .string(is_on ? "ENABLED" : "DISABLED");
    if (is_on) {
      restorable_times times{table, data};
      out.name("RecoveryPeriodInDays")
        .integer(static_cast<int64_t>(table.recovery_days));
      out.name("EarliestRestorableDateTime").timestamp(times.earliest_ms);
      out.name("LatestRestorableDateTime").timestamp(times.latest_ms);
    }
    out.end_object().end_object().end_object();
    x.respond(std::move(out));
  };
}

void handle_describe_recovery(api_exchange& x, json_value request) {
  auto name = required_table_name(request);
  require_any_right(x, name);
  find_table_nearby(x, name, recovery_describer(x, name));
}

void handle_update_recovery(api_exchange& x, json_value request) {
  auto name = required_table_name(request);
  const std::string path = "pointInTimeRecoverySpecification";
  constraints check;
  auto wanted
    = check.required(request.find("PointInTimeRecoverySpecification"), path)
        .value_or(json_value{});
  check.finish();
  auto flag = check.required(wanted.find("PointInTimeRecoveryEnabled"),
                             path + ".pointInTimeRecoveryEnabled");
  auto days
    = check.integer(wanted.find("RecoveryPeriodInDays"),
                    path + ".recoveryPeriodInDays", 1, max_recovery_days);
  check.finish();
  x.require(name, table_right::admin);
  auto enables = flag && flag->as_bool();
  if (days && !enables)
    refuse("Invalid Request: Cannot specify RecoveryPeriodInDays when "
           "disabling point-in-time recovery");
  auto edit_replica = [&x, days, enables](table_record& table) {
    table.recovery_days
      = static_cast<uint64_t>(days.value_or(max_recovery_days));
    if (!enables) {
      table.recoverable_since_ms = 0;
      return;
    }
    require_archiver(x);
    if (table.recoverable_since_ms == 0)
      table.recoverable_since_ms = x.parts().data.date_ms();
  };
  auto edit = [&x, edit_replica](table_record& table) {
    edit_in_region(table, x.who().region, edit_replica);
  };
  auto apply = [&x, name, edit](bool) {
    alter_table(x, name, edit, recovery_describer(x, name));
  };
  // The earliest restorable time should have the table's present items. A slow
  // point is no error, because Terraform would then replace the table.
  if (enables)
    return await_new_point(x, apply);
  apply(false);
}

/// What both restores may say about the new table.
struct restore_target {
  std::string name;
  table_options options;
  /// The global and the local indexes to keep. Nothing: all.
  std::array<std::optional<std::vector<index_request>>, 2> indexes;

  explicit restore_target(json_value request) {
    constraints check;
    name = check.name(
      check.required(request.find("TargetTableName"), "targetTableName"),
      "targetTableName");
    for (auto is_local : {false, true}) {
      auto list = request.find(is_local ? "LocalSecondaryIndexOverride"
                                        : "GlobalSecondaryIndexOverride");
      if (!list)
        continue;
      auto& kept = indexes[is_local ? 1 : 0].emplace();
      read_list(check, list,
                is_local ? "localSecondaryIndexOverride"
                         : "globalSecondaryIndexOverride",
                [&](json_value index, const std::string& path) {
                  kept.push_back(read_index(check, index, path, is_local));
                });
    }
    options = read_overrides(check, request);
  }

  void apply_to(table_record& table, uint64_t now_ms) const {
    auto settings = decode_table_settings(table.settings);
    apply_options(settings, options, now_ms);
    attribute_definitions definitions;
    for (const auto& [attribute, type] : key_attributes(table.schema))
      definitions.push_back({attribute, type});
    const auto source = table.schema;
    auto capacities = std::exchange(settings.index_throughput, {});
    auto keep_capacity
      = [&](const auto& index, const capacity_request& wanted) {
          if (!index.is_local)
            change_capacity(
              settings.index_throughput[index.name] = capacities[index.name],
              wanted, {index.name, settings.is_on_demand, now_ms});
        };
    table.schema.indexes.clear();
    for (const auto& index : source.indexes)
      if (!indexes[index.is_local ? 1 : 0])
        keep_capacity(table.schema.indexes.emplace_back(index), {});
    for (const auto& list : indexes)
      for (const auto& index : list.value_or(std::vector<index_request>{})) {
        const auto* old = source.find_index(index.name);
        if (old == nullptr || old->is_local != index.is_local)
          refuse("Index " + index.name
                 + " does not match a secondary index of the source table");
        add_index(table.schema, index, definitions);
        keep_capacity(index, index.throughput);
      }
    check_projections(table.schema);
    table.settings = encode(settings);
  }
};

void begin_restore(api_exchange& x, const restore_target& target,
                   table_record table) {
  require_archiver(x);
  check_encryption(target.options.kms_key.value_or(""), x.parts().data);
  target.apply_to(table, x.parts().data.date_ms());
  table.regions = regions_of_new_table(x.who(), x.parts().data);
  create_table(x, std::move(table), [&x](const table_ptr& created) {
    const auto& data = x.parts().data;
    json_writer out;
    write_description(out.begin_object().name("TableDescription"), *created,
                      {data, x.who().region, data.date_ms()});
    out.end_object();
    x.respond(std::move(out));
  });
}

void handle_restore_backup(api_exchange& x, json_value request) {
  restore_target target{request};
  auto source = read_backup_arn(request.find("BackupArn"));
  x.require(source.table, table_right::read);
  x.require(target.name, table_right::admin);
  auto on_found = [&x, target](const backup_record& backup) {
    if (backup.state <= backup_record::kind::copying)
      throw api_error{"BackupInUseException",
                      "Backup is being created: " + backup.name};
    auto table = restored_table(table_in_region(backup.table, x.who().region),
                                target.name, backup.data_ms);
    table.restored.backup = backup.id;
    table.restored.is_copy = backup.state == backup_record::kind::available;
    begin_restore(x, target, std::move(table));
  };
  // Before the archiver reports a point, it hides the backups that it has lost.
  await_new_point(x, [&x, source, on_found](bool) {
    find_backup(x, source.table, source.id, on_found);
  });
}

uint64_t checked_time(const restorable_times& times, uint64_t time_ms) {
  // Some SDKs send whole seconds.
  if (time_ms / 1000 < times.earliest_ms / 1000 || time_ms > times.latest_ms)
    throw api_error{"InvalidRestoreTimeException",
                    "RestoreDateTime must be between "
                      + utc_text_with_ms(times.earliest_ms) + "Z and "
                      + utc_text_with_ms(times.latest_ms) + 'Z'};
  time_ms = std::max(time_ms, times.earliest_ms);
  for (auto [from_ms, to_ms] : times.gaps)
    if (from_ms < time_ms && time_ms < to_ms)
      throw api_error{"InvalidRestoreTimeException",
                      "The archiver has saved no changes between "
                        + utc_text_with_ms(from_ms) + "Z and "
                        + utc_text_with_ms(to_ms)
                        + "Z; RestoreDateTime must be outside this gap"};
  return time_ms;
}

/// Of several deleted tables with this name, restores the one that existed at
/// that time, or without a time the last one.
void restore_deleted_table(api_exchange& x, const restore_target& target,
                           const std::string& name,
                           std::optional<uint64_t> time_ms,
                           const std::function<void()>& otherwise) {
  auto found = std::make_shared<backup_record>();
  visit_backups(
    x, keys_with_prefix(backup_key(name)),
    [found, time_ms](const backup_record& backup) {
      if (backup.state == backup_record::kind::system
          && (found->id.empty()
              || backup.table.created_ms <= time_ms.value_or(UINT64_MAX)))
        *found = backup;
      return true;
    },
    [&x, found, target, time_ms, otherwise] {
      if (found->id.empty())
        return otherwise();
      restorable_times times{found->table, x.parts().data};
      times.latest_ms = found->data_ms;
      // The deletion has waited for a point.
      if (!time_ms)
        times.gaps.clear();
      auto at_ms = checked_time(times, time_ms.value_or(times.latest_ms));
      begin_restore(x, target,
                    restored_table(found->table, target.name, at_ms));
    });
}

void handle_restore_to_time(api_exchange& x, json_value request) {
  restore_target target{request};
  auto by_arn = request.find("SourceTableArn");
  constraints check;
  auto by_name = request.find("SourceTableName");
  auto name = check.table_name(
    by_arn ? by_arn : check.required(by_name, "sourceTableName"),
    "sourceTableName");
  auto also_named
    = by_arn ? check.table_name(by_name, "sourceTableName") : name;
  check.finish();
  if (!also_named.empty() && also_named != name)
    refuse("SourceTableArn and SourceTableName name different tables; specify "
           "only one");
  std::optional<uint64_t> time_ms;
  if (auto time = request.find("RestoreDateTime"))
    time_ms = read_timestamp(*time);
  if (auto latest = request.find("UseLatestRestorableTime");
      (latest && latest->as_bool()) == time_ms.has_value())
    refuse("Specify either RestoreDateTime or UseLatestRestorableTime");
  x.require(name, table_right::read);
  x.require(target.name, table_right::admin);
  find_table(x, name, [&x, target, name, time_ms](const table_ptr& found) {
    auto restore_live_table = [&x, target, name, time_ms, found] {
      auto source = table_in_region(active_table(found, name), x.who().region);
      if (source.recoverable_since_ms == 0)
        throw api_error{"PointInTimeRecoveryUnavailableException",
                        "Point in time recovery is not enabled for table '"
                          + name + '\''};
      auto at_ms
        = time_ms ? checked_time({source, x.parts().data}, *time_ms) : 0;
      begin_restore(x, target, restored_table(source, target.name, at_ms));
    };
    if (found
        && time_ms.value_or(UINT64_MAX) / 1000 >= found->created_ms / 1000)
      return restore_live_table();
    restore_deleted_table(x, target, name, time_ms, restore_live_table);
  });
}

} // namespace

std::vector<named_operation> restore_operations() {
  return {
    {"UpdateContinuousBackups", handle_update_recovery, true},
    {"DescribeContinuousBackups", handle_describe_recovery},
    {"RestoreTableFromBackup", handle_restore_backup, true},
    {"RestoreTableToPointInTime", handle_restore_to_time, true},
  };
}

} // namespace covey::core::dynamodb
