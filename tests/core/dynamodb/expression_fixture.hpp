// Requests, items and errors as text, for the tests of expressions.

#pragma once

#include "covey/core/dynamodb/expressions/expression_parser.hpp"
#include "covey/core/dynamodb/values/attribute_json.hpp"

#include <algorithm>

namespace covey::test {

/// JSON in which single quotes stand for double quotes.
class quoted_json {
public:
  explicit quoted_json(std::string text) {
    std::replace(text.begin(), text.end(), '\'', '"');
    root = document_.parse(text);
  }

  core::dynamodb::json_value root;

private:
  core::dynamodb::json_document document_;
};

inline core::dynamodb::item item_from(const std::string& text) {
  return core::dynamodb::parse_item(quoted_json{text}.root);
}

inline std::string quoted_text(const core::dynamodb::item& x) {
  core::dynamodb::json_writer out;
  write_json(out, x);
  auto result = out.take();
  std::replace(result.begin(), result.end(), '"', '\'');
  return result;
}

/// The text of the error that `f` throws, or empty.
template <class F>
std::string error_text(F f) {
  try {
    f();
    return {};
  } catch (const core::dynamodb::api_error& error) {
    return error.text;
  }
}

/// `count` copies of `term`, in each of which "@" becomes its number.
inline std::string repeated(size_t count, const std::string& term,
                            const std::string& separator = {}) {
  std::string result;
  for (size_t i = 0; i < count; ++i) {
    auto copy = term;
    if (auto at = copy.find('@'); at != std::string::npos)
      copy.replace(at, 1, std::to_string(i));
    result += (i == 0 ? "" : separator) + copy;
  }
  return result;
}

/// A new parser of a request that has a placeholder for each type.
inline core::dynamodb::expression_parser sample_parser() {
  static const quoted_json request{R"({
    'FilterExpression': '',
    'ExpressionAttributeNames': {'#w': 'word', '#dotted': 'doc.x'},
    'ExpressionAttributeValues': {
      ':1': {'N': '1'}, ':2': {'N': '2'}, ':3': {'N': '3'}, ':10': {'N': '1e1'},
      ':huge': {'N': '1e60'}, ':a': {'S': 'a'}, ':pe': {'S': 'pe'},
      ':ear': {'S': 'ear'}, ':NS': {'S': 'NS'}, ':b': {'B': 'AP8='},
      ':yes': {'BOOL': true}, ':nil': {'NULL': true},
      ':ss': {'SS': ['b', 'a']}, ':ns': {'NS': ['2', '3']},
      ':l': {'L': [{'N': '1'}]}, ':m': {'M': {'x': {'N': '1'}}}}})"};
  return core::dynamodb::expression_parser{request.root};
}

} // namespace covey::test
