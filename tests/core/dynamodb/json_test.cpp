// Reading and writing JSON, and the constraints on parameters.

#define CAF_SUITE dynamodb.json

#include "covey/core/dynamodb/values/constraints.hpp"
#include "covey/core/dynamodb/values/json_writer.hpp"
#include "covey/tests/core/dynamodb/refusal.hpp"

#include <caf/test/unit_test.hpp>

namespace json_test {

using namespace covey::core::dynamodb;
using covey::test::refusal_of;

namespace {

std::string written(std::string_view x) {
  return json_writer{}.string(x).take();
}

bool is_malformed(std::string_view text) {
  return refusal_of([text] {
           json_document{}.parse(text);
         }).rfind("SerializationException: ", 0)
         == 0;
}

/// The error after `f` has checked the JSON value.
template <class F>
std::string violations(std::string_view text, F f) {
  json_document document;
  constraints checks;
  f(checks, document.parse(text));
  return refusal_of([&checks] {
    checks.finish();
  });
}

std::string violation(const std::string& value, const std::string& constraint) {
  return "ValidationException: 1 validation error detected: Value '" + value
         + "' at 'p' failed to satisfy constraint: Member must " + constraint;
}

} // namespace

CAF_TEST(the error for half of a surrogate pair names the cause) {
  auto error = covey::test::refusal_of([] {
    json_document{}.parse(R"(["\ud83d"])");
  });
  CAF_CHECK(error.find("unpaired surrogate") != std::string::npos);
}

CAF_TEST(null members are absent and the last duplicate wins) {
  json_document document;
  auto x = document.parse(R"({"a": 1, "b": null, "a": [2, "\u00e9"]})");
  CAF_CHECK(!x.find("b") && !x.find("c"));
  CAF_CHECK_EQUAL(x.find("a").value().text(), "[2,\"\xc3\xa9\"]");
  std::string names;
  x.for_each_member([&names](std::string_view name, json_value) {
    names += name;
  });
  CAF_CHECK_EQUAL(names, "aba");
  CAF_CHECK_EQUAL(x.size(), 3u);
}

CAF_TEST(integers drop their fraction and saturate) {
  json_document document;
  CAF_CHECK_EQUAL(document.parse("-2.9").as_integer(), -2);
  CAF_CHECK_EQUAL(document.parse("9007199254740993").as_integer(),
                  9007199254740993);
  CAF_CHECK_EQUAL(document.parse("9223372036854775808").as_integer(),
                  INT64_MAX);
  CAF_CHECK_EQUAL(document.parse("-1e300").as_integer(), INT64_MIN);
}

CAF_TEST(some strings are booleans) {
  json_document document;
  CAF_CHECK(document.parse(R"("True")").as_bool());
  CAF_CHECK(!document.parse(R"("0")").as_bool());
}

CAF_TEST(a value of the wrong type is a serialization error) {
  auto check = [](const char* text, auto member, const std::string& message) {
    json_document document;
    auto x = document.parse(text);
    CAF_CHECK_EQUAL(refusal_of([x, member] {
                      (x.*member)();
                    }),
                    "SerializationException: " + message);
  };
  check("1", &json_value::as_string,
        "NUMBER_VALUE cannot be converted to String");
  check("1.5", &json_value::as_bool,
        "DECIMAL_VALUE cannot be converted to Boolean");
  check("true", &json_value::as_integer,
        "TRUE_VALUE cannot be converted to Integer");
  check(R"("1")", &json_value::as_double,
        "STRING_VALUE cannot be converted to Double");
  check(R"("x")", &json_value::as_bool,
        "Unexpected token received from parser");
  check("[]", &json_value::as_string,
        "Unrecognized collection type class java.lang.String");
  check("{}", &json_value::as_string,
        "Start of structure or map found where not expected");
  check("1", &json_value::size, "Unexpected field type");
}

CAF_TEST(malformed text is refused) {
  for (auto text : {"", " ", "{", "{}{}", "[1,]", "\"\xff\"", R"("\ud800")"})
    CAF_CHECK(is_malformed(text));
  CAF_CHECK(is_malformed(std::string(300, '[') + std::string(300, ']')));
}

CAF_TEST(a document is usable after an error and after shrinking) {
  json_document document;
  refusal_of([&document] {
    document.parse("[");
  });
  std::string large(2'000'000, 'x');
  CAF_CHECK(document.parse(written(large)).as_string() == large);
  document.shrink();
  CAF_CHECK_EQUAL(document.parse("[1]").size(), 1u);
}

CAF_TEST(the writer inserts commas) {
  json_writer out;
  out.begin_object().name("a").begin_array().string("[").integer(INT64_MIN);
  out.begin_object().end_object().raw("null").end_array();
  out.name("b").boolean(true).name("c").real(2).name("d").real(0.5);
  out.name("e").timestamp(1'700'000'000'050).end_object();
  CAF_CHECK_EQUAL(out.take(),
                  R"({"a":["[",-9223372036854775808,{},null],"b":true,)"
                  R"("c":2.0,"d":0.5,"e":1700000000.050})");
}

CAF_TEST(every character survives at every offset) {
  std::vector<std::string> characters{"\xc3\xa9", "\xe2\x82\xac",
                                      "\xf0\x9f\x98\x80"};
  for (int i = 0; i < 128; ++i)
    characters.emplace_back(1, static_cast<char>(i));
  json_document document;
  for (const auto& character : characters)
    for (size_t offset = 0; offset <= 17; ++offset) {
      auto text = std::string(17, 'x').insert(offset, character);
      if (document.parse(written(text)).as_string() != text)
        CAF_FAIL(written(text));
    }
}

CAF_TEST(bytes that are not UTF8 are replaced) {
  CAF_CHECK_EQUAL(written("x\xffy\xe2\x82"), "\"x\uFFFDy\uFFFD\uFFFD\"");
}

CAF_TEST(an absent parameter violates only the requirement) {
  constraints checks;
  CAF_CHECK(checks.table_name(std::nullopt, "a").empty()
            && checks.name(std::nullopt, "a").empty()
            && checks.text({}, "a", 1, 2).empty()
            && checks.one_of({}, "a", {"X"}).empty()
            && !checks.integer({}, "a", 1));
  checks.length({}, "a", 1);
  checks.finish();
  checks.required({}, "a");
  checks.add("", "b", "Member must be odd");
  CAF_CHECK_EQUAL(
    refusal_of([&checks] {
      checks.finish();
    }),
    "ValidationException: 2 validation errors detected: Value null at 'a' "
    "failed to satisfy constraint: Member must not be null; Value at 'b' "
    "failed to satisfy constraint: Member must be odd");
}

CAF_TEST(a table is given by its name or its ARN) {
  std::string name;
  auto check = [&name](const std::string& text) {
    return violations(written(text), [&name](auto& checks, json_value x) {
      name = checks.table_name(x, "p");
    });
  };
  CAF_CHECK_EQUAL(check("arn:aws-cn:dynamodb:r:1:table/a.b-C_1"), "accepted");
  CAF_CHECK_EQUAL(name, "a.b-C_1");
  CAF_CHECK_EQUAL(check(std::string(255, 'n')), "accepted");
  CAF_CHECK_EQUAL(check(""),
                  violation("", "have length greater than or equal to 1"));
  CAF_CHECK_EQUAL(check("no"),
                  violation("no", "have length greater than or equal to 3"));
  for (auto text : {"a b", "arn:aws:s3:r:1:table/abc"})
    CAF_CHECK_EQUAL(
      check(text),
      violation(text, "satisfy regular expression pattern: [a-zA-Z0-9_.-]+"));
}

CAF_TEST(a violation names the value and the limit) {
  auto text = [](auto& checks, json_value x) {
    checks.text(x, "p", 1, 2);
  };
  CAF_CHECK_EQUAL(violations(R"("\u00e9\u00e9")", text), "accepted");
  CAF_CHECK_EQUAL(violations(R"("abc")", text),
                  violation("abc", "have length less than or equal to 2"));
  auto integer = [](auto& checks, json_value x) {
    checks.integer(x, "p", 1);
  };
  CAF_CHECK_EQUAL(violations("0", integer),
                  violation("0", "have value greater than or equal to 1"));
  auto one_of = [](auto& checks, json_value x) {
    checks.one_of(x, "p", {"B", "A"});
  };
  CAF_CHECK_EQUAL(violations(R"("a")", one_of),
                  violation("a", "satisfy enum value set: [B, A]"));
  auto length = [](auto& checks, json_value x) {
    checks.length(x, "p", 3);
  };
  CAF_CHECK_EQUAL(
    violations(R"({"a":["x",1],"b":{}})", length),
    violation("{a=[x, 1], b={}}", "have length greater than or equal to 3"));
}

CAF_TEST(the message stays short for many long violations) {
  auto error = violations(written(std::string(100'000, '!')),
                          [](auto& checks, json_value x) {
                            for (int i = 0; i < 100; ++i)
                              checks.name(x, "p");
                          });
  CAF_CHECK_EQUAL(error.rfind("ValidationException: 10 validation", 0), 0u);
  CAF_CHECK_LESS(error.size(), 11 * max_echoed_bytes);
}

} // namespace json_test
