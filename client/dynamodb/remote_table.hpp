// The operations on one table of an endpoint that a table copy needs.

#pragma once

#include "covey/client/dynamodb/dynamodb_connection.hpp"
#include "covey/core/dynamodb/client/table_definition.hpp"

namespace covey::client {

/// Failures throw a `tool_error`, and malformed responses an `api_error`.
class remote_table {
public:
  using definition = core::dynamodb::table_definition;

  remote_table(dynamodb_endpoint endpoint, std::string name)
    : link_(std::move(endpoint)), name_(std::move(name)) {}

  /// The URL has worked before, so even the first call outlasts an outage.
  void confirm_endpoint() {
    has_responded_ = true;
  }
  /// Nothing if the table does not exist.
  std::optional<definition> find();
  /// Waits while the table is being created. It must exist.
  definition describe();
  bool has_items();
  /// The JSON of the item, or an empty text if there is none.
  std::string current_item(const std::string& key);
  /// These two return nothing if the endpoint lacks the operation.
  std::optional<core::dynamodb::tag_list> tags(const std::string& arn);
  /// Empty if TTL is off.
  std::string ttl_attribute();

  void create(const std::string& request);
  void enable_ttl(const std::string& attribute);
  /// Returns when the stream records writes.
  /// Returns the stream's ARN.
  std::string enable_stream(const std::string& view);

  dynamodb_connection& link() {
    return link_;
  }
  const dynamodb_endpoint& endpoint() const {
    return link_.endpoint();
  }
  const std::string& name() const {
    return name_;
  }
  /// Such as "table Orders at http://127.0.0.1:8000".
  std::string title() const;

private:
  /// Nothing if the endpoint lacks the operation.
  std::optional<std::string> try_call(std::string_view operation,
                                      const std::string& body);
  definition wait_until(const std::function<bool(const definition&)>& is_ready);

  dynamodb_connection link_;
  std::string name_;
  bool has_responded_ = false;
};

} // namespace covey::client
