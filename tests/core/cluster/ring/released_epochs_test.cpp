// The epochs that each release has stored keep their bytes and hashes.

#define CAF_SUITE core.released_epochs

#include "covey/core/cluster/ring/epoch_codec.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <fstream>
#include <set>
#include <sstream>

namespace released_epochs_test {

using namespace covey::core;

namespace {

std::string from_hex(const std::string& hex) {
  std::string result;
  for (size_t i = 0; i < hex.size(); i += 2)
    result += static_cast<char>(std::stoi(hex.substr(i, 2), nullptr, 16));
  return result;
}

} // namespace

CAF_TEST(the epochs of all releases keep their bytes and hashes) {
  std::ifstream file{COVEY_SOURCE_FOLDER "/tests/released/epochs.txt"};
  std::set<std::string> releases;
  for (std::string line; std::getline(file, line);) {
    if (line.front() == '#')
      continue;
    std::string release;
    std::string hash;
    std::string hex;
    std::istringstream{line} >> release >> hash >> hex;
    auto bytes = from_hex(hex);
    auto x = decode_epoch(bytes);
    CAF_REQUIRE(x.has_value());
    CAF_MESSAGE("epoch " << x->id.number << " of release " << release);
    CAF_CHECK(encode(*x) == bytes);
    if (hash != "-")
      CAF_CHECK_EQUAL(epoch_hash(*x), std::stoull(hash, nullptr, 16));
    releases.insert(release);
  }
  CAF_CHECK_EQUAL(releases.size(), 6U);
}

} // namespace released_epochs_test
