#include "covey/core/dynamodb/trigger/lambda_event.hpp"

#include "covey/core/dynamodb/values/json_value.hpp"
#include "covey/core/dynamodb/values/json_writer.hpp"

namespace covey::core::dynamodb {

namespace {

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

void convert_for_lambda(std::vector<received_record>& records,
                        std::string_view stream_arn) {
  json_document document;
  for (auto& record : records) {
    json_writer out;
    out.begin_object();
    document.parse(record.json)
      .for_each_member([&out](std::string_view name, json_value x) {
        if (name == "userIdentity" && x.what() == json_value::kind::object)
          write_identity(out.name(name), x);
        else
          out.name(name).raw(x.text());
      });
    out.name("eventSourceARN").string(stream_arn);
    record.json = out.end_object().take();
  }
}

} // namespace covey::core::dynamodb
