// The fields that each table operation knows. DynamoDB keeps adding fields, and
// a client that sends a newer one must not believe that it took effect.

#pragma once

#include "covey/core/dynamodb/values/json_value.hpp"

#include <vector>

namespace covey::core::dynamodb {

struct request_field {
  std::string_view name;
  /// Of its object, or of each object in its list. Empty for other values.
  std::vector<request_field> members{};
  /// If it is set, the field is refused with this advice.
  std::string_view advice{};
};

using field_list = std::vector<request_field>;

/// Null for the operations on items and streams, which ignore other fields.
const field_list* fields_of(std::string_view operation);

/// Throws a ValidationException that names the first field, at any depth, that
/// is not `known`. A null or an empty list asks for nothing, and is accepted.
/// The types of values are left to the operation.
void refuse_other_fields(json_value request, const field_list& known);

} // namespace covey::core::dynamodb
