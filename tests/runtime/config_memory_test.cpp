// What a detected memory limit does to a configuration.

#define CAF_SUITE runtime.config_memory

#include "covey/runtime/config/config_memory.hpp"

#include <caf/test/unit_test.hpp>

namespace config_memory_test {

using namespace covey;
using namespace covey::runtime;

namespace {

node_config under(uint64_t detected_mb, text_list flags = {}) {
  flags.emplace_back("--runtime.workers=2");
  auto result = parse_node_config(flags, {}, detected_mb);
  CAF_REQUIRE(result.config.has_value());
  return result.config.value_or(node_config{});
}

bool has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

} // namespace

CAF_TEST(without a limit the declared defaults apply) {
  auto x = under(0);
  const node_config declared;
  CAF_CHECK_EQUAL(x.storage.cache_mb, declared.storage.cache_mb);
  CAF_CHECK_EQUAL(x.limits.inflight_mb, declared.limits.inflight_mb);
  CAF_CHECK_EQUAL(x.limits.answers_mb, declared.limits.answers_mb);
  CAF_CHECK_EQUAL(x.links.inflight_mb, declared.links.inflight_mb);
  CAF_CHECK_EQUAL(memory_summary(x) + memory_warning(x), "");
}

CAF_TEST(without a limit only the cache follows the machine) {
  auto on = [](uint64_t machine_mb, text_list flags = {}) {
    flags.emplace_back("--runtime.workers=2");
    return parse_node_config(flags, {}, 0, machine_mb).config.value();
  };
  auto x = on(32 << 10);
  CAF_CHECK_EQUAL(x.storage.cache_mb, 4096U);
  CAF_CHECK_EQUAL(x.limits.answers_mb, 256U);
  x = on(1024);
  CAF_CHECK_EQUAL(x.storage.cache_mb, 256U);
  x = on(32 << 10, {"--storage.cache-mb=100"});
  CAF_CHECK_EQUAL(x.storage.cache_mb, 100U);
  x = on(32 << 10, {"--limits.memory-mb=4096"});
  CAF_CHECK_EQUAL(x.storage.cache_mb, 512U);
}

CAF_TEST(the setting overrides the detected limit) {
  CAF_CHECK_EQUAL(under(4096).storage.cache_mb, 512U);
  CAF_CHECK(has(memory_summary(under(4096)), "4096 MB, from the cgroup"));
  auto x = under(4096, {"--limits.memory-mb=8192"});
  CAF_CHECK_EQUAL(x.storage.cache_mb, 1024U);
  CAF_CHECK(has(memory_summary(x), "8192 MB, from limits.memory-mb"));
}

CAF_TEST(an explicit setting wins even if it equals the default) {
  auto x = under(1024, {"--limits.answers-mb=256"});
  CAF_CHECK_EQUAL(x.limits.answers_mb, 256U);
  CAF_CHECK(has(memory_warning(x), "remove limits.answers-mb = 256"));
  CAF_CHECK_EQUAL(memory_warning(under(1024)), "");
}

CAF_TEST(no limit makes a valid configuration invalid) {
  auto x = under(1, {"--limits.client-answer-mb=200"});
  CAF_CHECK_EQUAL(x.limits.answers_mb, 200U);
  CAF_CHECK_EQUAL(x.limits.value_bytes, node_config{}.limits.value_bytes);
}

CAF_TEST(cache keyspaces of the cluster shrink the buffers at the start) {
  auto x = under(2048);
  auto before = x.memory;
  auto caching = under(0, {"--keyspaces.default.policy=cache",
                           "--keyspaces.default.cache-mb=500"});
  x.storage.shards = 2;
  settle_memory(x, caching.epoch);
  CAF_CHECK_EQUAL(x.storage.cache_mb, before.cache_mb);
  CAF_CHECK_LESS(x.limits.answers_mb, before.answers_mb);
  CAF_CHECK_EQUAL(memory_warning(x), "");
}

} // namespace config_memory_test
