// TransactGetItems and TransactWriteItems.

#include "covey/core/dynamodb/api/cancellation.hpp"
#include "covey/core/dynamodb/api/item_collections.hpp"
#include "covey/core/dynamodb/api/item_handlers.hpp"
#include "covey/core/dynamodb/api/item_parameters.hpp"
#include "covey/core/dynamodb/api/transaction_rules.hpp"
#include "covey/core/dynamodb/expressions/evaluation.hpp"
#include "covey/core/dynamodb/gateway/table_access.hpp"
#include "covey/core/dynamodb/rows/item_keys.hpp"
#include "covey/core/dynamodb/values/attribute_json.hpp"

namespace covey::core::dynamodb {

namespace {

/// The table of each action.
struct action_tables {
  std::vector<std::string> names;
  /// The names or ARNs, as the request has them.
  std::vector<std::string> labels;
};

/// Finishes `checks`, and calls `f` with each member of TransactItems and the
/// start of its path in a violation.
template <class F>
void for_each_action(constraints& checks, json_value request, F f) {
  auto actions
    = checks.required(request.find("TransactItems"), "transactItems");
  checks.length(actions, "transactItems", 1, max_transact_items);
  checks.finish();
  size_t number = 0;
  actions.value().for_each_element([&f, &number](json_value action) {
    f(action, "transactItems." + std::to_string(++number) + ".member.");
  });
}

/// Finishes `checks`.
void read_action_table(constraints& checks, json_value action,
                       const std::string& prefix, action_tables& result) {
  auto path = prefix + "tableName";
  auto given = checks.required(action.find("TableName"), path);
  result.names.push_back(checks.table_name(given, path));
  checks.finish();
  result.labels.emplace_back(given.value().as_string());
}

void label_tables(consumed_capacity& capacity, const action_tables& tables) {
  for (size_t i = 0; i < tables.names.size(); ++i)
    capacity.label(tables.names[i], tables.labels[i]);
}

/// Calls `check` with the position of each action. It returns the action's key.
template <class F>
void check_actions(const std::vector<table_ptr>& tables, F check) {
  require_tables(tables);
  std::vector<write_outcome> reasons(tables.size());
  auto is_cancelled = false;
  distinct_items seen;
  for (size_t i = 0; i < tables.size(); ++i) {
    try {
      require_distinct(seen, *tables[i], check(i));
    } catch (const key_mismatch& error) {
      reasons[i].what = write_outcome::kind::invalid;
      reasons[i].error = error.text;
      is_cancelled = true;
    }
  }
  if (is_cancelled)
    throw cancellation_error(reasons);
}

/// A short placeholder can stand for a long name.
size_t name_bytes(const document_path& path) {
  size_t result = 0;
  for (const auto& step : path)
    result += step.name.size();
  return result;
}

struct get_transaction {
  action_tables tables;
  std::vector<item> keys;
  std::vector<std::optional<projection>> paths;
  size_t path_bytes = 0;
  consumed_capacity capacity;
};

void parse_get_action(json_value action, const std::string& prefix,
                      get_transaction& result) {
  constraints checks;
  auto get = checks.required(action.find("Get"), prefix + "get");
  checks.finish();
  auto key = checks.required(get.value().find("Key"), prefix + "get.key");
  read_action_table(checks, get.value(), prefix + "get.", result.tables);
  result.keys.push_back(parse_item(key.value()));
  auto& paths = result.paths.emplace_back();
  // In a transaction, DynamoDB ignores the placeholders of an action that has
  // no expression.
  if (get.value().find("ProjectionExpression"))
    paths = parse_sole_projection(get.value());
  if (paths)
    for (const auto& path : *paths)
      result.path_bytes += name_bytes(path);
  check_transact_bytes(result.path_bytes);
}

json_writer get_response(get_transaction& x,
                         const std::vector<table_ptr>& tables,
                         const std::vector<std::optional<item>>& items) {
  json_writer out;
  out.begin_object().name("Responses").begin_array();
  size_t bytes = 0;
  for (size_t i = 0; i < items.size(); ++i) {
    const auto& found = items[i];
    out.begin_object();
    if (found) {
      bytes += size_of(*found);
      check_transact_bytes(bytes);
      // Unlike GetItem, it omits an item that has none of the attributes.
      if (const auto& paths = x.paths[i]; !paths)
        write_json(out.name("Item"), *found);
      else if (auto projected = project(*found, *paths); !projected.empty())
        write_json(out.name("Item"), projected);
    }
    out.end_object();
    x.capacity.add_read(*tables[i], found, access_mode::transactional);
  }
  x.capacity.write_list(out.end_array());
  out.end_object();
  return out;
}

void run_gets(api_exchange& x, const std::shared_ptr<get_transaction>& gets,
              const std::vector<table_ptr>& tables) {
  std::vector<table_key> keys;
  check_actions(tables, [&gets, &tables, &keys](size_t i) -> const item& {
    check_key(tables[i]->schema.keys, gets->keys[i]);
    check_scalar_keys(tables[i]->schema, gets->paths[i]);
    keys.push_back({tables[i], gets->keys[i]});
    return gets->keys[i];
  });
  transact_get(
    x, keys, [&x, gets, tables](const std::vector<std::optional<item>>& items) {
      x.respond(get_response(*gets, tables, items));
    });
}

struct write_transaction {
  action_tables tables;
  /// Each attempt sets their tables.
  std::vector<table_write> writes;
  size_t bytes = 0;
  std::string token;
  consumed_capacity capacity;
  item_collections collections;
};

struct action_form {
  std::string_view member;
  std::string_view path;
  item_write::kind what;
};

constexpr action_form action_forms[] = {
  {"ConditionCheck", "conditionCheck.", item_write::kind::check},
  {"Put", "put.", item_write::kind::put},
  {"Delete", "delete.", item_write::kind::remove},
  {"Update", "update.", item_write::kind::update},
};

const action_form& form_of(json_value action) {
  const action_form* result = nullptr;
  size_t count = 0;
  for (const auto& form : action_forms)
    if (action.find(form.member)) {
      result = &form;
      ++count;
    }
  if (count != 1)
    refuse(
      "TransactItems can only contain one of Check, Put, Update or Delete");
  return *result;
}

size_t operand_bytes(const expression& x) {
  size_t result
    = x.what == expression::kind::value ? size_of(x.value) : name_bytes(x.path);
  for (const auto& operand : x.operands)
    result += operand_bytes(operand);
  return result;
}

size_t action_bytes(const item_write& x) {
  auto result = size_of(x.attributes);
  if (x.condition)
    result += operand_bytes(*x.condition);
  for (const auto& action : x.update)
    result += name_bytes(action.path) + operand_bytes(action.operand);
  return result;
}

void parse_write_action(json_value action, std::string prefix,
                        write_transaction& result) {
  const auto& form = form_of(action);
  auto body = action.find(form.member).value();
  prefix += form.path;
  constraints checks;
  if (form.what == item_write::kind::put)
    checks.required(body.find("Item"), prefix + "item");
  else
    checks.required(body.find("Key"), prefix + "key");
  if (form.what == item_write::kind::update)
    checks.required(body.find("UpdateExpression"), prefix + "updateExpression");
  if (form.what == item_write::kind::check)
    checks.required(body.find("ConditionExpression"),
                    prefix + "conditionExpression");
  item_write write;
  write.what = form.what;
  write.returns_old_on_failure = read_failure_values(checks, body, prefix);
  read_action_table(checks, body, prefix, result.tables);
  write.attributes = parse_write_attributes(body, write.what);
  // As in `parse_get_action`.
  if (write.what == item_write::kind::update
      || body.find("ConditionExpression"))
    parse_write_expressions(body, write);
  result.bytes += action_bytes(write);
  check_transact_bytes(result.bytes);
  result.writes.push_back({nullptr, std::move(write)});
}

json_writer write_response(write_transaction& x,
                           const transaction_outcome& outcome) {
  if (outcome.what == transaction_outcome::kind::cancelled)
    throw cancellation_error(outcome.writes);
  charge_writes(x.capacity, x.writes, outcome);
  for (size_t i = 0; i < x.writes.size(); ++i) {
    const auto& [table, write] = x.writes[i];
    if (write.what != item_write::kind::check)
      x.collections.add(x.tables.labels[i], table->schema, write.attributes);
  }
  json_writer out;
  x.capacity.write_list(out.begin_object());
  x.collections.write_map(out);
  out.end_object();
  return out;
}

void run_writes(api_exchange& x,
                const std::shared_ptr<write_transaction>& wanted,
                const std::vector<table_ptr>& tables) {
  check_actions(tables, [&wanted, &tables](size_t i) -> const item& {
    auto& action = wanted->writes[i];
    action.table = tables[i];
    check_write(action.table->schema, action.write);
    return action.write.attributes;
  });
  transact_write(x, wanted->writes, wanted->token,
                 [&x, wanted](const transaction_outcome& outcome) {
                   x.respond(write_response(*wanted, outcome));
                 });
}

} // namespace

void serve_transact_get(api_exchange& x, json_value request) {
  auto gets = std::make_shared<get_transaction>();
  constraints checks;
  gets->capacity = consumed_capacity{checks, request};
  for_each_action(checks, request,
                  [&gets](json_value action, const std::string& prefix) {
                    parse_get_action(action, prefix, *gets);
                  });
  label_tables(gets->capacity, gets->tables);
  for (const auto& name : gets->tables.names)
    x.require(name, table_right::read);
  x.with_tables(gets->tables.names,
                [&x, gets](const std::vector<table_ptr>& tables) {
                  run_gets(x, gets, tables);
                });
}

void serve_transact_write(api_exchange& x, json_value request) {
  auto wanted = std::make_shared<write_transaction>();
  constraints checks;
  wanted->capacity = consumed_capacity{checks, request};
  wanted->collections = item_collections{checks, request};
  wanted->token = checks.text(request.find("ClientRequestToken"),
                              "clientRequestToken", 1, max_client_token_length);
  for_each_action(checks, request,
                  [&wanted](json_value action, std::string prefix) {
                    parse_write_action(action, std::move(prefix), *wanted);
                  });
  label_tables(wanted->capacity, wanted->tables);
  for (size_t i = 0; i < wanted->writes.size(); ++i)
    require_rights(x, wanted->tables.names[i], wanted->writes[i].write);
  x.with_tables(wanted->tables.names,
                [&x, wanted](const std::vector<table_ptr>& tables) {
                  run_writes(x, wanted, tables);
                });
}

} // namespace covey::core::dynamodb
