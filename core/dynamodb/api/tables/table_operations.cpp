// The operations on tables, their tags and their settings.

#include "covey/core/dynamodb/api/operations.hpp"
#include "covey/core/dynamodb/api/tables/contributor_insights.hpp"
#include "covey/core/dynamodb/api/tables/resource_names.hpp"
#include "covey/core/dynamodb/api/tables/table_creation.hpp"
#include "covey/core/dynamodb/api/tables/table_description.hpp"
#include "covey/core/dynamodb/api/tables/table_rights.hpp"
#include "covey/core/dynamodb/api/tables/table_tags.hpp"
#include "covey/core/dynamodb/api/tables/table_update.hpp"
#include "covey/core/dynamodb/gateway/backup_access.hpp"
#include "covey/core/dynamodb/gateway/catalog_access.hpp"
#include "covey/core/dynamodb/gateway/table_regions.hpp"

namespace covey::core::dynamodb {

namespace {

constexpr int64_t max_listed_tables = 100;

/// The table that a request names, and the operation's error if it is missing.
struct target {
  std::string name;
  api_error missing;
  /// The region in its ARN, if the request has one.
  std::string region{};
};

/// Writes the members of a response. Null: the response has no body.
using member_writer = std::function<void(json_writer&, const table_record&)>;

target by_name(const std::string& name) {
  return {name, no_such_table(name)};
}

target by_arn(json_value request, bool allows_stream = false) {
  auto parameter = request.find("ResourceArn");
  if (!parameter)
    refuse("Invalid TableArn");
  auto arn = excerpt_of(parameter->as_string());
  if (arn.rfind("arn:", 0) != 0)
    refuse_parameter("ARNs must start with 'arn:': " + arn);
  auto resource = parse_arn(parameter->as_string());
  if (!resource || (!allows_stream && !resource->stream.empty()))
    refuse("Invalid TableArn: Invalid ResourceArn provided as input " + arn);
  // The misspelling is DynamoDB's.
  return {resource->table,
          {not_found_error,
           "Requested resource not found: ResourcArn: " + arn + " not found"},
          resource->region};
}

json_value required(json_value owner, std::string_view name,
                    std::string_view path) {
  constraints check;
  auto result = check.required(owner.find(name), path);
  check.finish();
  return result.value_or(json_value{});
}

table_handler responder(api_exchange& x, const target& table,
                        member_writer write) {
  return [&x, missing = table.missing,
          write = std::move(write)](const table_ptr& found) {
    if (!found) {
      x.fail(missing);
      return;
    }
    json_writer out;
    if (write) {
      write(out.begin_object(), *found);
      out.end_object();
    }
    x.respond(std::move(out));
  };
}

void inspect(api_exchange& x, const target& table, member_writer write) {
  require_any_right(x, table.name);
  find_table_nearby(x, table.name, responder(x, table, std::move(write)));
}

void change(api_exchange& x, const target& table,
            std::function<void(table_record&)> edit, member_writer write) {
  x.require(table.name, table_right::admin);
  alter_table(x, table.name, std::move(edit),
              responder(x, table, std::move(write)));
}

/// An ARN may name another replica than the signature does.
const std::string& region_of(const api_exchange& x, const target& table,
                             const table_record& record) {
  return decode_global_table(record.replicas).replicas.count(table.region) != 0
           ? table.region
           : x.who().region;
}

/// As `inspect`, for the settings that each replica has for itself.
void inspect_replica(api_exchange& x, const target& table,
                     member_writer write) {
  inspect(x, table,
          [&x, table, write = std::move(write)](json_writer& out,
                                                const table_record& record) {
            write(out, table_in_region(record, region_of(x, table, record)));
          });
}

/// As `change`, likewise. `write` gets the whole table.
void change_replica(api_exchange& x, const target& table,
                    std::function<void(table_record&)> edit,
                    member_writer write) {
  auto edit_replica
    = [&x, table, edit = std::move(edit)](table_record& record) {
        edit_in_region(record, region_of(x, table, record), edit);
      };
  change(x, table, std::move(edit_replica), std::move(write));
}

description_context context_of(const api_exchange& x, std::string_view status) {
  return {x.parts().data, x.who().region, x.parts().data.date_ms(), status};
}

member_writer description(const api_exchange& x, std::string_view member,
                          std::string_view status) {
  return [&x, member, status](json_writer& out, const table_record& table) {
    write_description(out.name(member), table, context_of(x, status));
  };
}

void handle_create_table(api_exchange& x, json_value request) {
  auto wanted = read_new_table(request, x.parts().data.date_ms());
  auto replicas = read_replica_update(request);
  x.require(wanted.name, table_right::admin);
  wanted.regions = regions_of_new_table(x.who(), x.parts().data);
  check_encryption(decode_table_settings(wanted.settings).kms_key,
                   x.parts().data);
  apply_replica_update(wanted, replicas, x.who().region, x.parts().data);
  auto done = responder(x, by_name(wanted.name),
                        description(x, "TableDescription", "CREATING"));
  create_table(x, std::move(wanted), std::move(done));
}

void handle_describe_table(api_exchange& x, json_value request) {
  inspect(x, by_name(required_table_name(request)),
          description(x, "Table", "ACTIVE"));
}

/// DynamoDB keeps a table ACTIVE while it changes the other options.
bool takes_time(const table_update& x) {
  return x.options.is_on_demand || x.options.throughput.provisioned
         || x.options.stream || x.options.table_class || !x.created.empty()
         || !x.deleted.empty() || !x.replicas.actions.empty();
}

void handle_update_table(api_exchange& x, json_value request) {
  struct progress {
    table_update update;
    /// Set by the edit that deletes an index. A retried request makes no edit.
    table_ptr before;
    std::optional<capacity_units> old_units{};
  };
  auto state
    = std::make_shared<progress>(progress{read_table_update(request), nullptr});
  auto edit = [&x, state](table_record& table) {
    if (!state->update.deleted.empty())
      state->before = std::make_shared<const table_record>(table);
    if (auto old = settings_in_region(table, x.who().region);
        !old.is_on_demand && state->update.options.throughput.provisioned)
      state->old_units = old.throughput.provisioned;
    apply_table_update(table, state->update, x.who().region, x.parts().data);
  };
  auto write = [&x, state](json_writer& out, const table_record& table) {
    auto context
      = context_of(x, takes_time(state->update) ? "UPDATING" : "ACTIVE");
    context.before = state->before.get();
    context.old_units = state->old_units;
    write_description(out.name("TableDescription"), table, context);
  };
  change(x, by_name(state->update.table), edit, write);
}

void handle_delete_table(api_exchange& x, json_value request) {
  auto target = by_name(required_table_name(request));
  x.require(target.name, table_right::admin);
  auto edit = [region = x.who().region](table_record& table) {
    // A client may expect to delete only the replica of its own region.
    if (decode_global_table(table.replicas).has_replica_outside(region))
      refuse("Deletion of only one table replica is not supported. Delete the "
             "other replicas with UpdateTable first.");
    if (settings_in_region(table, region).is_protected)
      refuse("Resource cannot be deleted as it is currently protected against "
             "deletion. Disable deletion protection first.");
    // Recovery in the last replica also calls for a system backup.
    if (auto local = table_in_region(table, region);
        local.recoverable_since_ms != 0)
      table = std::move(local);
    table.schema.is_deleted = true;
  };
  delete_table(
    x, target.name, edit,
    responder(x, target, description(x, "TableDescription", "DELETING")));
}

void handle_list_tables(api_exchange& x, json_value request) {
  constraints check;
  auto after = check.name(request.find("ExclusiveStartTableName"),
                          "exclusiveStartTableName");
  auto limit
    = check.integer(request.find("Limit"), "limit", 1, max_listed_tables)
        .value_or(max_listed_tables);
  check.finish();
  auto page = static_cast<size_t>(limit);
  auto accepts = [&x](const std::string& name) {
    return may_describe(x.who(), name);
  };
  auto respond = [&x, page](const std::vector<std::string>& names) {
    json_writer out;
    out.begin_object().name("TableNames").begin_array();
    for (size_t i = 0; i < std::min(page, names.size()); ++i)
      out.string(names[i]);
    out.end_array();
    if (names.size() > page)
      out.name("LastEvaluatedTableName").string(names[page - 1]);
    out.end_object();
    x.respond(std::move(out));
  };
  list_table_names(x, {after, page + 1, accepts}, respond);
}

void handle_tag_resource(api_exchange& x, json_value request) {
  auto table = by_arn(request);
  auto tags = read_tags(required(request, "Tags", "tags"));
  if (tags.empty())
    refuse("Atleast one Tag needs to be provided as Input.");
  auto edit = [tags = std::move(tags)](table_record& record) {
    change_tags(record, tags, {});
  };
  change_replica(x, table, std::move(edit), nullptr);
}

void handle_untag_resource(api_exchange& x, json_value request) {
  auto table = by_arn(request);
  auto keys = read_tag_keys(required(request, "TagKeys", "tagKeys"));
  if (keys.empty())
    refuse("Atleast one Tag Key needs to be provided as Input.");
  auto edit = [keys = std::move(keys)](table_record& record) {
    change_tags(record, {}, keys);
  };
  change_replica(x, table, std::move(edit), nullptr);
}

void handle_list_tags(api_exchange& x, json_value request) {
  if (auto token = request.find("NextToken");
      token && !token->as_string().empty())
    refuse("Invalid NextToken: all tags are on the first page");
  inspect_replica(x, by_arn(request),
                  [](json_writer& out, const table_record& table) {
                    out.name("Tags").begin_array();
                    for (const auto& [key, value] :
                         decode_table_settings(table.settings).tags) {
                      out.begin_object().name("Key").string(key);
                      out.name("Value").string(value).end_object();
                    }
                    out.end_array();
                  });
}

void change_ttl(std::string& current, const std::string& attribute,
                bool enables) {
  if (!current.empty() && current != attribute)
    refuse("TimeToLive is active on a different AttributeName: current "
           "AttributeName is "
           + current);
  if (enables != current.empty())
    refuse(enables ? "TimeToLive is already enabled"
                   : "TimeToLive is already disabled");
  current = enables ? attribute : "";
}

void handle_update_ttl(api_exchange& x, json_value request) {
  auto table = by_name(required_table_name(request));
  auto wanted
    = required(request, "TimeToLiveSpecification", "timeToLiveSpecification");
  constraints check;
  auto enabled
    = check.required(wanted.find("Enabled"), "timeToLiveSpecification.enabled");
  constexpr std::string_view path = "timeToLiveSpecification.attributeName";
  auto attribute = check.text(
    check.required(wanted.find("AttributeName"), path), path, 1, 255);
  check.finish();
  auto enables = enabled && enabled->as_bool();
  auto edit = [attribute, enables](table_record& record) {
    change_ttl(record.schema.ttl_attribute, attribute, enables);
  };
  change(x, table, edit,
         [attribute, enables](json_writer& out, const table_record&) {
           out.name("TimeToLiveSpecification").begin_object();
           out.name("AttributeName").string(attribute);
           out.name("Enabled").boolean(enables).end_object();
         });
}

void write_ttl(json_writer& out, const table_record& table) {
  auto is_changing = table.has_job(table_job::kind::backfill, 0);
  out.name("TimeToLiveDescription").begin_object().name("TimeToLiveStatus");
  if (table.schema.ttl_attribute.empty()) {
    out.string(is_changing ? "DISABLING" : "DISABLED");
  } else {
    out.string(is_changing ? "ENABLING" : "ENABLED");
    out.name("AttributeName").string(table.schema.ttl_attribute);
  }
  out.end_object();
}

void handle_describe_ttl(api_exchange& x, json_value request) {
  inspect(x, by_name(required_table_name(request)), write_ttl);
}

void handle_describe_limits(api_exchange& x, json_value) {
  json_writer out;
  out.begin_object();
  for (const char* name :
       {"AccountMaxReadCapacityUnits", "AccountMaxWriteCapacityUnits",
        "TableMaxReadCapacityUnits", "TableMaxWriteCapacityUnits"})
    out.name(name).integer(max_capacity_units);
  out.end_object();
  x.respond(std::move(out));
}

void handle_describe_kinesis(api_exchange& x, json_value request) {
  inspect(x, by_name(required_table_name(request)),
          [](json_writer& out, const table_record& table) {
            out.name("TableName").string(table.name);
            out.name("KinesisDataStreamDestinations").begin_array().end_array();
          });
}

void handle_update_insights(api_exchange& x, json_value request) {
  auto table = by_name(required_table_name(request));
  auto wanted = read_insights_update(request);
  auto edit = [&data = x.parts().data, wanted](table_record& record) {
    change_insights(record, wanted, data.date_ms());
  };
  change_replica(x, table, edit,
                 [&x, wanted](json_writer& out, const table_record& record) {
                   write_insights(out, table_in_region(record, x.who().region),
                                  wanted.index, true);
                 });
}

void handle_describe_insights(api_exchange& x, json_value request) {
  auto table = by_name(required_table_name(request));
  inspect_replica(x, table,
                  [index = read_insights_target(request).index](
                    json_writer& out, const table_record& record) {
                    write_insights(out, record, index, false);
                  });
}

void handle_get_policy(api_exchange& x, json_value request) {
  auto table = by_name(by_arn(request, true).name);
  auto arn
    = excerpt_of(required(request, "ResourceArn", "resourceArn").as_string());
  inspect(x, table, [arn](json_writer&, const table_record&) {
    throw api_error{
      "PolicyNotFoundException",
      "Resource-based policy not found for the provided ResourceArn: " + arn};
  });
}

} // namespace

std::vector<named_operation> table_operations() {
  return {
    {"CreateTable", handle_create_table, true},
    {"DescribeTable", handle_describe_table},
    {"UpdateTable", handle_update_table, true},
    {"DeleteTable", handle_delete_table, true},
    {"ListTables", handle_list_tables},
    {"TagResource", handle_tag_resource, true},
    {"UntagResource", handle_untag_resource, true},
    {"ListTagsOfResource", handle_list_tags},
    {"UpdateTimeToLive", handle_update_ttl, true},
    {"DescribeTimeToLive", handle_describe_ttl},
    {"DescribeLimits", handle_describe_limits},
    {"DescribeKinesisStreamingDestination", handle_describe_kinesis},
    {"UpdateContributorInsights", handle_update_insights, true},
    {"DescribeContributorInsights", handle_describe_insights},
    {"GetResourcePolicy", handle_get_policy},
  };
}

} // namespace covey::core::dynamodb
