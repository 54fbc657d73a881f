// Arbitrary bytes are cut into the same commands however they arrive.

#include "covey/core/base/check.hpp"
#include "covey/core/redis/glob.hpp"
#include "covey/core/redis/resp_parser.hpp"

#include <string>
#include <vector>

using namespace covey::core;

namespace {

/// All commands up to the first error.
std::vector<std::vector<std::string>> parse(std::string_view bytes,
                                            size_t piece) {
  resp_parser parser{{1000, 4096, 65536}};
  std::vector<std::vector<std::string>> result;
  std::string held;
  for (size_t i = 0; i < bytes.size(); i += piece) {
    held += bytes.substr(i, piece);
    std::string_view rest = held;
    auto found = parser.next(rest);
    for (; found == resp_parser::outcome::command; found = parser.next(rest))
      result.push_back(std::move(parser.arguments));
    if (found == resp_parser::outcome::error)
      return result;
    held = rest;
  }
  return result;
}

} // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer requires this name.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0)
    return 0;
  std::string_view bytes{reinterpret_cast<const char*>(data) + 1, size - 1};
  auto whole = parse(bytes, bytes.size() + 1);
  COVEY_CHECK(whole == parse(bytes, size_t{data[0]} + 1));
  for (const auto& command : whole)
    if (command.size() > 1)
      bounded_glob{}.matches(command[0], command[1]);
  return 0;
}
