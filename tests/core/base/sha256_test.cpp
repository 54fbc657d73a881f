#define CAF_SUITE core.sha256

#include "covey/core/base/sha256.hpp"

#include <caf/test/unit_test.hpp>

namespace sha256_test {

using namespace covey::core;

CAF_TEST(the digest is that of FIPS 180 however the text is split) {
  CAF_CHECK_EQUAL(
    sha256_hex("abc"),
    "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
  CAF_CHECK(sha256({"a", "", "bc"}) == sha256({"abc"}));
}

CAF_TEST(the HMAC is that of RFC 4231) {
  auto hex = hex_of_sha256(hmac_sha256("Jefe", "what do ya want for nothing?"));
  CAF_CHECK_EQUAL(
    std::string(hex.data(), hex.size()),
    "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843");
}

} // namespace sha256_test
