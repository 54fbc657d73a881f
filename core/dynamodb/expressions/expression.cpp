// Document paths, and the form in which compiled expressions travel.

#include "covey/core/dynamodb/expressions/expression.hpp"

#include "covey/core/dynamodb/expressions/operators.hpp"
#include "covey/core/dynamodb/values/api_error.hpp"

#include <algorithm>

namespace covey::core::dynamodb {

namespace {

void require_intact_expression(bool condition) {
  if (!condition)
    throw api_error{"InternalServerError", "A compiled expression is damaged"};
}

/// Each step is its index plus 1, or 0 and its name.
void write_path(byte_writer& out, const document_path& path) {
  out.varint(path.size());
  for (const auto& step : path) {
    out.varint(step.index ? uint64_t{*step.index} + 1 : 0);
    if (!step.index)
      out.bytes(step.name);
  }
}

document_path read_path(byte_reader& in) {
  document_path result;
  for (auto n = in.varint(); n > 0; --n) {
    auto tag = in.varint();
    auto& step = result.emplace_back();
    if (tag == 0)
      step.name = in.bytes();
    else
      step.index = static_cast<uint32_t>(tag - 1);
    require_intact_expression(in.ok() && tag <= uint64_t{UINT32_MAX} + 1);
  }
  require_intact_expression(!result.empty() && !result.front().index);
  return result;
}

void read_nested(byte_reader& in, expression& x, size_t depth) {
  using kind = expression::kind;
  x.what = static_cast<kind>(in.u8());
  require_intact_expression(in.ok() && x.what <= kind::negation
                            && depth <= max_expression_depth);
  if (x.what == kind::value) {
    x.value = read_attribute(in);
  } else if (x.what == kind::path) {
    x.path = read_path(in);
  } else {
    auto n = in.varint();
    require_intact_expression(takes_operands(x.what, n));
    for (; n > 0; --n)
      read_nested(in, x.operands.emplace_back(), depth + 1);
  }
}

} // namespace

bool operator==(const path_step& x, const path_step& y) {
  return x.index == y.index && (x.index || x.name == y.name);
}

bool operator<(const path_step& x, const path_step& y) {
  return x.index || y.index ? x.index < y.index : x.name < y.name;
}

std::string describe_path(const document_path& path) {
  std::string result = "[";
  for (const auto& step : path) {
    if (&step != path.data())
      result += ", ";
    result += step.index ? '[' + std::to_string(*step.index) + ']' : step.name;
  }
  return result + ']';
}

void refuse_expression(std::string_view parameter, const std::string& reason) {
  refuse("Invalid " + std::string{parameter} + ": " + reason);
}

void write_expression(byte_writer& out, const expression& x) {
  out.u8(static_cast<uint8_t>(x.what));
  if (x.what == expression::kind::value) {
    write_attribute(out, x.value);
  } else if (x.what == expression::kind::path) {
    write_path(out, x.path);
  } else {
    out.varint(x.operands.size());
    for (const auto& operand : x.operands)
      write_expression(out, operand);
  }
}

void write_update(byte_writer& out, const update_expression& x) {
  out.varint(x.size());
  for (const auto& action : x) {
    out.u8(static_cast<uint8_t>(action.what));
    out.u8(action.is_legacy ? 1 : 0);
    write_path(out, action.path);
    if (action.what != update_action::kind::remove)
      write_expression(out, action.operand);
  }
}

expression read_expression(byte_reader& in) {
  expression result;
  read_nested(in, result, 1);
  return result;
}

update_expression read_update(byte_reader& in) {
  using kind = update_action::kind;
  update_expression result;
  for (auto n = in.varint(); n > 0; --n) {
    auto& action = result.emplace_back();
    action.what = static_cast<kind>(in.u8());
    action.is_legacy = in.u8() != 0;
    require_intact_expression(action.what <= kind::subtract);
    action.path = read_path(in);
    if (action.what != kind::remove)
      read_nested(in, action.operand, 1);
  }
  require_intact_expression(in.ok());
  return result;
}

void for_each_path(const expression& x,
                   const std::function<void(const document_path&)>& f) {
  if (x.what == expression::kind::path)
    f(x.path);
  for (const auto& operand : x.operands)
    for_each_path(operand, f);
}

std::vector<std::string> attribute_names_in(const expression& x) {
  std::vector<std::string> result;
  for_each_path(x, [&result](const document_path& path) {
    result.push_back(path.front().name);
  });
  std::sort(result.begin(), result.end());
  result.erase(std::unique(result.begin(), result.end()), result.end());
  return result;
}

} // namespace covey::core::dynamodb
