// Admission control without an actor.

#define CAF_SUITE actors.admission

#include "covey/actors/gateway/admission.hpp"
#include "covey/tests/actors/fixture.hpp"

namespace admission_test {

using namespace covey;

namespace {

struct fixture : test::node_fixture {
  /// The setting that an error names; empty if there is no error.
  static std::string exceeded_setting(const admission& control,
                                      const client_op& op,
                                      const client_session* session) {
    std::string text;
    control.check_limits(op, session, text);
    return text.substr(text.rfind(' ') + 1);
  }

  gateway_config config;
  client_op put = request(client_verb::put, "key", "value");
  client_op get = request(client_verb::get, "key");
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(admission_tests, fixture)

CAF_TEST(each limit names its setting and lifts on release) {
  auto check = [this](const std::string& expected) {
    admission control{std::exchange(config, {}), node};
    client_session session;
    auto held = control.reserve(put, &session, now_us);
    CAF_CHECK_EQUAL(exceeded_setting(control, put, &session), expected);
    control.release(held, {}, &session, now_us);
    CAF_CHECK_EQUAL(exceeded_setting(control, put, &session), "");
  };
  config.max_requests = 1;
  check("limits.inflight-requests");
  config.max_bytes = 1;
  check("limits.inflight-mb");
  config.client_credit = 1;
  check("limits.client-inflight-requests");
}

CAF_TEST(large responses limit concurrent reads but allow writes) {
  node->worker.answers = std::make_shared<core::answer_budget>(1000);
  admission control{config, node};
  client_answer large;
  large.charge = {nullptr, 16'000};
  control.release(control.reserve(get, nullptr, now_us), large, nullptr,
                  now_us);
  CAF_CHECK_EQUAL(exceeded_setting(control, get, nullptr), "");
  control.reserve(get, nullptr, now_us);
  CAF_CHECK_EQUAL(exceeded_setting(control, get, nullptr), "limits.answers-mb");
  CAF_CHECK_EQUAL(exceeded_setting(control, put, nullptr), "");
}

CAF_TEST(invalid requests keep their error during shutdown) {
  admission control{config, node};
  std::string text;
  const auto& ks = *view->find_keyspace("default");
  CAF_CHECK_EQUAL(control.validate(put, ks, now_us, text), errc::none);
  control.close();
  CAF_CHECK_EQUAL(control.validate(put, ks, now_us, text), errc::shutting_down);
  put.key = "";
  CAF_CHECK_EQUAL(control.validate(put, ks, now_us, text), errc::empty_key);
}

CAF_TEST(cluster changes get the default and maximum timeouts) {
  admission control{config, node};
  CAF_CHECK_EQUAL(control.terms_for_change(0).deadline_us,
                  now_us + config.default_timeout_us);
  CAF_CHECK_EQUAL(control.terms_for_change(UINT64_MAX).deadline_us,
                  now_us + config.max_timeout_us);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace admission_test
