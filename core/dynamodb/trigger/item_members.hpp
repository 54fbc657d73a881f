// Writes the attributes of the items that a trigger stores.

#pragma once

#include "covey/core/dynamodb/values/json_writer.hpp"

namespace covey::core::dynamodb {

inline void write_text_attribute(json_writer& out, std::string_view name,
                                 std::string_view x) {
  out.name(name).begin_object().name("S").string(x).end_object();
}

inline void write_number_attribute(json_writer& out, std::string_view name,
                                   uint64_t x) {
  out.name(name).begin_object().name("N").string(std::to_string(x));
  out.end_object();
}

} // namespace covey::core::dynamodb
