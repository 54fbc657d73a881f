#include "covey/core/dynamodb/trigger/lambda_event.hpp"

#include "covey/core/dynamodb/values/json_writer.hpp"

#include <algorithm>

namespace covey::core::dynamodb {

namespace {

json_value record_member(json_value object, std::string_view name) {
  auto result = object.find(name);
  if (!result)
    refuse("a stream record has no " + std::string{name});
  return *result;
}

/// Lambda spells these names differently from GetRecords.
void write_identity(json_writer& out, json_value identity) {
  out.begin_object();
  identity.for_each_member([&out](std::string_view name, json_value x) {
    if (name == "Type")
      name = "type";
    else if (name == "PrincipalId")
      name = "principalId";
    out.name(name).raw(x.text());
  });
  out.end_object();
}

} // namespace

event_record event_record_of(json_value record, std::string_view stream_arn) {
  constexpr double max_time_s = 1e12;
  auto change = record_member(record, "dynamodb");
  auto time_s
    = record_member(change, "ApproximateCreationDateTime").as_double();
  json_writer out;
  out.begin_object();
  record.for_each_member([&out](std::string_view name, json_value x) {
    if (name == "userIdentity" && x.what() == json_value::kind::object)
      write_identity(out.name(name), x);
    else
      out.name(name).raw(x.text());
  });
  out.name("eventSourceARN").string(stream_arn).end_object();
  return {std::string{record_member(change, "SequenceNumber").as_string()},
          static_cast<uint64_t>(std::clamp(time_s, 0.0, max_time_s) * 1000),
          out.take()};
}

} // namespace covey::core::dynamodb
