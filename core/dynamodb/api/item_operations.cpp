// PutItem, GetItem, UpdateItem and DeleteItem.

#include "covey/core/dynamodb/api/cancellation.hpp"
#include "covey/core/dynamodb/api/item_collections.hpp"
#include "covey/core/dynamodb/api/item_handlers.hpp"
#include "covey/core/dynamodb/api/item_parameters.hpp"
#include "covey/core/dynamodb/api/operations.hpp"
#include "covey/core/dynamodb/expressions/evaluation.hpp"
#include "covey/core/dynamodb/expressions/legacy_parameters.hpp"
#include "covey/core/dynamodb/gateway/table_access.hpp"
#include "covey/core/dynamodb/rows/item_keys.hpp"
#include "covey/core/dynamodb/values/attribute_json.hpp"

namespace covey::core::dynamodb {

namespace {

struct single_get {
  item key;
  std::optional<projection> paths;
  access_mode mode = access_mode::eventual;
  consumed_capacity capacity;
};

void serve_get_item(api_exchange& x, json_value request) {
  auto get = std::make_shared<single_get>();
  constraints checks;
  auto name = read_table_name(checks, request);
  get->capacity = read_capacity(checks, request, name);
  auto key = checks.required(request.find("Key"), "key");
  get->mode = read_access_mode(request);
  checks.finish();
  check_parameter_style(request);
  get->key = parse_item(key.value());
  get->paths = parse_any_projection(request);
  x.with_table(
    std::move(name), table_right::read, [&x, get](const table_ptr& table) {
      check_key(table->schema.keys, get->key);
      check_scalar_keys(table->schema, get->paths);
      get_item(x, table, get->key, get->mode,
               [&x, get, table](const std::optional<item>& found) {
                 json_writer out;
                 out.begin_object();
                 if (found)
                   write_projected(out.name("Item"), *found, get->paths);
                 get->capacity.add_read(*table, found, get->mode);
                 get->capacity.write(out);
                 x.respond(std::move(out.end_object()));
               });
    });
}

struct single_write {
  item_write write;
  /// UPDATED_OLD or UPDATED_NEW.
  bool returns_only_updated = false;
  consumed_capacity capacity;
  item_collections collections;
};

void set_return_values(single_write& x, std::string_view wanted) {
  x.write.returns_old = wanted == "ALL_OLD" || wanted == "UPDATED_OLD";
  x.write.returns_new = wanted == "ALL_NEW" || wanted == "UPDATED_NEW";
  x.returns_only_updated = wanted == "UPDATED_OLD" || wanted == "UPDATED_NEW";
  if (x.write.what != item_write::kind::update
      && (x.write.returns_new || x.returns_only_updated))
    refuse("ReturnValues can only be ALL_OLD or NONE");
}

/// Returns the name of the table.
std::string parse_single_write(json_value request, single_write& result) {
  auto& write = result.write;
  constraints checks;
  auto name = read_table_name(checks, request);
  result.capacity = read_capacity(checks, request, name);
  if (write.what == item_write::kind::put)
    checks.required(request.find("Item"), "item");
  auto wanted = checks.one_of(
    request.find("ReturnValues"), "returnValues",
    {"ALL_NEW", "UPDATED_OLD", "ALL_OLD", "NONE", "UPDATED_NEW"});
  result.collections = item_collections{checks, request};
  if (write.what != item_write::kind::put)
    checks.required(request.find("Key"), "key");
  write.returns_old_on_failure = read_failure_values(checks, request, "");
  checks.finish();
  check_parameter_style(request);
  write.attributes = parse_write_attributes(request, write.what);
  set_return_values(result, wanted);
  if (write.what == item_write::kind::update)
    if (auto update = parse_attribute_updates(request))
      set_update(write, std::move(*update));
  write.condition = parse_expected(request);
  parse_write_expressions(request, write);
  return name;
}

json_writer single_write_response(single_write& x, const table_record& table,
                                  write_outcome outcome) {
  if (outcome.what != write_outcome::kind::done)
    throw write_error(outcome);
  json_writer out;
  out.begin_object();
  auto& image = x.write.returns_old ? outcome.old : outcome.next;
  if (image && x.returns_only_updated)
    image = updated_part(x.write.update, *image);
  if (image && !image->empty())
    write_json(out.name("Attributes"), *image);
  x.capacity.add_write(table, outcome);
  x.capacity.write(out);
  x.collections.add(table.name, table.schema, x.write.attributes);
  x.collections.write(out);
  out.end_object();
  return out;
}

template <item_write::kind What>
void serve_single_write(api_exchange& x, json_value request) {
  auto single = std::make_shared<single_write>();
  single->write.what = What;
  auto name = parse_single_write(request, *single);
  require_rights(x, name, single->write);
  x.with_table(
    std::move(name), table_right::write, [&x, single](const table_ptr& table) {
      check_write(table->schema, single->write);
      write_item(
        x, table, single->write, 0, [&x, single, table](write_outcome outcome) {
          x.respond(single_write_response(*single, *table, std::move(outcome)));
        });
    });
}

} // namespace

std::vector<named_operation> item_operations() {
  return {
    {"GetItem", serve_get_item, false},
    {"PutItem", serve_single_write<item_write::kind::put>, true},
    {"UpdateItem", serve_single_write<item_write::kind::update>, true},
    {"DeleteItem", serve_single_write<item_write::kind::remove>, true},
    {"Query", serve_query, false},
    {"Scan", serve_scan, false},
    {"BatchGetItem", serve_batch_get, false},
    {"BatchWriteItem", serve_batch_write, true},
    {"TransactGetItems", serve_transact_get, false},
    {"TransactWriteItems", serve_transact_write, true},
  };
}

} // namespace covey::core::dynamodb
