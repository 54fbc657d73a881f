#include "covey/core/dynamodb/api/service.hpp"

#include "covey/core/base/sha256.hpp"
#include "covey/core/dynamodb/api/operations.hpp"
#include "covey/core/dynamodb/api/tables/request_fields.hpp"
#include "covey/core/dynamodb/api/tables/table_tags.hpp"
#include "covey/core/dynamodb/gateway/eventual_reads.hpp"
#include "covey/core/dynamodb/gateway/poller.hpp"

#include <charconv>

namespace covey::core::dynamodb {

namespace {

struct known_operation : named_operation {
  /// Null if it ignores the fields that it does not know.
  const field_list* fields = nullptr;
};

using operation_map = std::unordered_map<std::string_view, known_operation>;

constexpr std::string_view table_target = "DynamoDB_20120810.";
constexpr std::string_view stream_target = "DynamoDBStreams_20120810.";
constexpr size_t max_quoted_target_bytes = 100;

operation_map
map_of(std::initializer_list<std::vector<named_operation>> lists) {
  operation_map result;
  for (const auto& list : lists)
    for (const auto& x : list)
      result.emplace(x.name, known_operation{x, fields_of(x.name)});
  return result;
}

const known_operation* find_operation(std::string_view target) {
  static const auto of_tables
    = map_of({item_operations(), table_operations(), partiql_operations(),
              backup_operations(), restore_operations(), trigger_operations()});
  static const auto of_streams = map_of({stream_operations()});
  auto prefix = target.substr(0, target.find('.') + 1);
  const auto& all = prefix == table_target ? of_tables : of_streams;
  auto i = all.find(target.substr(prefix.size()));
  return i != all.end() && (prefix == table_target || prefix == stream_target)
           ? &i->second
           : nullptr;
}

api_response unknown_operation(std::string_view target) {
  auto result
    = error_response({"UnknownOperationException",
                      "covey does not support the operation "
                        + std::string{target.substr(0, max_quoted_target_bytes)}
                        + "; its manual lists the supported operations in "
                          "reference/dynamodb.md"});
  result.operation = "unknown";
  return result;
}

/// 0 if the header has none.
uint32_t attempt_number(std::string_view header) {
  constexpr std::string_view name = "attempt=";
  uint32_t result = 0;
  if (auto at = header.find(name); at != std::string_view::npos)
    std::from_chars(header.data() + at + name.size(),
                    header.data() + header.size(), result);
  return result;
}

/// Without an attempt number, nothing tells a retry from a new call that
/// repeats the ID.
sdk_attempt attempt_of(const api_request& x, const caller& who) {
  auto number = attempt_number(x.attempt);
  if (x.invocation.empty() || number == 0)
    return {};
  constexpr std::string_view separator{"\n"};
  auto digest = sha256({x.invocation, separator, who.user, separator, x.target,
                        separator, x.body});
  byte_reader in{view_of(digest)};
  return {{in.u64() | 1, in.u64()}, number};
}

} // namespace

struct service::state {
  state(store& with, table_quotas* limits) : data(with), quotas(limits) {}

  store& data;
  table_quotas* quotas;
  catalog tables{data};
  courier deliveries{data, tables};
  job_runner jobs{data, tables, deliveries};
  stream_trimmer streams{data, tables, stream_limits_of, quotas};
  poller polls{data, tables, deliveries, jobs, streams};
  eventual_reads eventual{data, tables};
  json_document document;
};

service::service(store& data, table_quotas* quotas)
  : state_(std::make_unique<state>(data, quotas)) {}

service::~service() = default;

void service::handle(const api_request& request,
                     std::shared_ptr<const caller> who, response_handler done) {
  const auto* operation = find_operation(request.target);
  if (operation == nullptr)
    return done(unknown_operation(request.target));
  auto attempt = operation->writes ? attempt_of(request, *who) : sdk_attempt{};
  auto x = std::make_shared<api_exchange>(
    service_parts{state_->data, state_->tables, state_->deliveries,
                  state_->jobs, state_->eventual, state_->quotas},
    std::move(who), attempt,
    [operation, done = std::move(done)](api_response response) {
      response.operation = operation->name;
      done(std::move(response));
    });
  try {
    auto body = state_->document.parse(request.body);
    if (operation->fields != nullptr)
      refuse_other_fields(body, *operation->fields);
    operation->handle(*x, body);
  } catch (const api_error& error) {
    x->fail(error);
  }
  state_->document.shrink();
}

void service::start_polling() {
  state_->polls.run();
  state_->streams.run();
}

background_counters service::counters() const {
  return {state_->deliveries.delivered(), state_->polls.expired_items(),
          state_->streams.trimmed_records(),
          state_->deliveries.failures() + state_->jobs.failures()
            + state_->polls.failures() + state_->streams.failures()};
}

background_lag service::lag() const {
  const auto& found = state_->polls.backlog();
  return {found.delivery_lag_ms, found.expiry_lag_ms, state_->streams.lag_ms(),
          found.tables_with_jobs};
}

} // namespace covey::core::dynamodb
