#define CAF_SUITE client.version_check

#include "covey/core/base/error_code.hpp"
#include "covey/messages/status/upgrade_state.hpp"

#include <caf/test/unit_test.hpp>

namespace version_check_test {

using namespace covey;
using covey::is_too_old;

namespace {

wire::StatusReply status_with_version(uint32_t level, const char* release) {
  wire::StatusReply result;
  result.mutable_upgrade()->set_level(level);
  result.mutable_upgrade()->set_cluster_version(release);
  return result;
}

} // namespace

CAF_TEST(a cluster is too old until its upgrade to level 17 is finished) {
  CAF_CHECK(is_too_old(wire::StatusReply{}));
  CAF_CHECK(is_too_old(status_with_version(0, "0.5.0")));
  CAF_CHECK(!is_too_old(status_with_version(17, "0.6.0")));
  CAF_CHECK(!is_too_old(status_with_version(18, "0.7.0")));
}

CAF_TEST(a new cluster without a version is not too old) {
  CAF_CHECK(!is_too_old(status_with_version(0, "")));
}

CAF_TEST(a failed status request says nothing about the version) {
  wire::StatusReply failed;
  failed.set_code(static_cast<uint32_t>(errc::unavailable));
  CAF_CHECK(!is_too_old(failed));
}

} // namespace version_check_test
