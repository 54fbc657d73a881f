// Query and Scan.

#include "covey/core/dynamodb/api/item_handlers.hpp"
#include "covey/core/dynamodb/api/item_parameters.hpp"
#include "covey/core/dynamodb/api/key_conditions.hpp"
#include "covey/core/dynamodb/expressions/legacy_parameters.hpp"
#include "covey/core/dynamodb/gateway/index_reads.hpp"
#include "covey/core/dynamodb/gateway/table_access.hpp"
#include "covey/core/dynamodb/rows/item_keys.hpp"
#include "covey/core/dynamodb/values/attribute_json.hpp"

namespace covey::core::dynamodb {

namespace {

constexpr int64_t max_scan_segments = 1'000'000;

struct page_request {
  bool is_query = false;
  std::string table;
  /// Empty: the table.
  std::string index;
  std::string select;
  std::vector<key_condition> conditions;
  /// Without the fields that depend on the schema.
  range_read read;
  bool has_legacy_filter = false;
  std::optional<projection> paths;
  consumed_capacity capacity;
};

void read_page_parameters(constraints& checks, json_value request,
                          page_request& x) {
  x.table = read_table_name(checks, request);
  x.select = checks.one_of(request.find("Select"), "select",
                           {"SPECIFIC_ATTRIBUTES", "COUNT", "ALL_ATTRIBUTES",
                            "ALL_PROJECTED_ATTRIBUTES"});
  x.read.counts_only = x.select == "COUNT";
  x.index = checks.name(request.find("IndexName"), "indexName");
  x.capacity = read_capacity(checks, request, x.table);
  x.read.mode = read_access_mode(request);
  auto limit = request.find("Limit");
  // DynamoDB words this violation differently for a Query.
  if (x.is_query && limit && limit->as_integer() < 1)
    checks.add("", "Limit",
               "Member must have value greater than or equal to 1");
  else
    x.read.limit
      = static_cast<uint64_t>(checks.integer(limit, "limit", 1).value_or(0));
}

void set_scan_segment(std::optional<int64_t> segment,
                      std::optional<int64_t> total, range_read& read) {
  if (!segment && !total)
    return;
  if (!total)
    refuse("The TotalSegments parameter is required but was not present in the "
           "request when Segment parameter is present");
  if (!segment)
    refuse("The Segment parameter is required but was not present in the "
           "request when parameter TotalSegments is present");
  if (*segment >= *total)
    refuse("The Segment parameter is zero-based and must be less than "
           "parameter TotalSegments: Segment: "
           + std::to_string(*segment)
           + " is not less than TotalSegments: " + std::to_string(*total));
  read.segment = static_cast<uint32_t>(*segment);
  read.segments = static_cast<uint32_t>(*total);
}

void check_select(json_value request, const page_request& x) {
  if (x.select == "SPECIFIC_ATTRIBUTES") {
    if (!x.paths)
      refuse("Must specify the AttributesToGet or ProjectionExpression when "
             "choosing to get SPECIFIC_ATTRIBUTES");
    return;
  }
  if (x.paths && !x.select.empty()) {
    std::string parameter = request.find("AttributesToGet")
                              ? "AttributesToGet"
                              : "ProjectionExpression";
    refuse("Cannot specify the " + parameter + " when choosing to get "
           + (x.read.counts_only ? "only the Count" : x.select));
  }
  if (x.select == "ALL_PROJECTED_ATTRIBUTES" && x.index.empty())
    refuse("ALL_PROJECTED_ATTRIBUTES can be used only when Querying using an "
           "IndexName");
}

std::optional<expression> parse_key_conditions(json_value request,
                                               expression_parser& parser) {
  if (auto text = request.find("KeyConditionExpression"))
    return parser.parse_condition(text->as_string(), "KeyConditionExpression");
  return parse_comparisons(request, "KeyConditions");
}

void parse_legacy_and_start(json_value request, page_request& x) {
  check_parameter_style(request);
  x.read.filter
    = parse_comparisons(request, x.is_query ? "QueryFilter" : "ScanFilter");
  x.has_legacy_filter = x.read.filter.has_value();
  x.paths = parse_attributes_to_get(request);
  if (auto key = request.find("ExclusiveStartKey"))
    x.read.after = parse_item(*key);
}

void parse_page_expressions(json_value request, page_request& x) {
  if (x.is_query && !request.find("KeyConditionExpression")
      && !request.find("KeyConditions"))
    refuse("Either the KeyConditions or KeyConditionExpression parameter must "
           "be specified in the request.");
  expression_parser parser{request};
  auto keys = x.is_query ? parse_key_conditions(request, parser) : std::nullopt;
  if (auto text = request.find("FilterExpression"))
    x.read.filter
      = parser.parse_condition(text->as_string(), "FilterExpression");
  if (auto text = request.find("ProjectionExpression"))
    x.paths = parser.parse_projection(text->as_string());
  parser.finish();
  if (keys)
    x.conditions = split_key_conditions(*keys);
  check_select(request, x);
}

void check_start_key(const table_schema& schema, const index_schema* index,
                     const item& key) {
  const std::string text = "The provided starting key is invalid";
  if (index != nullptr
      && (!has_key(index->keys, key)
          || key_of(schema, index, key).size() != key.size()))
    refuse(text);
  try {
    check_key(schema.keys, index ? key_of(schema, nullptr, key) : key);
  } catch (const api_error& error) {
    refuse(text + ": " + error.text);
  }
}

/// A Scan may filter by any attribute.
void check_query_filter(const table_schema& schema, const index_schema* index,
                        const expression& filter, bool is_legacy) {
  for_each_path(filter, [&schema, index, is_legacy](const document_path& path) {
    const auto& name = path.front().name;
    if (is_key_attribute(index ? index->keys : schema.keys, name))
      refuse(std::string{is_legacy ? "QueryFilter" : "Filter Expression"}
             + " can only contain non-primary key attributes: Primary key "
               "attribute: "
             + name);
  });
  if (index == nullptr)
    return;
  unprojected_names missing{schema, *index};
  missing.add(filter);
  missing.check_filter();
}

/// Whether the request selects attributes that the index lacks. Only a local
/// index can fetch them from the table.
bool needs_table_items(const table_schema& schema, const index_schema& index,
                       const page_request& x) {
  if (index.projects == projection_type::all)
    return false;
  if (x.select == "ALL_ATTRIBUTES") {
    if (!index.is_local)
      refuse_parameter("Select type ALL_ATTRIBUTES is not supported for global "
                       "secondary index "
                       + index.name
                       + " because its projection type is not ALL");
    return true;
  }
  unprojected_names missing{schema, index};
  if (x.paths)
    for (const auto& path : *x.paths)
      missing.add(path);
  missing.check_selection();
  return !missing.empty();
}

range_read plan_page(const table_record& table, const page_request& x) {
  const auto& schema = table.schema;
  const auto* index
    = x.index.empty()
        ? nullptr
        : &readable_index(
          table, x.index,
          x.read.mode == access_mode::consistent
            ? "Consistent reads are not supported on global secondary indexes"
            : "");
  auto read = x.read;
  if (read.after)
    check_start_key(schema, index, *read.after);
  if (x.is_query)
    apply_key_conditions(x.conditions, index ? index->keys : schema.keys, read);
  check_scalar_keys(schema, x.paths);
  if (read.filter) {
    if (x.is_query)
      check_query_filter(schema, index, *read.filter, x.has_legacy_filter);
    for_each_path(*read.filter, [&schema](const document_path& path) {
      check_scalar_keys(schema, path);
    });
  }
  if (index != nullptr) {
    read.index = index->part;
    read.fetches_items = needs_table_items(schema, *index, x);
  }
  return read;
}

/// `out` has the page's items.
void finish_page(json_writer& out, const page_request& x,
                 const range_page& page) {
  if (!x.read.counts_only)
    out.end_array();
  out.name("Count").integer(static_cast<int64_t>(page.count));
  out.name("ScannedCount").integer(static_cast<int64_t>(page.scanned));
  if (page.last_key)
    write_json(out.name("LastEvaluatedKey"), *page.last_key);
  x.capacity.write(out);
  out.end_object();
}

void serve_page(api_exchange& x, const std::shared_ptr<page_request>& wanted) {
  x.with_table(
    wanted->table, table_right::read, [&x, wanted](const table_ptr& table) {
      auto read = plan_page(*table, *wanted);
      auto out = std::make_shared<json_writer>();
      out->begin_object();
      if (!read.counts_only)
        out->name("Items").begin_array();
      read_range(
        x, table, read,
        [wanted, out](const item& found) {
          write_projected(*out, found, wanted->paths);
        },
        [&x, wanted, out, table, index = read.index](const range_page& page) {
          wanted->capacity.add_page(*table, index, page, wanted->read.mode);
          finish_page(*out, *wanted, page);
          x.respond(std::move(*out));
        });
    });
}

} // namespace

void serve_query(api_exchange& x, json_value request) {
  auto query = std::make_shared<page_request>();
  query->is_query = true;
  constraints checks;
  read_page_parameters(checks, request, *query);
  if (auto is_forward = request.find("ScanIndexForward"))
    query->read.is_reverse = !is_forward->as_bool();
  checks.finish();
  parse_legacy_and_start(request, *query);
  parse_page_expressions(request, *query);
  serve_page(x, query);
}

void serve_scan(api_exchange& x, json_value request) {
  auto scan = std::make_shared<page_request>();
  constraints checks;
  read_page_parameters(checks, request, *scan);
  auto total = checks.integer(request.find("TotalSegments"), "totalSegments", 1,
                              max_scan_segments);
  auto segment = checks.integer(request.find("Segment"), "segment", 0,
                                max_scan_segments - 1);
  checks.finish();
  parse_legacy_and_start(request, *scan);
  set_scan_segment(segment, total, scan->read);
  parse_page_expressions(request, *scan);
  serve_page(x, scan);
}

} // namespace covey::core::dynamodb
