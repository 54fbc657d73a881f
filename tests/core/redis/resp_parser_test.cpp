// The Redis protocol as it comes: whole, in pieces, and wrong.

#define CAF_SUITE core.resp_parser

#include "covey/core/redis/function_catalog.hpp"
#include "covey/core/redis/glob.hpp"
#include "covey/core/redis/resp_parser.hpp"

#include <caf/test/unit_test.hpp>

#include <random>

namespace resp_parser_test {

using namespace covey::core;

namespace {

using outcome = resp_parser::outcome;
using arguments = std::vector<std::string>;

bool matches(std::string_view pattern, std::string_view text) {
  return bounded_glob{}.matches(pattern, text);
}

/// Feeds `text` in pieces of `size`, and returns all commands, or the error.
std::vector<arguments> parse(const std::string& text, size_t size,
                             std::string* error = nullptr) {
  resp_parser parser{{100, 1000, 2000, 3000}};
  std::vector<arguments> result;
  std::string held;
  for (size_t i = 0; i < text.size(); i += size) {
    held += text.substr(i, size);
    std::string_view rest = held;
    for (auto found = parser.next(rest); found != outcome::more;
         found = parser.next(rest)) {
      if (found == outcome::error) {
        if (error != nullptr)
          *error = parser.error;
        return result;
      }
      if (found == outcome::refused)
        result.push_back({parser.error});
      else
        result.push_back(std::move(parser.arguments));
    }
    held = rest;
  }
  return result;
}

std::string error_of(const std::string& text) {
  std::string result;
  parse(text, text.size(), &result);
  return result;
}

} // namespace

CAF_TEST(the header of a library is split as an inline command is) {
  auto name_in = [](const std::string& header) {
    function_library x;
    x.source = header + "\nreturn";
    auto error = read_library_header(x);
    return error.is_error() ? error.text : x.name;
  };
  CAF_CHECK_EQUAL(name_in("#!lua name=\"a\"\r"), "a");
  CAF_CHECK_EQUAL(name_in("#!lua\t'name=b'\t"), "b");
  CAF_CHECK_EQUAL(name_in("#!lua name=\"a"), "ERR Invalid library metadata");
  CAF_CHECK_EQUAL(name_in("#!"), "ERR Library name was not given");
}

CAF_TEST(commands come whole and in pieces) {
  std::string text = "*2\r\n$3\r\nGET\r\n$5\r\na\r\nb\n\r\nPING\r\n\r\n"
                     "*0\r\n*1\r\n$0\r\n\r\nset  k \"a \\x41\\n\" 'b\\'c'\n";
  std::vector<arguments> expected{
    {"GET", "a\r\nb\n"}, {"PING"}, {""}, {"set", "k", "a A\n", "b'c"}};
  for (size_t size = 1; size <= text.size(); ++size)
    CAF_CHECK(parse(text, size) == expected);
}

CAF_TEST(a large argument leaves the input as it arrives) {
  std::string value;
  while (value.size() < 1'000'000)
    value += std::to_string(value.size());
  auto text = "*3\r\n$3\r\nSET\r\n$" + std::to_string(value.size()) + "\r\n"
              + value + "\r\n$1\r\na\r\n";
  // The last size ends a piece between the two bytes of the line end.
  for (size_t size : {size_t{4093}, size_t{300'000}, text.size() - 8}) {
    resp_parser parser{{}};
    std::string held;
    auto found = outcome::more;
    for (size_t i = 0; i < text.size(); i += size) {
      held += text.substr(i, size);
      std::string_view rest = held;
      found = parser.next(rest);
      held.erase(0, held.size() - rest.size());
      CAF_REQUIRE_LESS(held.size(), 300'000U);
    }
    CAF_CHECK(found == outcome::command);
    CAF_CHECK((parser.arguments == arguments{"SET", value, "a"}));
    CAF_CHECK_GREATER(parser.memory_bytes(), value.size());
  }
}

CAF_TEST(an argument that is too large costs its command alone) {
  auto text = "*3\r\n$3\r\nSET\r\n$1001\r\n" + std::string(1001, '\n')
              + "\r\n$1\r\na\r\nPING\r\n*1\r\n$2000\r\n"
              + std::string(2000, '*') + "\r\nPING\r\n";
  std::vector<arguments> expected{{"ERR an argument is too large: 1001 bytes, "
                                   "the limit is 1000 (limits.value-bytes)"},
                                  {"PING"},
                                  {"ERR an argument is too large: 2000 bytes, "
                                   "the limit is 1000 (limits.value-bytes)"},
                                  {"PING"}};
  for (size_t size : {1, 7, 500, 5000})
    CAF_CHECK(parse(text, size) == expected);
}

CAF_TEST(what is no command is refused) {
  CAF_CHECK_EQUAL(error_of("*101\r\n"),
                  "ERR Protocol error: invalid multibulk length");
  CAF_CHECK_EQUAL(error_of("*x\r\n"),
                  "ERR Protocol error: invalid multibulk length");
  CAF_CHECK_EQUAL(error_of("*1\r\n:5\r\n"),
                  "ERR Protocol error: expected '$', got ':'");
  CAF_CHECK_EQUAL(error_of("*1\r\n$3001\r\n"),
                  "ERR Protocol error: invalid bulk length");
  CAF_CHECK_EQUAL(error_of("*1\r\n$-1\r\n"),
                  "ERR Protocol error: invalid bulk length");
  CAF_CHECK_EQUAL(error_of("get \"a\r\n"),
                  "ERR Protocol error: unbalanced quotes in request");
  CAF_CHECK_EQUAL(error_of(std::string(70'000, 'a')),
                  "ERR Protocol error: too big inline request");
  auto big = "$1000\r\n" + std::string(1000, 'x') + "\r\n";
  CAF_CHECK_EQUAL(error_of("*3\r\n" + big + big + big),
                  "ERR Protocol error: too big multibulk request");
  CAF_CHECK_EQUAL(error_of("*" + std::string(40, '1')),
                  "ERR Protocol error: invalid multibulk length");
}

CAF_TEST(damaged commands end) {
  std::mt19937 random{1};
  std::string sound = "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$2\r\nbc\r\n";
  for (int i = 0; i < 20'000; ++i) {
    auto text = sound + sound;
    for (auto n = random() % 4; n > 0; --n)
      text[random() % text.size()] = "*$\r\n0123456789-x\""[random() % 17];
    parse(text, 1 + random() % text.size());
  }
}

CAF_TEST(patterns) {
  CAF_CHECK(matches("*", ""));
  CAF_CHECK(matches("h?llo", "hello"));
  CAF_CHECK(matches("h[a-e]llo", "hello"));
  CAF_CHECK(!matches("h[^e]llo", "hello"));
  CAF_CHECK(matches("a\\*b", "a*b"));
  CAF_CHECK(!matches("a\\*b", "axb"));
  CAF_CHECK(matches("*a*b*c", "xxaxbxxbc"));
  CAF_CHECK(!matches("a", "ab"));
  CAF_CHECK(!matches("ab", "a"));
  CAF_CHECK_EQUAL(fixed_prefix("user:*"), "user:");
  // Not exponential.
  CAF_CHECK(!matches("*a*a*a*a*a*a*a*a*a*a*a*b", std::string(2000, 'a')));
}

} // namespace resp_parser_test
