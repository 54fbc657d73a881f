// The parameters that several table operations share.

#include "covey/core/dynamodb/api/tables/table_parameters.hpp"

namespace covey::core::dynamodb {

namespace {

/// The longest valid list defines the 167 key attributes of 25 indexes and
/// their table.
constexpr size_t max_list_length = 200;

stream_request read_stream(constraints& check, json_value x) {
  stream_request result;
  if (auto enabled = check.required(x.find("StreamEnabled"),
                                    "streamSpecification.streamEnabled"))
    result.is_enabled = enabled->as_bool();
  auto name = check.one_of(
    x.find("StreamViewType"), "streamSpecification.streamViewType",
    {"OLD_IMAGE", "KEYS_ONLY", "NEW_AND_OLD_IMAGES", "NEW_IMAGE"});
  for (auto view : {stream_view::keys_only, stream_view::new_image,
                    stream_view::old_image, stream_view::both_images})
    if (name == name_of(view))
      result.view = view;
  return result;
}

std::string read_kms_key(json_value x) {
  constraints check;
  auto type = check.one_of(x.find("SSEType"), "sSESpecification.sSEType",
                           {"AES256", "KMS"});
  auto key
    = check.text(x.find("KMSMasterKeyId"), "sSESpecification.kMSMasterKeyId", 0,
                 max_kms_key_length);
  check.finish();
  auto enabled = x.find("Enabled");
  if (!enabled || !enabled->as_bool()) {
    if (!type.empty())
      refuse_parameter("SSEType can not be specified if Enabled is false");
    if (!key.empty())
      refuse_parameter(
        "KMSMasterKeyId can not be specified if Enabled is false");
    return {};
  }
  if (type == "AES256")
    refuse_parameter("SSEType AES256 is not supported");
  if (type.empty() && !key.empty())
    refuse_parameter("SSEType KMS is required if KMSMasterKeyId is specified");
  return key.empty() ? std::string{default_kms_key} : key;
}

std::string read_table_class(json_value x) {
  auto name = x.as_string();
  if (name != "STANDARD" && name != "STANDARD_INFREQUENT_ACCESS")
    refuse("Invalid table-class parameter provided. Please try again with a "
           "valid table-class value: [STANDARD, STANDARD_INFREQUENT_ACCESS].");
  return std::string{name};
}

} // namespace

std::string required_table_name(json_value request) {
  auto name = request.find("TableName");
  if (!name)
    refuse("The parameter 'TableName' is required but was not present in the "
           "request");
  constraints check;
  auto result = check.table_name(name, "tableName");
  check.finish();
  return result;
}

std::string read_index_name(constraints& check, json_value owner,
                            const std::string& owner_path) {
  auto path = owner_path + ".indexName";
  return check.name(check.required(owner.find("IndexName"), path), path);
}

api_error no_such_table(const std::string& name) {
  return {not_found_error,
          "Requested resource not found: Table: " + name + " not found"};
}

void read_list(constraints& check, const constraints::parameter& list,
               const std::string& path,
               const std::function<void(json_value, const std::string&)>& f) {
  if (!list)
    return;
  if (list->what() == json_value::kind::array
      && list->size() > max_list_length) {
    check.add({}, path,
              "Member must have length less than or equal to "
                + std::to_string(max_list_length));
    check.finish();
  }
  size_t position = 0;
  list->for_each_element([&position, &path, &f](json_value x) {
    f(x, path + '.' + std::to_string(++position) + ".member");
  });
}

std::string_view name_of(stream_view x) {
  constexpr std::array<std::string_view, 4> names{
    "KEYS_ONLY", "NEW_IMAGE", "OLD_IMAGE", "NEW_AND_OLD_IMAGES"};
  return names.at(static_cast<size_t>(x));
}

table_options read_options(constraints& check, json_value request) {
  table_options result;
  if (auto mode = request.find("BillingMode"))
    result.is_on_demand
      = check.one_of(mode, "billingMode", {"PROVISIONED", "PAY_PER_REQUEST"})
        == "PAY_PER_REQUEST";
  result.throughput = read_throughput(check, request, {});
  if (auto stream = request.find("StreamSpecification"))
    result.stream = read_stream(check, *stream);
  check.finish();
  if (auto encryption = request.find("SSESpecification"))
    result.kms_key = read_kms_key(*encryption);
  if (auto name = request.find("TableClass"))
    result.table_class = read_table_class(*name);
  if (auto protection = request.find("DeletionProtectionEnabled"))
    result.is_protected = protection->as_bool();
  return result;
}

table_options read_overrides(constraints& check, json_value request) {
  json_writer out;
  out.begin_object();
  for (std::string name : {"BillingMode", "ProvisionedThroughput",
                           "OnDemandThroughput", "SSESpecification"})
    if (auto value = request.find(name + "Override"))
      out.name(name).raw(value->text());
  json_document renamed;
  return read_options(check, renamed.parse(out.end_object().take()));
}

void check_encryption(const std::string& kms_key, const store& data) {
  if (!kms_key.empty() && !data.has_encrypted_disks())
    refuse("Server-side encryption is not available, because covey does not "
           "encrypt data itself. Remove it from the request, or have an "
           "operator encrypt the nodes' volumes and set "
           "dynamodb.encrypted-disks");
}

void apply_options(table_settings& x, const table_options& options,
                   uint64_t now_ms) {
  if (options.is_on_demand.value_or(false) && !x.is_on_demand)
    x.on_demand_ms = now_ms;
  x.is_on_demand = options.is_on_demand.value_or(x.is_on_demand);
  change_capacity(x.throughput, options.throughput,
                  {{}, x.is_on_demand, now_ms});
  x.kms_key = options.kms_key.value_or(x.kms_key);
  x.table_class = options.table_class.value_or(x.table_class);
  x.is_protected = options.is_protected.value_or(x.is_protected);
}

} // namespace covey::core::dynamodb
