// BatchExecuteStatement, whose statements succeed or fail one by one.

#include "covey/core/dynamodb/api/batch.hpp"
#include "covey/core/dynamodb/api/partiql_handlers.hpp"
#include "covey/core/dynamodb/api/partiql_request.hpp"
#include "covey/core/dynamodb/expressions/evaluation.hpp"
#include "covey/core/dynamodb/gateway/table_access.hpp"
#include "covey/core/dynamodb/rows/item_keys.hpp"
#include "covey/core/dynamodb/values/attribute_json.hpp"

#include <utility>

namespace covey::core::dynamodb::partiql {

namespace {

constexpr size_t max_batch_statements = 25;

struct statement_batch {
  std::vector<statement_request> statements;
  /// The response of each statement that has failed before its table was
  /// needed. The others are empty.
  std::vector<std::string> responses;
  /// The positions of those others.
  std::vector<size_t> accepted;
  consumed_capacity capacity;
};

/// `table` is empty for a statement that has not run.
std::string failure_response(const api_error& error, std::string_view table) {
  json_writer out;
  write_statement_error(out.begin_object().name("Error"), error);
  if (!table.empty())
    out.name("TableName").string(table);
  return out.end_object().take();
}

/// One attempt, with one set of schemas.
class batch_attempt : public std::enable_shared_from_this<batch_attempt> {
public:
  batch_attempt(api_exchange& x, std::shared_ptr<statement_batch> batch)
    : exchange_(x), batch_(std::move(batch)), responses_(batch_->responses),
      capacity_(batch_->capacity) {}

  /// `tables` has one for each accepted statement.
  void start(const std::vector<table_ptr>& tables) {
    for (size_t i = 0; i < tables.size(); ++i)
      plan(batch_->accepted[i], tables[i]);
    // An outdated schema must not be the reason for a statement's error.
    if (steps_.size() < tables.size() && !exchange_.has_current_tables())
      return exchange_.reload_tables();
    distinct_items seen;
    for (const auto& x : steps_)
      add_distinct(seen, *x.table, x.write.attributes);
    pending_ = steps_.size() + 1;
    for (const auto& x : steps_)
      send(x);
    finish_one();
  }

private:
  struct step {
    size_t position;
    table_ptr table;
    /// Of a SELECT, only the key is set.
    item_write write;
  };

  static item_write key_to_read(const statement_request& request,
                                const table_schema& schema) {
    request.check_paths(schema);
    auto selection = select_item(request.parsed(), schema.keys);
    if (!selection)
      refuse("Select statements within BatchExecuteStatement must specify the "
             "primary key in the where clause.");
    check_key(schema.keys, selection->key);
    return {item_write::kind::check, std::move(selection->key)};
  }

  void plan(size_t position, const table_ptr& table) {
    const auto& request = batch_->statements[position];
    try {
      if (!table)
        throw missing_table();
      steps_.push_back({position, table,
                        request.is_select()
                          ? key_to_read(request, table->schema)
                          : request.write_for(table->schema)});
    } catch (const api_error& error) {
      responses_[position] = failure_response(error, "");
    }
  }

  void send(const step& x) {
    auto self = shared_from_this();
    auto on_error = [self, &x](const api_error& error) {
      self->fail(x, error);
    };
    if (const auto& request = batch_->statements[x.position];
        request.is_select())
      get_item(
        exchange_, x.table, x.write.attributes, request.mode(),
        [self, &x](std::optional<item> found) {
          self->finish_read(x, std::move(found));
        },
        on_error);
    else
      write_item(
        exchange_, x.table, x.write, x.position + 1,
        [self, &x](write_outcome outcome) {
          self->finish_write(x, std::move(outcome));
        },
        on_error);
  }

  void finish_read(const step& x, std::optional<item> found) {
    const auto& request = batch_->statements[x.position];
    const auto& select = request.parsed();
    capacity_.add_read(*x.table, found, request.mode());
    if (found && select.where && holds(*select.where, *found))
      succeed(x, select_columns(select, std::move(*found)));
    else
      succeed(x, std::nullopt);
  }

  void finish_write(const step& x, write_outcome outcome) {
    const auto& request = batch_->statements[x.position];
    if (outcome.what != write_outcome::kind::done)
      return fail(x, request.error_of(outcome));
    capacity_.add_write(*x.table, outcome);
    succeed(x, returned_item(request.parsed(), std::move(outcome)));
  }

  void succeed(const step& x, const std::optional<item>& result) {
    json_writer out;
    out.begin_object().name("TableName").string(x.table->name);
    if (result)
      write_json(out.name("Item"), *result);
    responses_[x.position] = out.end_object().take();
    finish_one();
  }

  void fail(const step& x, const api_error& error) {
    responses_[x.position] = failure_response(error, x.table->name);
    finish_one();
  }

  void finish_one() {
    if (--pending_ > 0)
      return;
    json_writer out;
    out.begin_object().name("Responses").begin_array();
    for (const auto& response : responses_)
      out.raw(response);
    capacity_.write_list(out.end_array());
    exchange_.respond(std::move(out.end_object()));
  }

  api_exchange& exchange_;
  std::shared_ptr<statement_batch> batch_;
  std::vector<std::string> responses_;
  consumed_capacity capacity_;
  /// Callbacks refer to its elements.
  std::vector<step> steps_;
  /// Counts the sending too, because a callback may come at once.
  size_t pending_ = 0;
};

/// Returns the tables of the accepted statements.
std::vector<std::string> accept_statements(const api_exchange& x,
                                           statement_batch& batch) {
  std::vector<std::string> names;
  auto reads = false;
  auto writes = false;
  batch.responses.resize(batch.statements.size());
  for (size_t i = 0; i < batch.statements.size(); ++i) {
    auto& request = batch.statements[i];
    try {
      request.parse();
      check_outside_transaction(request.parsed());
      (request.is_select() ? reads : writes) = true;
      request.require_rights(x);
      batch.accepted.push_back(i);
      names.push_back(request.parsed().table);
    } catch (const api_error& error) {
      batch.responses[i] = failure_response(error, "");
    }
  }
  if (reads && writes)
    refuse("Read and write requests together in the same batch is not "
           "supported.");
  return names;
}

} // namespace

void serve_batch(api_exchange& x, json_value request) {
  auto batch = std::make_shared<statement_batch>();
  constraints checks;
  batch->capacity = consumed_capacity{checks, request};
  batch->statements
    = read_statements(checks, request, "Statements", max_batch_statements);
  auto names = accept_statements(x, *batch);
  auto start = [&x, batch](const std::vector<table_ptr>& tables) {
    std::make_shared<batch_attempt>(x, batch)->start(tables);
  };
  if (names.empty())
    start({});
  else
    x.with_tables(std::move(names), start);
}

} // namespace covey::core::dynamodb::partiql
