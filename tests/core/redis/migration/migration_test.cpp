// The decisions of an import that replays writes. process.live_import checks
// them against running servers.

#define CAF_SUITE core.migration

#include "covey/core/redis/migration/aof_manifest.hpp"
#include "covey/core/redis/migration/database_mapping.hpp"
#include "covey/core/redis/migration/marker.hpp"
#include "covey/core/redis/migration/notifications.hpp"
#include "covey/core/redis/migration/slot_coverage.hpp"
#include "covey/core/redis/migration/source_status.hpp"

#include <caf/test/unit_test.hpp>

namespace migration_test {

using namespace covey::core;
using namespace covey::core::migration;

command words_of(std::string_view line) {
  command result;
  split_line(line, result);
  return result;
}

std::string translated(std::string_view line) {
  auto x = translate(words_of(line), 5000);
  std::string result = x.loss.empty() ? "" : "(loss) ";
  for (const auto& words : x.commands)
    for (const auto& word : words)
      result += word + (&word == &words.back() ? ';' : ' ');
  return result;
}

/// Each command has one byte. A batch is "START-END DATABASE:WRITES...".
std::string batches_of(std::initializer_list<const char*> lines) {
  batch_builder builder{{}};
  uint64_t end = 0;
  for (const auto* line : lines)
    builder.add({words_of(line), ++end}, 0);
  builder.flush();
  std::string result;
  while (auto x = builder.take()) {
    result
      += std::to_string(x->start.offset) + '-' + std::to_string(x->end.offset);
    for (const auto& [database, writes] : x->writes)
      result
        += ' ' + std::to_string(database) + ':' + std::to_string(writes.size());
    result += ';';
  }
  return result;
}

CAF_TEST(expiry times are absolute and held and conditions are dropped) {
  CAF_CHECK_EQUAL(translated("set k v ifeq ex ex 2"),
                  "SET k v PXAT 100000000007000;");
  CAF_CHECK_EQUAL(translated("psetex k 2 v"), "SET k v PXAT 100000000005002;");
  CAF_CHECK_EQUAL(translated("EXPIREAT k 9 GT"),
                  "PEXPIREAT k 100000000009000;");
  CAF_CHECK_EQUAL(translated("expire k 9223372036854775807"),
                  "PEXPIREAT k 9223372036854775807;");
  CAF_CHECK_EQUAL(released_expiry(held_expiry(7)), 7U);
}

CAF_TEST(the expiry times of fields are held too) {
  CAF_CHECK_EQUAL(translated("hsetex h fields 1 ex v fnx px 9"),
                  "HSETEX h PXAT 100000000005009 FIELDS 1 ex v;");
  CAF_CHECK_EQUAL(translated("hsetex h fxx fields 1 f v"), "HSET h f v;");
  CAF_CHECK_EQUAL(translated("hexpireat h 9 gt fields 2 a b"),
                  "HPEXPIREAT h 100000000009000 gt FIELDS 2 a b;");
  CAF_CHECK_EQUAL(translated("hgetex h persist fields 1 a"),
                  "HPERSIST h FIELDS 1 a;");
  CAF_CHECK_EQUAL(translated("hsetex h fields 2 f v"),
                  "hsetex h fields 2 f v;");
  import_marker x{"1", 2, "m"};
  x.has_held_fields = true;
  CAF_CHECK(decode_marker(encode_marker(x)).value().has_held_fields);
}

CAF_TEST(a change of the libraries is for all databases and can be repeated) {
  CAF_CHECK_EQUAL(translated("function load code"),
                  "FUNCTION LOAD REPLACE code;");
  CAF_CHECK_EQUAL(translated("function restore x append"),
                  "FUNCTION RESTORE x REPLACE;");
  CAF_CHECK_EQUAL(batches_of({"set a 1", "function flush"}),
                  "0-1 0:1;1-2 18446744073709551615:1;");
}

CAF_TEST(newer commands become older ones or are named) {
  CAF_CHECK_EQUAL(translated("xadd s keepref maxlen = 2 limit 9 1-1 limit v"),
                  "xadd s maxlen 2 1-1 limit v;");
  CAF_CHECK_EQUAL(translated("xackdel s g ids 1 1-1"),
                  "XACK s g 1-1;XDEL s 1-1;");
  CAF_CHECK_EQUAL(translated("publish c m"), "");
  CAF_CHECK_EQUAL(translated("msetex 9 a b"), "msetex 9 a b;");
}

CAF_TEST(a batch never ends inside a transaction) {
  CAF_CHECK_EQUAL(
    batches_of({"incr a", "select 1", "incr a", "multi", "del a"}),
    "0-3 0:1 1:1;");
}

CAF_TEST(a moved key arrives before it is deleted) {
  CAF_CHECK_EQUAL(batches_of({"incr a", "move a 1", "incr a"}),
                  "0-1 0:1;1-1 1:1;1-3 0:2;");
}

CAF_TEST(commands are read from any pieces) {
  command_reader reader{100};
  std::string ends;
  for (auto c : std::string{"#TS:1\r\n*1\r\n$1\r\na\r\n*1\r\n$1\r\n#\r\n"}) {
    reader.feed({&c, 1});
    while (auto x = reader.next())
      ends += x->words.front() + std::to_string(x->end);
  }
  CAF_CHECK_EQUAL(ends, "a118#129");
  reader.feed("ping\r\n");
  CAF_CHECK(!reader.next() && reader.is_damaged());
}

CAF_TEST(the newest marker counts unless a copy is incomplete) {
  import_marker old{"1", 1, "m", import_phase::copying};
  import_marker next{"1", 2,
                     "m", import_phase::following,
                     4,   {{whole_source, "-", "id", {7, 3}, 9}}};
  auto text = encode_marker(next);
  CAF_CHECK_EQUAL(text, "1 import-1 m id 2 1 7 3 9 4");
  CAF_CHECK_EQUAL(encode_marker(decode_marker(text).value()), text);
  auto whole = combine_markers({next, old}).value();
  CAF_CHECK(whole.phase == import_phase::copying
            && whole.shards[0].resume.offset == 7);
}

CAF_TEST(the mapping in a marker of any release can be read) {
  const std::string text = "0=,1=(skipped),2=db3,N=dbN";
  auto x = decode_mapping(text).value();
  CAF_CHECK_EQUAL(encode_mapping(x), text);
  command names;
  for (uint64_t database = 0; database < 5; ++database)
    names.push_back(x.keyspace_of(database));
  CAF_CHECK_EQUAL(names, (command{"", "", "db3", "", "db4"}));
  CAF_CHECK_EQUAL(decode_mapping("0=a,N=(none)").value().keyspace_of(1), "");
  for (const auto* invalid : {"", "0=a", "0,N=dbN", "x=a,N=dbN"})
    CAF_CHECK(!decode_mapping(invalid));
}

CAF_TEST(INFO tells the kind and the state of a source) {
  auto x = parse_source_status(
    "# Server\r\nredis_mode:cluster\r\nshutdown_in_milliseconds:9\r\n\r\n"
    "role:slave\r\nmaster_link_status:down\r\nmin_slaves_good_slaves:0\r\n"
    "master_repl_offset:42\r\ncluster_enabled:1\r\n");
  CAF_CHECK(x.offset == 42U && x.is_in_cluster && x.is_shutting_down);
  CAF_CHECK(x.is_replica && x.has_lost_primary && !x.is_sentinel);
  CAF_CHECK(!would_complete_write_quorum(x, 1));
  CAF_CHECK(parse_source_status("server_mode:sentinel\r\n").is_sentinel);
  CAF_CHECK(!parse_source_status("NOAUTH").offset);
}

CAF_TEST(an import must not activate a backlog that evicts keys) {
  auto evicts = [](int used, int backlog, const std::string& more) {
    return would_displace_keys(parse_source_status(
      "maxmemory:1000\nused_memory:" + std::to_string(used)
      + "\nrepl_backlog_size:" + std::to_string(backlog) + '\n' + more));
  };
  CAF_CHECK(evicts(100, 8000, "") && evicts(1010, 60, ""));
  CAF_CHECK(!evicts(100, 900, "") && !evicts(1000, 10, ""));
  for (const auto* line :
       {"maxmemory:0", "repl_backlog_active:1", "role:slave"})
    CAF_CHECK(!evicts(100, 8000, line));
}

CAF_TEST(an import must not be the replica that lets a source accept writes) {
  const std::string replica = "slave0:ip=a,port=6380,state=online,lag=0\n";
  const std::string importer = "slave1:ip=b,port=0,state=online,lag=0\n";
  auto harmful_settings = [](int good, const std::string& lines) {
    auto x = parse_source_status("role:master\nmin_slaves_good_slaves:"
                                 + std::to_string(good) + '\n' + lines);
    std::string result;
    for (uint64_t required = 1; required < 5; ++required)
      if (would_complete_write_quorum(x, required))
        result += std::to_string(required);
    return result;
  };
  CAF_CHECK_EQUAL(harmful_settings(0, ""), "1");
  CAF_CHECK_EQUAL(harmful_settings(1, importer), "1");
  CAF_CHECK_EQUAL(harmful_settings(1, replica), "2");
  CAF_CHECK_EQUAL(harmful_settings(2, replica + importer), "2");
  CAF_CHECK_EQUAL(harmful_settings(3, replica + importer + importer), "23");
}

bool is_partial(const std::string& nodes) {
  return is_partial_shard(parse_cluster_nodes(nodes));
}

CAF_TEST(a marker has a position for each shard) {
  const std::string text
    = "1 import-2 m 2 0 4 0-9,20 a id 7 0 9 10-19 - ? 0 0 0";
  auto x = decode_marker(text).value();
  CAF_CHECK_EQUAL(encode_marker(x), text);
  CAF_CHECK_EQUAL(x.copied_shards(), 1u);
  CAF_CHECK(!decode_marker(text + " 1") && !decode_marker(text + "x"));
  auto heir = parse_source_status("master_replid2:id");
  CAF_CHECK(x.shards[0].has_failed_over_to("b", heir));
  CAF_CHECK(!x.shards[0].has_failed_over_to("a", heir));
  CAF_CHECK(!x.shards[0].has_failed_over_to("b", {}));
}

CAF_TEST(a shard is followed while its primary keeps exactly its slots) {
  auto nodes = parse_cluster_nodes(
    "b h:1@2,,shard-id=x master - 0 0 1 connected 10-19 21-16383\n"
    "a ::1:3@4,name myself,master - 0 0 2 connected 0-9 20\n");
  CAF_CHECK_EQUAL(shard_layout(nodes), (command{"0-9,20", "10-19,21-16383"}));
  CAF_CHECK(shard_layout({nodes[0]}).empty() && nodes[0].hostname.empty());
  CAF_CHECK(nodes[1].ip == "::1" && nodes[1].port == 3
            && nodes[1].hostname == "name");
  CAF_CHECK(role_in_shard(nodes, "0-9,20") == shard_role::primary);
  CAF_CHECK(role_in_shard(nodes, "0-9") == shard_role::resharded);
  CAF_CHECK(role_in_shard(nodes, "10-19") == shard_role::deposed);
  nodes[0].is_failing = true;
  CAF_CHECK(role_in_shard(nodes, "0-9,20") == shard_role::deposed);
  CAF_CHECK(shard_slots{"3300"}.is_foreign_write({"RESTORE-ASKING", "a"}));
  CAF_CHECK(!shard_slots{"3300"}.is_foreign_write({"RESTORE-ASKING", "b"}));
}

CAF_TEST(both kinds of notification name a key) {
  CAF_CHECK_EQUAL(
    parse_notification("__keyspace@0__:a__:b", "set").value().name, "a__:b");
  auto x = parse_notification("__keyevent@12__:del", "k").value();
  CAF_CHECK(x.database == 12 && x.name == "k");
  CAF_CHECK(!parse_notification("__keyevent@x__:del", "k"));
  CAF_CHECK(notifies_of_all_keys("AE") && notifies_of_all_keys("g$lshzxetK"));
  CAF_CHECK(!notifies_of_all_keys("A") && !notifies_of_all_keys("xE"));
}

CAF_TEST(a cluster node has all keys only if no other shard has a slot) {
  const std::string other = "b h:1@2 master - 0 0 1 connected";
  const std::string self = "\na h:3@4 myself,master - 0 0 2 connected";
  const std::string replica = "\nc h:5@6 myself,slave b 0 0 1 connected\n";
  CAF_CHECK(!is_partial(other + self + " 0-16383\n"));
  CAF_CHECK(!is_partial(other + " 0-16383" + replica));
  CAF_CHECK(is_partial(other + " 0" + self + " 1-16383\n"));
  CAF_CHECK(is_partial(other + " 0-16383" + self));
  CAF_CHECK(is_partial(other + self + " 0-16383 [7->-b]\n"));
  CAF_CHECK(is_partial(""));
}

CAF_TEST(keys that avoid a wide range of slots suggest one shard) {
  slot_coverage all;
  slot_coverage middle;
  slot_coverage tagged;
  for (int i = 0; i < 600; ++i) {
    auto key = "key" + std::to_string(i);
    all.add(key);
    tagged.add("{app}" + key);
    auto quarter = slot_of(key, true) / (slot_count / 4);
    if (quarter == 1 || quarter == 2)
      middle.add(key);
    CAF_REQUIRE(!all.suggests_one_shard());
  }
  CAF_CHECK(middle.suggests_one_shard() && !tagged.suggests_one_shard());
}

CAF_TEST(a manifest gives the base first and no replaced file) {
  std::string error;
  CAF_CHECK_EQUAL(files_of_manifest("file i seq 1 type i\r\nfile h type h\n"
                                    "file \"a b\" seq 1 type b",
                                    error),
                  (command{"a b", "i"}));
  CAF_CHECK(files_of_manifest("file ../x seq 1 type b", error).empty());
}

} // namespace migration_test
