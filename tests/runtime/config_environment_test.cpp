// Settings from the environment, and defaults without a configuration file.

#define CAF_SUITE runtime.config_environment

#include "covey/runtime/config/config_environment.hpp"
#include "covey/runtime/config/config_schema.hpp"
#include "covey/tests/runtime/config_files.hpp"

#include <caf/test/unit_test.hpp>

#include <cctype>

namespace config_environment_test {

using namespace covey;
using namespace covey::runtime;
using namespace covey::test;

namespace {

node_config config_of(const text_list& flags, const text_list& environment) {
  auto result = parse_node_config(flags, environment);
  if (!result.config)
    CAF_FAIL(result.errors.at(0));
  return result.config.value_or(node_config{});
}

std::string error_of(const std::string& variable) {
  return parse_node_config(text_list{}, {variable}).errors.at(0);
}

} // namespace

CAF_TEST(without a file one node serves all ports on loopback) {
  auto config = config_of({}, {"PATH=/bin", "COVEY_PORT=tcp://10.0.0.1:1"});
  CAF_CHECK_EQUAL(config.node.name, "n1");
  CAF_CHECK_EQUAL(config.node.data_directory, "./covey-data");
  CAF_CHECK_EQUAL(listen_host(config.node, config.redis), "127.0.0.1");
  CAF_CHECK_EQUAL(config.redis.port, 6379);
  CAF_CHECK_EQUAL(config.http.port, 7201);
  CAF_CHECK_EQUAL(config_of({"--redis.port=0"}, {}).redis.port, 0);
}

CAF_TEST(numbers with leading zeros are decimal) {
  for (std::string number : {"0600", "+0600", "000600", "600"}) {
    config_file file{minimal + ("[redis]\nport = " + number + " ; 010\n")};
    for (const auto& config : {config_of({"--config-file=" + file.path()}, {}),
                               config_of({"--redis.port=" + number}, {}),
                               config_of({}, {"COVEYD_REDIS_PORT=" + number})})
      CAF_CHECK_EQUAL(config.redis.port, 600);
  }
  CAF_CHECK_EQUAL(config_of({"--redis.port=089"}, {}).redis.port, 89);
  CAF_CHECK_EQUAL(config_of({"--redis.port=00"}, {}).redis.port, 0);
  CAF_CHECK_EQUAL(config_of({"--node.name=007"}, {}).node.name, "007");
  CAF_CHECK(!problems("[redis]\nport = -0600\n").empty());
}

CAF_TEST(with a file the optional ports stay off) {
  config_file file{minimal};
  auto config = config_of({}, {"COVEYD_CONFIG_FILE=" + file.path()});
  CAF_CHECK_EQUAL(config.node.data_directory, "./data/n1");
  CAF_CHECK_EQUAL(config.redis.port, 0);
  CAF_CHECK_EQUAL(config.http.port, 0);
}

CAF_TEST(every setting has a variable of its own) {
  for (const auto& k : schema()) {
    auto name = (k.section == keyspace_section ? "keyspaces.my_db" : k.section)
                + "." + k.key;
    auto variable = "COVEYD_" + name;
    for (auto& c : variable)
      c = c == '.' || c == '-' ? '_' : static_cast<char>(std::toupper(c));
    auto found = read_environment({variable + "=1"});
    CAF_REQUIRE_EQUAL(found.settings.size(), 1u);
    // These variables keep the meaning that they had in 0.4.0.
    if (k.key.rfind("table-max-", 0) == 0)
      name = "keyspaces.my_db_table." + k.key.substr(k.key.find('-') + 1);
    CAF_CHECK_EQUAL(found.settings[0].name, name);
  }
}

CAF_TEST(flags override variables and variables override the file) {
  config_file file{std::string{minimal} + "rack = \"file\"\nweight = 2\n"
                   + "data-centre = \"file\"\n"};
  auto node = config_of({"--config-file=" + file.path(), "--node.weight=4"},
                        {"COVEYD_NODE_RACK=variable\r\n",
                         "COVEYD_NODE_WEIGHT=3", "COVEYD_NODE_DATA_CENTRE="})
                .node;
  CAF_CHECK_EQUAL(node.data_centre, "file");
  CAF_CHECK_EQUAL(node.rack, "variable");
  CAF_CHECK_EQUAL(node.weight, 4u);
}

CAF_TEST(lists and keyspaces need no brackets or quotes) {
  auto config = config_of(
    {"--redis.databases=a", "--node.name=n1"},
    {"COVEYD_CLUSTER_MEMBERS=n1=127.0.0.1:1 rack=x, n2=[::1]:2,",
     "COVEYD_CLUSTER_JOIN=[::1]:2,localhost:3", "COVEYD_REDIS_CLUSTER=False",
     "COVEYD_KEYSPACES_A_POLICY=linearizable",
     R"(COVEYD_AUTOSCALE_CALENDAR=["sat,sun 00:00-24:00 most 4"])"});
  CAF_CHECK_EQUAL(config.cluster.members,
                  (text_list{"n1=127.0.0.1:1 rack=x", "n2=[::1]:2"}));
  CAF_CHECK_EQUAL(config.cluster.join, (text_list{"[::1]:2", "localhost:3"}));
  CAF_CHECK_EQUAL(config.redis.databases, text_list{"a"});
  CAF_CHECK_EQUAL(config.autoscale.calendar.size(), 1u);
  CAF_CHECK(!config.redis.cluster);
  auto keyspaces = config.founders.value_or(core::epoch{}).keyspaces;
  CAF_REQUIRE_EQUAL(keyspaces.size(), 1u);
  CAF_CHECK(keyspaces[0].name == "a" && keyspaces[0].is_linearizable());
}

CAF_TEST(a wrong variable is named) {
  CAF_CHECK_EQUAL(error_of("COVEYD_STORAGE_CACH_MB=64"),
                  "environment: COVEYD_STORAGE_CACH_MB is unknown; did you "
                  "mean COVEYD_STORAGE_CACHE_MB?");
  CAF_CHECK_EQUAL(error_of("COVEYD_DATA_DIRECTORY=d"),
                  "environment: COVEYD_DATA_DIRECTORY is unknown; did you mean "
                  "COVEYD_NODE_DATA_DIRECTORY?");
  CAF_CHECK_EQUAL(error_of("COVEYD_KEYSPACES_POLICY=lww"),
                  "environment: COVEYD_KEYSPACES_POLICY is unknown; write "
                  "COVEYD_KEYSPACES_<NAME>_<SETTING>, as in "
                  "COVEYD_KEYSPACES_DEFAULT_POLICY");
  CAF_CHECK_EQUAL(error_of("COVEYD_NODE_PORT=0"),
                  "environment: COVEYD_NODE_PORT: node.port = 0 is out of "
                  "range: 1 to 65535");
}

} // namespace config_environment_test
