// Compiled expressions. Placeholders are resolved, and legacy parameters and
// PartiQL compile to the same forms.

#pragma once

#include "covey/core/dynamodb/values/attribute.hpp"

#include <functional>

namespace covey::core::dynamodb {

struct path_step {
  /// Unused with an `index`.
  std::string name{};
  std::optional<uint32_t> index{};
};

/// Not empty, and begins with a name.
using document_path = std::vector<path_step>;

bool operator==(const path_step& x, const path_step& y);
/// Names sort as an item's attributes do, and before all indexes.
bool operator<(const path_step& x, const path_step& y);
/// As in DynamoDB's errors: "[a, [1], b]".
std::string describe_path(const document_path& path);

/// An operand or a condition.
struct expression {
  /// DO NOT REORDER: the numbers travel.
  enum class kind : uint8_t {
    // Operands.
    value = 0,
    path = 1,
    size = 2,
    if_not_exists = 3,
    list_append = 4,
    plus = 5,
    minus = 6,
    // Conditions.
    equal = 7,
    not_equal = 8,
    less = 9,
    less_or_equal = 10,
    greater = 11,
    greater_or_equal = 12,
    /// The operand, the low bound and the high bound.
    between = 13,
    /// The operand, and then the candidates.
    in = 14,
    exists = 15,
    not_exists = 16,
    /// The path, and a string with the name of the type.
    has_type = 17,
    begins_with = 18,
    contains = 19,
    /// These two have two or more operands.
    all_of = 20,
    any_of = 21,
    negation = 22,
  };

  kind what = kind::value;
  /// Only of the kind `value`.
  attribute value{};
  /// Only of the kind `path`.
  document_path path{};
  std::vector<expression> operands{};
};

struct update_action {
  /// DO NOT REORDER: the numbers travel.
  enum class kind : uint8_t {
    set = 0,
    remove = 1,
    /// To a number or set; the legacy form also appends to a list.
    add = 2,
    /// DELETE from a set.
    subtract = 3,
  };

  kind what = kind::set;
  document_path path{};
  /// Unused for `remove`.
  expression operand{};
  /// From AttributeUpdates, whose errors have other texts.
  bool is_legacy = false;
};

/// The paths do not overlap.
using update_expression = std::vector<update_action>;
/// The paths do not overlap.
using projection = std::vector<document_path>;

/// Of a compiled expression. Parsers refuse more, so recursion is bounded.
inline constexpr size_t max_expression_depth = 320;
/// Of the names and values in one request, also after substitution.
inline constexpr size_t max_substituted_bytes = size_t{2} << 20;

/// Throws a ValidationException: "Invalid `parameter`: `reason`".
[[noreturn]] void refuse_expression(std::string_view parameter,
                                    const std::string& reason);

void write_expression(byte_writer& out, const expression& x);
void write_update(byte_writer& out, const update_expression& x);
/// These throw an InternalServerError for damaged bytes.
expression read_expression(byte_reader& in);
update_expression read_update(byte_reader& in);

/// Visits every path of the expression.
void for_each_path(const expression& x,
                   const std::function<void(const document_path&)>& f);
/// The attributes that the expression reads, sorted, and each once.
std::vector<std::string> attribute_names_in(const expression& x);

} // namespace covey::core::dynamodb
