// Members, keyspaces and what several knobs say together.

#define CAF_SUITE runtime.config_cluster

#include "covey/core/cluster/ring/stale_reads.hpp"
#include "covey/runtime/config/config_cluster.hpp"
#include "covey/runtime/config/ignored_settings.hpp"
#include "covey/tests/runtime/config_files.hpp"

#include <caf/test/unit_test.hpp>

namespace config_cluster_test {

using namespace covey;
using namespace covey::runtime;
using namespace covey::test;

namespace {

std::string members(const std::string& list) {
  return "[cluster]\nmembers = [" + list + "]\n";
}

std::string member_text(const core::member& x) {
  return x.name + "=" + address_text({x.host, x.port}) + " rack=" + x.rack
         + " dc=" + x.data_centre + " weight=" + std::to_string(x.weight);
}

std::string parse_problem(std::string_view text) {
  core::member ignored;
  return parse_member(text, ignored);
}

} // namespace

CAF_TEST(all parts of a member are read) {
  core::member m;
  for (std::string text : {"n1=127.0.0.1:7101 rack=r1 dc=dc1 weight=1",
                           "a.b=[fe80::1%eth0]:1 rack=x dc=y weight=64",
                           "n1=host.example:65535 rack=r1 dc=dc1 weight=7"}) {
    CAF_CHECK_EQUAL(parse_member(text, m), "");
    CAF_CHECK_EQUAL(member_text(m), text);
  }
  CAF_CHECK_EQUAL(parse_member("  n1=h:1  weight=3   rack=z ", m), "");
  CAF_CHECK_EQUAL(member_text(m), "n1=h:1 rack=z dc=dc1 weight=3");
}

CAF_TEST(malformed members are refused) {
  for (std::string text :
       {"", "n1", "n1=", "n1=127.0.0.1", "n1=:7101", "=127.0.0.1:7101",
        "n1=127.0.0.1:0", "n1=127.0.0.1:65536", "n1=127.0.0.1:7101x",
        "n1=::1:7101", "n 1=h:1", "n1=h/x:1", "n1 =h:1"})
    CAF_CHECK_EQUAL(parse_problem(text), "does not start with NAME=HOST:PORT, "
                                         "as in n1=127.0.0.1:7101");
  for (std::string word : {"rack", "rack=", "dc=a/b", "weight=0", "weight=65",
                           "weight=", "weight=1x", "colour=red"})
    CAF_CHECK(parse_problem("n1=h:1 " + word).find("only rack=NAME")
              != std::string::npos);
  CAF_CHECK_EQUAL(parse_problem("n1=h:1 rack=a rack=b"),
                  "specifies rack twice");
  CAF_CHECK_EQUAL(problems(members("\"n1=127.0.0.1:7101\", \"n2\"")),
                  "cluster.members: \"n2\" does not start with "
                  "NAME=HOST:PORT, as in n1=127.0.0.1:7101\n");
  CAF_CHECK_EQUAL(problems(members("1")),
                  "cluster.members is a list with non-string elements; write a "
                  "list of strings: [\"...\", \"...\"]\n");
}

CAF_TEST(members that collide are refused) {
  CAF_CHECK_EQUAL(
    problems(members("\"n1=127.0.0.1:7101\", \"n2=127.0.0.1:7101\"")),
    "member n2: address 127.0.0.1:7101 is also used by member n1; addresses "
    "must be unique\n");
  CAF_CHECK(problems(members("\"n1=127.0.0.1:7101\", \"n1=127.0.0.1:7102\""))
              .find("two members have this name")
            != std::string::npos);
}

CAF_TEST(a node that joins lists neither members nor keyspaces) {
  config_file file{std::string{minimal}
                   + "[cluster]\nname = \"c\"\njoin = [\"10.0.0.1:7101\", "
                     "\"[::1]:1\"]\nreplaces = \"n3\"\n"};
  auto parsed = file.parse();
  CAF_REQUIRE(parsed.config);
  const auto& config = *parsed.config;
  CAF_REQUIRE_EQUAL(config.join.size(), 2u);
  CAF_CHECK_EQUAL(config.join[0].host, "10.0.0.1");
  CAF_CHECK_EQUAL(config.join[0].port, 7101);
  CAF_CHECK_EQUAL(config.join[1].host, "::1");
  CAF_CHECK_EQUAL(config.cluster.replaces, "n3");
  CAF_CHECK_EQUAL(config.epoch.cluster, "c");
  CAF_CHECK(config.epoch.keyspaces.empty());
  std::string join = "[cluster]\njoin = [\"10.0.0.1:7101\"]\n";
  CAF_CHECK(problems(join + "[keyspaces.k]\nreplication = 1\n")
              .find("keyspaces.k cannot be combined with cluster.join")
            != std::string::npos);
  for (std::string address : {"n1", ":7101", "h:0", "::1:7101", ""})
    CAF_CHECK_EQUAL(problems("[cluster]\njoin = [\"" + address + "\"]\n"),
                    "cluster.join: \"" + address
                      + "\" is not HOST:PORT, as in 127.0.0.1:7101\n");
  CAF_CHECK_EQUAL(problems("[cluster]\nreplaces = \"n3\"\n"),
                  "cluster.replaces = \"n3\" applies only to a joining node; "
                  "also set cluster.join\n");
}

CAF_TEST(required knobs and names are checked) {
  auto result = config_file{"[node]\nport = 7101\n"}.parse();
  CAF_REQUIRE_EQUAL(result.errors.size(), 2u);
  CAF_CHECK(result.errors[0].find("node.name is required")
            != std::string::npos);
  CAF_CHECK(result.errors[1].find("node.data-directory is required")
            != std::string::npos);
  CAF_CHECK_EQUAL(problems("", {"--node.data-directory="}),
                  "node.data-directory = \"\" is empty; specify a directory\n");
  for (std::string knob :
       {"cluster.name", "node.name", "node.rack", "node.data-centre"})
    CAF_CHECK_EQUAL(problems("", {"--" + knob + "=a b"}),
                    knob
                      + " = \"a b\" is not a valid name; use 1 to 64 "
                        "characters from A-Z a-z 0-9 . _ -\n");
}

CAF_TEST(only loopback goes without TLS unless insecure says so) {
  for (std::string address : {"127.0.0.1", "127.9.9.9", "localhost", "::1"}) {
    CAF_CHECK(is_loopback(address));
    CAF_CHECK_EQUAL(problems("", {"--node.address=" + address}), "");
  }
  for (std::string address :
       {"10.0.0.1", "128.0.0.1", "fe80::1", "host.example", "127.0.0.1.x"}) {
    CAF_CHECK(!is_loopback(address));
    CAF_CHECK_EQUAL(
      problems("", {"--node.address=" + address}),
      "node.address = \"" + address
        + "\" is not a loopback address, and without TLS anyone who can reach "
          "the port has full access; set security.certificate, key and "
          "ca-file, or accept the risk with security.insecure = true\n");
    CAF_CHECK_EQUAL(
      problems("", {"--node.address=" + address, "--security.insecure"}), "");
  }
  CAF_CHECK_EQUAL(
    problems("[security]\ncertificate = \"c\"\nkey = \"k\"\nca-file = "
             "\"a\"\n",
             {"--node.address=10.0.0.1"}),
    "");
  for (std::string address : {"0.0.0.0", "::"})
    CAF_CHECK_EQUAL(
      problems("", {"--node.address=" + address, "--security.insecure"}),
      "node.address = \"" + address
        + "\" is a wildcard address; specify the address that peers and "
          "clients connect to, and put the wildcard in listen-address\n");
  for (std::string address : {"", "a b", "h/x"})
    CAF_CHECK(problems("", {"--node.address=" + address, "--security.insecure"})
                .find("is not a host name or an IP address")
              != std::string::npos);
}

CAF_TEST(the TLS requirement applies to listen addresses) {
  for (std::string setting :
       {"node.listen-address", "redis.listen-address", "http.address"}) {
    CAF_CHECK_EQUAL(problems("", {"--" + setting + "=::1"}), "");
    auto flag = "--" + setting + "=0.0.0.0";
    auto start = setting + " = \"0.0.0.0\" is not a loopback address";
    CAF_CHECK_EQUAL(problems("", {flag}).substr(0, start.size()), start);
    CAF_CHECK_EQUAL(problems("", {flag, "--security.insecure"}), "");
  }
  CAF_CHECK_EQUAL(
    problems("", {"--node.address=10.0.0.1", "--node.listen-address=127.0.0.1",
                  "--redis.announce-address=10.0.0.1"}),
    "");
  CAF_CHECK_EQUAL(problems("", {"--http.address=host.example"}),
                  "http.address = \"host.example\" is not an IP address\n");
  CAF_CHECK(problems("", {"--redis.announce-address=0.0.0.0"}).find("wildcard")
            != std::string::npos);
}

CAF_TEST(the members list has the advertised port) {
  auto listed = members("\"n1=127.0.0.1:9000\"");
  auto parsed = config_file{minimal + listed}.parse(
    {"--node.port=7101", "--node.announce-port=9000"});
  CAF_REQUIRE(parsed.config);
  CAF_CHECK_EQUAL(parsed.config->node.port, 7101);
  CAF_CHECK_EQUAL(problems(listed, {"--node.announce-port=9001"}),
                  "node.announce-port = 9001 disagrees with cluster.members, "
                  "which says 9000 for n1; make them the same\n");
}

CAF_TEST(members and join together serve founders and later nodes) {
  auto parse = [](std::vector<std::string> flags) {
    flags.insert(flags.end(),
                 {"--cluster.members=a=a.example:1,b=b.example:1",
                  "--cluster.join=all.example:1", "--security.insecure",
                  "--keyspaces.k.policy=lww"});
    return parse_node_config(flags);
  };
  auto founder = parse({"--node.name=b", "--node.rack=zone-b"}).config;
  auto later = parse({"--node.name=c", "--node.address=c.example"}).config;
  CAF_REQUIRE(founder && founder->founders && later && later->founders);
  CAF_CHECK_EQUAL(founder->node.address, "b.example");
  CAF_CHECK_EQUAL(founder->node.rack, "zone-b");
  CAF_CHECK_EQUAL(core::epoch_hash(*founder->founders),
                  core::epoch_hash(*later->founders));
  auto errors = parse({"--node.name=c"}).errors;
  CAF_REQUIRE_EQUAL(errors.size(), 1u);
  CAF_CHECK_EQUAL(errors[0].rfind("node.address is required", 0), 0u);
}

CAF_TEST(the port without a login is not that of peers and clients) {
  CAF_CHECK_EQUAL(
    problems("", {"--http.port=7101"}),
    "http.port = 7101 is already used by node.port; choose a different port\n");
  CAF_CHECK_EQUAL(problems("", {"--http.port=7102"}), "");
}

CAF_TEST(TLS takes all three files or none) {
  CAF_CHECK_EQUAL(problems("", {"--security.certificate=c"}),
                  "security.key is missing; TLS requires certificate, key and "
                  "ca-file\nsecurity.ca-file is missing; TLS requires "
                  "certificate, key and ca-file\n");
  CAF_CHECK_EQUAL(problems("", {"--security.key=k", "--security.ca-file=a"}),
                  "security.certificate is missing; TLS requires certificate, "
                  "key and ca-file\n");
}

CAF_TEST(keyspaces that cannot work are refused) {
  CAF_CHECK_EQUAL(problems("[keyspaces.k]\nreplication = 2\n"),
                  "keyspace k: replication 2 exceeds the 1 members; lower it "
                  "or add members\n");
  CAF_CHECK(problems("[keyspaces.k]\nreplication = \"dc9:1\"\n")
              .find("data centre dc9: the data centre has no members")
            != std::string::npos);
  CAF_CHECK(problems("[keyspaces.k]\nwrite = \"TWO\"\n")
              .find("default write TWO needs more replicas than replication 1")
            != std::string::npos);
  for (std::string value : {"0", "17", "\"\"", "\"dc1:0\"", "\"dc1:3,dc1:1\""})
    CAF_CHECK_EQUAL(problems("[keyspaces.k]\nreplication = " + value + "\n"),
                    "keyspaces.k.replication = " + value
                      + " is not a valid replication factor; write 3, or "
                        "\"dc1:3,dc2:2\", with 1 to 16 replicas in total\n");
  for (std::string value : {"0", "17", "\"most\"", "\"default\""})
    for (std::string key : {"read", "write"})
      CAF_CHECK(problems("[keyspaces.k]\n" + key + " = " + value + "\n")
                  .find("keyspaces.k." + key + " = " + value
                        + " is not a consistency level")
                != std::string::npos);
}

CAF_TEST(knobs that contradict each other are refused) {
  CAF_CHECK_EQUAL(
    problems("[limits]\ndefault-timeout-ms = 11\n"
             "max-timeout-ms = 10\n"),
    "limits.default-timeout-ms = 11 is above limits.max-timeout-ms = 10; lower "
    "the first or raise the second\n");
  CAF_CHECK_EQUAL(
    problems("[limits]\ninflight-requests = 10\n"),
    "limits.client-inflight-requests = 4096 is above limits.inflight-requests "
    "= 10; lower the first or raise the second\n");
  CAF_CHECK_EQUAL(problems("[limits]\nanswers-mb = 32\n"
                           "client-answer-mb = 33\n"),
                  "limits.client-answer-mb = 33 is above limits.answers-mb = "
                  "32; lower the first or raise the second\n");
  CAF_CHECK_EQUAL(problems("[links]\nretry-min-ms = 2001\n"),
                  "links.retry-min-ms = 2001 is above links.retry-max-ms = "
                  "2000; lower the first or raise the second\n");
  CAF_CHECK_EQUAL(
    problems("[links]\ntimeout-ms = 999\n"),
    "links.timeout-ms = 999 is below twice links.heartbeat-ms = 500, so "
    "healthy peers would be considered down; raise the timeout\n");
  CAF_CHECK_EQUAL(problems("[links]\ntimeout-ms = 1000\n"), "");
  CAF_CHECK_EQUAL(problems("[storage]\nleaf-page-kb = 5\n"),
                  "storage.leaf-page-kb = 5 is not a multiple of 4 "
                  "(kilobytes)\n");
}

CAF_TEST(a file names only leaders that have members) {
  const std::string jobs = "[keyspaces.jobs]\npolicy = \"linearizable\"\n";
  CAF_CHECK_EQUAL(problems(jobs + "leaders = \"dc1\"\nstale-reads = \"5s\"\n"),
                  "");
  CAF_CHECK_EQUAL(
    problems(jobs + "leaders = \"east\"\n"),
    "keyspace jobs: data centre east cannot lead, because it has no members; "
    "add members there, or omit it from the leaders\n");
}

CAF_TEST(a file that omits the staleness limit agrees with any epoch) {
  core::keyspace in_file;
  in_file.name = "jobs";
  core::epoch current;
  current.keyspaces = {in_file};
  current.keyspaces[0].stale_reads_ms = core::automatic_stale_reads;
  current.keyspaces[0].quota.max_mb = 5;
  CAF_CHECK(ignored_settings({in_file}, current, {}).empty());
  in_file.stale_reads_ms = core::no_stale_reads;
  CAF_CHECK_EQUAL(
    ignored_settings({in_file}, current, {"keyspaces.jobs.stale-reads"}).size(),
    1U);
}

} // namespace config_cluster_test
