#include "covey/client/dynamodb/remote_table.hpp"

#include "covey/client/common/report.hpp"
#include "covey/client/dynamodb/stream_reader.hpp"
#include "covey/core/dynamodb/client/copied_items.hpp"
#include "covey/core/dynamodb/client/response_members.hpp"
#include "covey/core/dynamodb/values/json_writer.hpp"

namespace covey::client {

namespace {

namespace ddb = core::dynamodb;

/// A table has at most 50 tags.
constexpr int max_tag_pages = 50;

ddb::json_writer request_for_table(const std::string& name) {
  ddb::json_writer out;
  out.begin_object().name("TableName").string(name);
  return out;
}

} // namespace

std::string remote_table::title() const {
  return "table " + name_ + " at " + endpoint().urls.front();
}

std::optional<remote_table::definition> remote_table::find() {
  auto retries = endpoint().retries();
  auto response
    = link_.call("DescribeTable", request_for_table(name_).end_object().take(),
                 retries, has_responded_);
  has_responded_ = true;
  if (response.error_type == "ResourceNotFoundException")
    return std::nullopt;
  if (!response.ok())
    throw error_of(endpoint(), "DescribeTable", response);
  return ddb::parse_table_definition(std::move(response.text));
}

remote_table::definition remote_table::wait_until(
  const std::function<bool(const definition&)>& is_ready) {
  for (auto retries = endpoint().retries();;) {
    // AWS may not describe a table for a few seconds after its creation.
    auto table = find();
    if (table && is_ready(*table))
      return *table;
    if (!retries.pause())
      throw tool_error{title() + " is " + (table ? table->status : "missing")
                       + "; repeat the command when it is ready"};
  }
}

remote_table::definition remote_table::describe() {
  auto table = find();
  if (!table || table->status == "DELETING")
    throw tool_error{title() + " does not exist in region " + endpoint().region
                       + "; check the name, the URL and the region",
                     tool_error::kind::rejected};
  if (table->status != "CREATING")
    return *table;
  return wait_until([](const definition& x) {
    return x.status != "CREATING";
  });
}

bool remote_table::has_items() {
  auto out = request_for_table(name_);
  out.name("Limit").integer(1).name("ConsistentRead").boolean(true);
  auto start = out.take();
  for (std::string more;;) {
    auto response = link_.require("Scan", start + more + '}');
    ddb::json_document document;
    auto root = document.parse(response.text);
    if (ddb::required_member(root, "Items").size() != 0)
      return true;
    auto last = root.find("LastEvaluatedKey");
    if (!last || last->size() == 0)
      return false;
    more = ",\"ExclusiveStartKey\":" + last->text();
  }
}

std::string remote_table::current_item(const std::string& key) {
  // A batch fails rather than leave all its keys unprocessed.
  auto response
    = link_.require("BatchGetItem", ddb::batch_get_request(name_, {key}));
  ddb::json_document document;
  auto root = document.parse(response.text);
  if (auto left = root.find("UnprocessedKeys"); left && left->size() != 0)
    throw error_of(
      endpoint(), "BatchGetItem",
      {dynamodb_response::kind::transient, "a key is unprocessed"});
  std::string result;
  ddb::required_member(root, "Responses")
    .for_each_member([&result](std::string_view, ddb::json_value items) {
      items.for_each_element([&result](ddb::json_value x) {
        result = x.text();
      });
    });
  return result;
}

std::optional<std::string> remote_table::try_call(std::string_view operation,
                                                  const std::string& body) {
  auto response = link_.call(operation, body);
  if (response.ok())
    return std::move(response.text);
  if (response.what == dynamodb_response::kind::refused
      && response.error_type != "AccessDeniedException")
    return std::nullopt;
  throw error_of(endpoint(), operation, response);
}

std::optional<ddb::tag_list> remote_table::tags(const std::string& arn) {
  ddb::tag_list result;
  std::string token;
  for (int page = 0; page < max_tag_pages; ++page) {
    ddb::json_writer out;
    out.begin_object().name("ResourceArn").string(arn);
    if (!token.empty())
      out.name("NextToken").string(token);
    auto response = try_call("ListTagsOfResource", out.end_object().take());
    if (!response)
      break;
    token = ddb::parse_tag_page(*response, result);
    if (token.empty())
      return result;
  }
  return std::nullopt;
}

std::string remote_table::ttl_attribute() {
  auto response = try_call("DescribeTimeToLive",
                           request_for_table(name_).end_object().take());
  return response ? ddb::parse_ttl_attribute(*response) : "";
}

void remote_table::create(const std::string& request) {
  auto response = link_.call("CreateTable", request);
  // The response of an earlier attempt may have been lost.
  if (!response.ok() && response.error_type != "ResourceInUseException")
    throw error_of(endpoint(), "CreateTable", response);
  if (!response.ok() && !find())
    throw error_of(endpoint(), "CreateTable", response);
  wait_until([](const definition& x) {
    return x.status != "CREATING";
  });
}

void remote_table::enable_ttl(const std::string& attribute) {
  auto out = request_for_table(name_);
  out.name("TimeToLiveSpecification").begin_object();
  out.name("Enabled").boolean(true).name("AttributeName").string(attribute);
  auto response
    = link_.call("UpdateTimeToLive", out.end_object().end_object().take());
  if (!response.ok() && ttl_attribute() != attribute)
    throw error_of(endpoint(), "UpdateTimeToLive", response);
}

std::string remote_table::enable_stream(const std::string& view) {
  auto out = request_for_table(name_);
  out.name("StreamSpecification").begin_object();
  out.name("StreamEnabled").boolean(true).name("StreamViewType").string(view);
  auto response
    = link_.call("UpdateTable", out.end_object().end_object().take());
  if (!response.ok() && describe().stream_view != view)
    throw error_of(endpoint(), "UpdateTable", response);
  auto is_enabled = [this](const definition& x) {
    return !x.stream_arn.empty()
           && !list_stream_shards(link_, x.stream_arn).is_enabling;
  };
  return wait_until(is_enabled).stream_arn;
}

} // namespace covey::client
