// Keyspace options in Protobuf fields.

#define CAF_SUITE messages.keyspace_fields

#include "covey/messages/keyspace_fields.hpp"

#include <caf/test/unit_test.hpp>

#include <map>

namespace keyspace_fields_test {

using namespace covey;

namespace {

template <class Message>
std::string with_released_options() {
  const std::map<std::string, std::string> values{
    {"replication", "3"}, {"policy", "lww"},          {"partitions", "2"},
    {"splits", "auto"},   {"split-mb", "3"},          {"split-ops", "4"},
    {"ordered", "on"},    {"transactions", "on"},     {"feed", "new"},
    {"feed-mb", "6"},     {"feed-retention-s", "5"},  {"max-mb", "7"},
    {"max-rate", "8"},    {"cache-mb", "9"},          {"read", "ONE"},
    {"write", "2"},       {"write-quorum", "strict"}, {"ttl-s", "10"},
    {"hash-tags", "off"}};
  Message result;
  for (const auto& option : core::keyspace_options())
    if (option.tag == 0)
      CAF_CHECK(set_option(result, option, values.at(option.key)));
  return result.ShortDebugString();
}

} // namespace

CAF_TEST(released options keep their fields) {
  CAF_CHECK_EQUAL(
    with_released_options<wire::KeyspaceRequest>(),
    R"(replication: "3" policy: "lww" read_level: 1 write_level: 9 )"
    R"(write_count: 2 quorum: 2 has_ttl: true default_ttl_s: 10 hash_tags: 1 )"
    R"(partitions: 2 cache_mb: 9 feed { content: "new" retention_s: 5 )"
    R"(max_mb: 6 } splits: "auto" split_mb: 3 split_ops: 4 ordered: true )"
    R"(transactions: 2 max_mb: 7 max_rate: 8)");
  CAF_CHECK_EQUAL(
    with_released_options<wire::KeyspaceStatus>(),
    R"(replication: "3" policy: "lww" default_read: "ONE" default_write: "2" )"
    R"(default_ttl_s: 10 write_quorum: "strict" partitions: 2 cache_mb: 9 )"
    R"(feed { content: "new" retention_s: 5 max_mb: 6 } splits: "auto" )"
    R"(split_mb: 3 split_ops: 4 ordered: true transactions: true )"
    R"(quota { max_mb: 7 max_rate: 8 })");
}

CAF_TEST(every option has its fields and a tagged one can send its default) {
  for (const auto& option : core::keyspace_options()) {
    if (option.values.is == core::option_values::kind::level)
      continue;
    CAF_MESSAGE(option.key);
    const auto& values = option.values;
    auto text = option.tag != 0          ? option.initial
                : values.choices.empty() ? std::to_string(values.max)
                                         : values.choices.back();
    wire::KeyspaceRequest request;
    wire::KeyspaceStatus status;
    CAF_CHECK(!find_option(request, option) && !find_option(status, option));
    CAF_CHECK(set_option(request, option, text));
    CAF_CHECK(set_option(status, option, text));
    CAF_CHECK(find_option(request, option) == text);
    CAF_CHECK(find_option(status, option) == text);
  }
}

} // namespace keyspace_fields_test
