#define CAF_SUITE client.options

#include "covey/client/command/options.hpp"
#include "covey/tests/command_line.hpp"

namespace options_test {

using namespace covey;
using namespace covey::client;

namespace {

using fixture = covey::test::command_line<options, parse_options>;

} // namespace

CAF_TEST_FIXTURE_SCOPE(options_tests, fixture)

CAF_TEST(defaults are those of the help) {
  auto o = parsed({"get", "k"});
  CAF_CHECK_EQUAL(o.command, "get");
  CAF_CHECK_EQUAL(o.key, "k");
  CAF_CHECK(o.nodes == (std::vector<node_address>{{"127.0.0.1", 7101}}));
  CAF_CHECK_EQUAL(o.request.keyspace, "default");
  CAF_CHECK(o.request.level.level == core::consistency_level::keyspace_default);
  CAF_CHECK(o.request.timeout == std::chrono::seconds{5});
  CAF_CHECK(!o.json);
}

CAF_TEST(TLS takes all three files or none) {
  CAF_CHECK(!parsed({"get", "k"}).tls.any());
  CAF_CHECK_EQUAL(refused({"get", "k", "--tls-cert", "c"}), 2);
  CAF_CHECK_EQUAL(refused({"get", "k", "--tls-key", "k", "--tls-ca", "a"}), 2);
  // They are read before anything is sent.
  CAF_CHECK_EQUAL(refused({"get", "k", "--tls-cert", "/none", "--tls-key",
                           "/none", "--tls-ca", "/none"}),
                  2);
  ::setenv("COVEY_TLS_CERT", "/none", 1);
  CAF_CHECK_EQUAL(refused({"get", "k"}), 2);
}

CAF_TEST(common options stand before or after the command) {
  for (auto& o : {parsed({"--json", "--node", "a:1,[::1]:2", "--consistency",
                          "quorum", "--timeout-ms", "7", "get", "k"}),
                  parsed({"get", "k", "--json", "--node=a:1,[::1]:2",
                          "--consistency", "quorum", "--timeout-ms", "7"})}) {
    CAF_CHECK(o.json);
    CAF_CHECK(o.nodes == (std::vector<node_address>{{"a", 1}, {"::1", 2}}));
    CAF_CHECK(o.request.level.level == core::consistency_level::quorum);
    CAF_CHECK(o.request.timeout == std::chrono::milliseconds{7});
  }
}

CAF_TEST(who never leaves his data centre names it) {
  CAF_CHECK(parsed({"get", "k"}).failover == failover_policy::when_gone);
  CAF_CHECK_EQUAL(refused({"get", "k", "--failover", "never"}), 2);
  CAF_CHECK_EQUAL(refused({"get", "k", "--failover", "always"}), 2);
  auto o = parsed({"get", "k", "--failover", "never", "--data-centre", "dc1"});
  CAF_CHECK(o.failover == failover_policy::never);
  CAF_CHECK_EQUAL(o.data_centre, "dc1");
}

CAF_TEST(the environment names nodes and the option wins) {
  ::setenv("COVEY_NODES", "e:3", 1);
  auto from_environment = parsed({"get", "k"});
  CAF_CHECK_EQUAL(from_environment.nodes[0].host, "e");
  auto from_option = parsed({"--node", "a:1", "get", "k"});
  CAF_CHECK_EQUAL(from_option.nodes[0].host, "a");
}

CAF_TEST(keys and values may look like anything) {
  for (auto text :
       {"put", "get", "[1,2]", "a,b", "", " ", "a=b", "{\"a\":1}"}) {
    auto o = parsed({"put", text, text});
    CAF_CHECK_EQUAL(o.key, text);
    CAF_CHECK_EQUAL(o.value, text);
  }
  for (auto text : {"-k", "--json", "--", "++"}) {
    auto o = parsed({"put", "--", text, text});
    CAF_CHECK_EQUAL(o.key, text);
    CAF_CHECK_EQUAL(o.value, text);
    CAF_CHECK(!o.json);
  }
}

CAF_TEST(put takes a context and a time to live and stdin) {
  auto o = parsed({"put", "k", "-", "--context", "AP8=", "--ttl-s", "60"});
  CAF_CHECK(o.value_from_stdin);
  CAF_CHECK(o.request.context == std::string("\0\xff", 2));
  CAF_CHECK(o.request.time_to_live == std::chrono::minutes{1});
}

CAF_TEST(a key of any bytes can be given) {
  CAF_CHECK(parsed({"get", "--key64", "AP8="}).key == std::string("\0\xff", 2));
  CAF_CHECK_EQUAL(refused({"get", "--key64", "k"}), 2);
}

CAF_TEST(numbers are decimal with or without zeros before them) {
  CAF_CHECK_EQUAL(parsed({"increment", "k"}).by, 1);
  CAF_CHECK_EQUAL(parsed({"increment", "k", "010"}).by, 10);
  CAF_CHECK_EQUAL(parsed({"increment", "k", "+08"}).by, 8);
  CAF_CHECK_EQUAL(parsed({"increment", "k", "000"}).by, 0);
  CAF_CHECK_EQUAL(parsed({"increment", "k", "--", "-010"}).by, -10);
  CAF_CHECK_EQUAL(parsed({"increment", "k", "--", "-9223372036854775808"}).by,
                  INT64_MIN);
  for (auto by : {"", "9223372036854775808", "99999999999999999999", "0x10",
                  "1.5", "ten", " "})
    CAF_CHECK_EQUAL(refused({"increment", "k", by}), 2);
  CAF_CHECK_EQUAL(refused({"increment", "k", "--", "-9223372036854775809"}), 2);
  auto o = parsed({"--timeout-ms", "0100", "keys", "--limit", "08"});
  CAF_CHECK(o.request.timeout == std::chrono::milliseconds{100});
  CAF_CHECK_EQUAL(o.limit.value_or(0), 8u);
  CAF_CHECK_EQUAL(parsed({"weight", "n1", "010"}).member_change.weight(), 10u);
  CAF_CHECK_EQUAL(parsed({"watch", "--for-s", "010"}).for_s, 10u);
}

CAF_TEST(a time to live is written alike for a value and for a keyspace) {
  for (auto [text, seconds] : std::vector<std::pair<const char*, uint64_t>>{
         {"0100", 100}, {"5m", 300}, {"08h", 28800}, {"7d", 604800}}) {
    CAF_CHECK(parsed({"put", "k", "v", "--ttl-s", text}).request.time_to_live
              == std::chrono::seconds{seconds});
    auto o = parsed({"keyspace", "alter", "k", "--ttl-s", text});
    CAF_CHECK(o.change.has_ttl());
    CAF_CHECK_EQUAL(o.change.default_ttl_s(), seconds);
  }
  for (auto text : {"", "m", "-1", "5x", "99999999999999999999", "0x10"}) {
    CAF_CHECK_EQUAL(refused({"put", "k", "v", "--ttl-s", text}), 2);
    CAF_CHECK_EQUAL(refused({"keyspace", "alter", "k", "--ttl-s", text}), 2);
  }
}

CAF_TEST(help and version are no errors) {
  CAF_CHECK_EQUAL(refused({"--help"}), 0);
  CAF_CHECK_EQUAL(refused({"put", "--help"}), 0);
  CAF_CHECK_EQUAL(refused({"--version"}), 0);
}

CAF_TEST(wrong usage exits with 2) {
  for (auto& arguments : std::vector<std::vector<const char*>>{
         {},
         {"fly"},
         {"put", "k"},
         {"put", "k", "v", "w"},
         {"get"},
         {"get", "k", "--context", "x"},
         {"put", "k", "v", "--context", "x"},
         {"put", "k", "v", "--context", ""},
         {"delete", "k", "--context", ""},
         {"put", "k", "v", "--ttl-s", "-1"},
         {"--node", "a", "get", "k"},
         {"--node", "a:1,", "get", "k"},
         {"--consistency", "MOST", "get", "k"},
         {"--consistency", "17", "get", "k"},
         {"--timeout-ms", "0", "get", "k"},
         {"--timeout-ms", "600001", "get", "k"},
         {"--timeout-ms", "soon", "get", "k"},
         {"import"},
         {"import", "f", "--in-flight", "0"},
         {"export", "f"},
         {"status", "now"},
         {"decommission"},
         {"joins", "stop"},
         {"weight", "n1"},
         {"weight", "n1", "0"},
         {"weight", "n1", "65"},
         {"cancel", "n1", "--no-wait"},
         {"watch", "n1"},
         {"watch", "--for-s", "0"},
         {"watch", "--silence-ms", "2001"},
         {"watch", "--once", "--for-s", "5"}})
    CAF_CHECK_EQUAL(refused(arguments), 2);
}

CAF_TEST(changes of members name the member and what becomes of it) {
  using verb = wire::MemberRequest;
  auto o = parsed({"decommission", "n4"});
  CAF_CHECK(o.member_change.verb() == verb::LEAVE);
  CAF_CHECK_EQUAL(o.member_change.member(), "n4");
  CAF_CHECK(!o.member_change.dry_run());
  CAF_CHECK(!o.no_wait);
  o = parsed({"--json", "remove", "n4", "--dry-run"});
  CAF_CHECK(o.member_change.verb() == verb::REMOVE);
  CAF_CHECK(o.member_change.dry_run());
  CAF_CHECK(o.json);
  o = parsed({"weight", "n4", "2", "--no-wait"});
  CAF_CHECK(o.member_change.verb() == verb::WEIGHT);
  CAF_CHECK_EQUAL(o.member_change.weight(), 2u);
  CAF_CHECK(o.no_wait);
  CAF_CHECK(parsed({"cancel", "n4"}).member_change.verb() == verb::CANCEL);
  for (auto [command, several] :
       {std::pair{"decommission", verb::LEAVE_SEVERAL},
        {"remove", verb::REMOVE_SEVERAL},
        {"cancel", verb::CANCEL_SEVERAL}})
    CAF_CHECK(parsed({command, "n3", "n4"}).member_change.verb() == several);
  CAF_CHECK(parsed({"joins", "hold"}).member_change.verb() == verb::HOLD_JOINS);
  o = parsed({"remove", "n3", "n4", "n5", "--force"});
  CAF_CHECK(o.member_change.verb() == verb::FORCE);
  CAF_CHECK_EQUAL(o.member_change.member(), "n3");
  CAF_REQUIRE_EQUAL(o.member_change.others_size(), 2);
  CAF_CHECK_EQUAL(o.member_change.others(1), "n5");
  o = parsed({"accept-loss", "--dry-run"});
  CAF_CHECK(o.member_change.verb() == verb::ACCEPT_LOSS);
  CAF_CHECK(o.member_change.dry_run());
  o = parsed({"accept-loss", "n2"});
  CAF_CHECK_EQUAL(o.member_change.member(), "n2");
  CAF_CHECK(parsed({"status"}).member_change.verb() == verb::NONE);
}

CAF_TEST(the rate of moves is shown unless one is set) {
  CAF_CHECK(!parsed({"moves"}).move_mb_per_s);
  auto o = parsed({"moves", "--rate", "20", "--only-given"});
  CAF_CHECK_EQUAL(o.move_mb_per_s.value_or(0), 20u);
  CAF_CHECK(o.only_given);
  CAF_CHECK_EQUAL(parsed({"moves", "--rate", "auto"}).move_mb_per_s.value_or(9),
                  0u);
  for (auto rate : {"0", "4097", "-1", "5MB", "", "99999999999"})
    CAF_CHECK_EQUAL(refused({"moves", "--rate", rate}), 2);
}

CAF_TEST(a watch is of all members until it is interrupted unless bounded) {
  auto o = parsed({"watch"});
  CAF_CHECK(!o.watch_once);
  CAF_CHECK(!o.only_given);
  CAF_CHECK_EQUAL(o.for_s, 0u);
  CAF_CHECK_EQUAL(o.silence_ms, 1500u);
  o = parsed({"watch", "--only-given", "--for-s", "7", "--silence-ms", "100"});
  CAF_CHECK(o.only_given);
  CAF_CHECK_EQUAL(o.for_s, 7u);
  CAF_CHECK_EQUAL(o.silence_ms, 100u);
  CAF_CHECK(parsed({"watch", "--once"}).watch_once);
}

CAF_TEST(large subcommands get their own and the common arguments) {
  auto backup = parsed({"backup", "b", "--full", "--keyspace", "k"}).backup;
  CAF_CHECK_EQUAL(backup.location.directory, "b");
  CAF_CHECK(backup.full && backup.keyspace_given);
  CAF_CHECK_EQUAL(backup.request.keyspace, "k");
  auto restore = parsed({"--json", "restore", "b", "--at", "10m"}).restore;
  CAF_CHECK_EQUAL(restore.choice.at, "10m");
  CAF_CHECK(restore.json && !restore.keyspace_given);
  auto verify = parsed({"verify", "b", "--list"}).verify;
  CAF_CHECK(verify.only_lists);
  CAF_CHECK_EQUAL(verify.command, "verify");
  auto load = parsed({"import", "f", "--timeout-ms", "7", "--strict"}).import;
  CAF_CHECK_EQUAL(load.file, "f");
  CAF_CHECK(load.request.timeout == std::chrono::milliseconds{7});
  CAF_CHECK(load.request.quorum == core::quorum_kind::strict);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace options_test
