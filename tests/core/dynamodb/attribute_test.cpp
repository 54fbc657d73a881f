// Items: their JSON form, their stored form, their size and their nesting.

#define CAF_SUITE dynamodb.attribute

#include "covey/core/dynamodb/values/attribute_json.hpp"
#include "covey/tests/core/dynamodb/refusal.hpp"

#include <caf/test/unit_test.hpp>

namespace attribute_test {

using namespace covey::core;
using namespace covey::core::dynamodb;
using namespace std::string_literals;
using covey::test::refusal_of;

namespace {

constexpr auto every_type
  = R"({"a":{"NULL":true},"b":{"BOOL":false},"c":{"N":"-1.5"},"d":{"S":""},)"
    R"("e":{"B":"AP8="},"f":{"NS":["-2","9","10"]},"g":{"SS":["","z","é"]},)"
    R"("h":{"BS":["AA==","/w=="]},"i":{"L":[{"BOOL":true},{"L":[]}]},)"
    R"("j":{"M":{"k":{"M":{}}}}})";

constexpr auto damaged = "InternalServerError: A stored item is damaged";

item item_of(std::string_view text) {
  return parse_item(json_document{}.parse(text));
}

attribute value_of(std::string_view text) {
  return parse_attribute(json_document{}.parse(text));
}

std::string error_of(std::string_view text) {
  return refusal_of([text] {
    value_of(text);
  });
}

template <class T>
std::string json_of(const T& x) {
  json_writer out;
  write_json(out, x);
  return out.take();
}

std::string stored(const item& x) {
  std::string result;
  byte_writer out{result};
  write_item(out, x);
  return result;
}

std::string read_error(std::string_view bytes) {
  byte_reader in{bytes};
  return refusal_of([&in] {
    read_item(in);
  });
}

std::string repeated(std::string_view x, size_t n) {
  std::string result;
  for (size_t i = 0; i < n; ++i)
    result += x;
  return result;
}

/// A string within lists and maps.
std::string nested(size_t levels) {
  if (levels == 1)
    return R"({"S":"x"})";
  return levels % 2 == 0 ? R"({"L":[)" + nested(levels - 1) + "]}"
                         : R"({"M":{"m":)" + nested(levels - 1) + "}}";
}

} // namespace

CAF_TEST(every type survives JSON and storage) {
  auto x = item_of(every_type);
  CAF_CHECK_EQUAL(json_of(x), every_type);
  auto bytes = stored(x);
  byte_reader in{bytes};
  CAF_CHECK(read_item(in) == x);
  CAF_CHECK(in.done());
}

CAF_TEST(a part of an item is read past attributes of every type) {
  auto x = item_of(every_type);
  set_attribute(x, "z", value_of(R"({"S":"last"})"));
  auto bytes = stored(x);
  for (const auto& wanted : x) {
    byte_reader in{bytes};
    auto part = read_part_of_item(in, {"A", wanted.name, wanted.name + "0"});
    CAF_CHECK(part == item{wanted});
  }
}

CAF_TEST(the stored form is as documented) {
  CAF_CHECK(stored(item_of(R"({"n":{"N":"1"},"id":{"S":"x"}})"))
            == "\x02\x02id\x03\x01x\x01n\x02\x04\x03\x82\x0b\x00"s);
}

CAF_TEST(equal values have equal bytes) {
  CAF_CHECK(stored(item_of(R"({"b":{"NS":["2","1.0"]},"a":{"S":"x"}})"))
            == stored(item_of(R"({"a":{"S":"x"},"b":{"NS":["1","0.2e1"]}})")));
  CAF_CHECK(!(value_of(R"({"S":"a"})") == value_of(R"({"B":"YQ=="})")));
}

CAF_TEST(null and unknown members are ignored and the last duplicate wins) {
  CAF_CHECK_EQUAL(
    json_of(
      item_of(R"({"a":{"S":"1"},"b":{"N":null,"X":1,"S":"2"},"a":{"S":"3"}})")),
    R"({"a":{"S":"3"},"b":{"S":"2"}})");
}

CAF_TEST(invalid values get the messages of DynamoDB) {
  auto invalid = "One or more parameter values were invalid: "s;
  auto one = ", must contain exactly one of the supported datatypes"s;
  const std::pair<std::string, std::string> cases[]{
    {"{}", "Supplied AttributeValue is empty" + one},
    {R"({"L":[null]})", "Supplied AttributeValue is empty" + one},
    {R"({"S":"","N":"1"})",
     "Supplied AttributeValue has more than one datatypes set" + one},
    {R"({"NULL":false})",
     invalid + "Null attribute value types must have the value of true"},
    {R"({"SS":[]})", invalid + "An string set  may not be empty"},
    {R"({"NS":[]})", invalid + "An number set  may not be empty"},
    {R"({"BS":[]})", invalid + "Binary sets should not be empty"},
    {R"({"SS":["y","x","y"]})",
     invalid + "Input collection [y, x, y] contains duplicates."},
    {R"({"NS":["10","1e1"]})", "Input collection contains duplicates"},
    {R"({"BS":["AA==","AA=="]})",
     invalid + "Input collection [AA==, AA==]of type BS contains duplicates."},
    {R"({"M":{"":{"S":""}}})", invalid + "Empty attribute name"},
    {R"({"M":{")" + std::string(65'536, 'n') + R"(":{"S":""}}})",
     invalid + "Attribute name is too large, must be less than 65536 bytes"},
  };
  for (const auto& [text, message] : cases)
    CAF_CHECK_EQUAL(error_of(text), "ValidationException: " + message);
}

CAF_TEST(values of the wrong shape are serialization errors) {
  const std::pair<std::string, std::string> cases[]{
    {"1", "Unexpected value type in payload"},
    {R"({"N":1})", "NUMBER_VALUE cannot be converted to String"},
    {R"({"SS":"a"})", "Unexpected field type"},
    {R"({"L":{}})", "Start of structure or map found where not expected"},
    {R"({"B":1})", "only base-64-encoded strings are convertible to bytes"},
    {R"({"B":"AA"})",
     "Base64 encoded length is expected a multiple of 4 bytes but found: 2"},
    {R"({"BS":["A!=="]})", "Invalid last non-pad Base64 character dectected"},
  };
  for (const auto& [text, message] : cases)
    CAF_CHECK_EQUAL(error_of(text), "SerializationException: " + message);
}

CAF_TEST(a value has at most 32 levels) {
  auto message
    = "ValidationException: Nesting Levels have exceeded supported limits: "
      "Attributes in the item have nested levels beyond supported limit"s;
  auto x = item_of(R"({"a":)" + nested(32) + "}");
  CAF_CHECK(!is_too_deep(x));
  CAF_CHECK(is_too_deep({{"b", {attribute_type::map, {}, {}, x}}}));
  CAF_CHECK_EQUAL(error_of(nested(33)), message);
  CAF_CHECK_EQUAL(error_of(nested(100)), message);
}

CAF_TEST(sizes follow the rules of DynamoDB) {
  const std::pair<const char*, size_t> cases[]{
    {R"({"NULL":true})", 1},
    {R"({"BOOL":false})", 1},
    {R"({"S":"aé"})", 3},
    {R"({"B":"AP8="})", 2},
    {R"({"NS":["1","123"]})", 5},
    {R"({"SS":["","ab"]})", 2},
    {R"({"L":[]})", 3},
    {R"({"L":[{"S":"ab"},{"NULL":true}]})", 8},
    {R"({"M":{"key":{"S":"ab"}}})", 9},
  };
  for (const auto& [text, size] : cases)
    CAF_CHECK_EQUAL(size_of(value_of(text)), size);
  CAF_CHECK_EQUAL(size_of(item_of(R"({"id":{"S":"abc"},"n":{"N":"0"}})")), 7u);
}

CAF_TEST(attributes stay sorted by name as they are set) {
  item x;
  for (auto name : {"é", "b", "a", "b"})
    set_attribute(x, name, {attribute_type::string, std::to_string(x.size())});
  CAF_CHECK_EQUAL(json_of(x), R"({"a":{"S":"2"},"b":{"S":"3"},"é":{"S":"0"}})");
  CAF_CHECK(find_attribute(x, "b") == &x[1].value);
  CAF_CHECK(find_attribute(x, "ab") == nullptr);
}

CAF_TEST(a large item in descending order is sorted) {
  json_writer out;
  out.begin_object();
  for (int i = 99'999; i >= 50'000; --i)
    out.name(std::to_string(i)).raw(R"({"NULL":true})");
  auto x = item_of(out.end_object().take());
  CAF_REQUIRE_EQUAL(x.size(), 50'000u);
  CAF_CHECK_EQUAL(x.front().name, "50000");
}

CAF_TEST(more members than an item can hold are refused) {
  CAF_CHECK_EQUAL(
    error_of(R"({"SS":[)" + repeated(R"("",)", max_item_bytes + 1) + R"(""]})"),
    "ValidationException: Item size has exceeded the maximum allowed size");
}

CAF_TEST(damaged bytes are an internal error) {
  auto bytes = stored(item_of(every_type));
  for (size_t n = 0; n < bytes.size(); ++n)
    CAF_CHECK_EQUAL(read_error(bytes.substr(0, n)), damaged);
  for (const auto& x : {
         "\x01\x01x\x0a"s,                // an unknown type
         "\x01\x01x\x01\x02"s,            // a boolean of 2
         "\x01\x01x\x02\x01\x03"s,        // an incomplete number
         "\x01\x01x\x06\x00"s,            // an empty set
         "\x01\x01x\x06\x02\x01y\x01y"s,  // a duplicate member
         "\x02\x01y\x00\x01x\x00"s,       // names out of order
         "\xff\xff\xff\xff\xff\xff\x7f"s, // a count beyond the bytes
         "\x01\x01x" + repeated("\x08\x01", 100'000) + '\0',
       })
    CAF_CHECK_EQUAL(read_error(x), damaged);
}

} // namespace attribute_test
