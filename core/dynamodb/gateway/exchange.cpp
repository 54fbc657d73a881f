#include "covey/core/dynamodb/gateway/exchange.hpp"

#include "covey/core/dynamodb/gateway/catalog.hpp"
#include "covey/core/dynamodb/gateway/table_regions.hpp"

#include <algorithm>

namespace covey::core::dynamodb {

namespace {

constexpr uint32_t max_attempts = 16;

std::string_view namespace_of(std::string_view type) {
  if (type == validation_error)
    return "com.amazon.coral.validate#";
  for (std::string_view x :
       {"SerializationException", "AccessDeniedException",
        "UnknownOperationException", "MissingAuthenticationTokenException",
        "IncompleteSignatureException", "UnrecognizedClientException",
        "InvalidSignatureException"})
    if (type == x)
      return "com.amazon.coral.service#";
  return "com.amazonaws.dynamodb.v20120810#";
}

const char* name_of(table_right x) {
  return x == table_right::read    ? "read"
         : x == table_right::write ? "write"
                                   : "admin";
}

} // namespace

api_response error_response(const api_error& x) {
  json_writer out;
  out.begin_object().name("__type").string(
    std::string{namespace_of(x.type)}.append(x.type));
  // SDKs read these errors' texts by the name that the API's model gives them.
  auto is_capitalized = x.type == serialization_error
                        || x.type == "AccessDeniedException"
                        || x.type.rfind("Transaction", 0) == 0
                        || x.type == "IdempotentParameterMismatchException";
  out.name(is_capitalized ? "Message" : "message").string(x.text);
  auto body = out.take();
  if (!x.members.empty())
    body.append(",").append(x.members);
  return {x.type == "InternalServerError" ? 500 : 400,
          body + '}',
          {},
          x.type,
          x.cause};
}

api_error missing_table() {
  return {not_found_error, "Requested resource not found"};
}

api_exchange::api_exchange(service_parts with,
                           std::shared_ptr<const caller> who, sdk_attempt sdk,
                           response_handler done)
  : parts_(with), who_(std::move(who)), sdk_(sdk), done_(std::move(done)) {}

request_id api_exchange::request(uint64_t position) const {
  if (sdk_.call)
    return {sdk_.call.high, sdk_.call.low + position};
  return position == 0 ? request_id{} : own_request(position);
}

request_id api_exchange::own_request(uint64_t position) const {
  if (!own_request_)
    own_request_ = {parts_.data.random() | 1, parts_.data.random()};
  return {own_request_.high, own_request_.low + position};
}

void api_exchange::require(std::string_view table, table_right right) const {
  if (!who_->may(table, right))
    throw api_error{
      "AccessDeniedException",
      "User " + who_->user
        + " is not authorized to perform this operation: it needs the right '"
        + name_of(right) + "' on table " + std::string{table}
        + "; an administrator can grant it with 'covey user'"};
  if (right == table_right::admin)
    administered_ = table;
}

bool api_exchange::sees(const table_record& table) const {
  return is_visible(table, *who_, parts_.data);
}

void api_exchange::with_tables(std::vector<std::string> names,
                               tables_handler f) {
  names_ = std::move(names);
  handler_ = std::move(f);
  std::vector<table_ptr> tables;
  tables.reserve(names_.size());
  for (const auto& name : names_)
    if (!tables.emplace_back(parts_.tables.cached(name)))
      return reload_tables();
  start_attempt(std::move(tables));
}

bool api_exchange::has_current_tables() const {
  return attempt_ > (parts_.data.allows_stale_reads() ? 1U : 0U);
}

void api_exchange::start_attempt(std::vector<table_ptr> tables) {
  // Only the leader reports a table as missing.
  auto is_current
    = has_current_tables()
      || std::none_of(tables.begin(), tables.end(), [](const table_ptr& x) {
           return x != nullptr;
         });
  for (auto& table : tables) {
    if (!table || (!table->restored.is_in_progress && sees(*table)))
      continue;
    if (!is_current)
      return reload_tables();
    table = nullptr;
  }
  try {
    handler_(tables);
  } catch (const api_error& error) {
    if (is_current)
      return fail(error);
    reload_tables();
  }
}

void api_exchange::with_table(std::string name, table_right right,
                              std::function<void(const table_ptr&)> f) {
  require(name, right);
  std::vector<std::string> names;
  names.push_back(std::move(name));
  with_tables(std::move(names),
              [f = std::move(f)](const std::vector<table_ptr>& tables) {
                if (!tables.front())
                  throw missing_table();
                f(tables.front());
              });
}

void api_exchange::reload_tables() {
  if (++attempt_ >= max_attempts)
    return fail(error_of(refusal_of(refusal::outdated)));
  load_tables();
}

void api_exchange::load_tables() {
  auto distinct = names_;
  std::sort(distinct.begin(), distinct.end());
  distinct.erase(std::unique(distinct.begin(), distinct.end()), distinct.end());
  auto loaded = std::make_shared<std::map<std::string, table_ptr>>();
  auto on_failure = guard([this](const request_failure& failure) {
    fail(error_of(failure));
  });
  auto asks_leader = has_current_tables();
  for (const auto& name : distinct) {
    auto on_found = guard(
      [this, loaded, name, count = distinct.size()](const table_ptr& table) {
        loaded->emplace(name, table);
        if (loaded->size() < count)
          return;
        std::vector<table_ptr> tables;
        tables.reserve(names_.size());
        for (const auto& x : names_)
          tables.push_back(loaded->at(x));
        start_attempt(std::move(tables));
      });
    if (asks_leader)
      parts_.tables.load(name, on_found, on_failure);
    else
      parts_.tables.load_nearby(name, on_found, on_failure);
  }
}

void api_exchange::respond(json_writer&& out) {
  finish({200, out.take()});
}

void api_exchange::fail(const api_error& x) {
  finish(error_response(x));
}

void api_exchange::finish(api_response&& x) {
  x.administered.swap(administered_);
  if (auto done = std::exchange(done_, {}))
    done(std::move(x));
}

} // namespace covey::core::dynamodb
