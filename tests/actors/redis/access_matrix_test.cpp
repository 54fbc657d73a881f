// Every kind of user against every command and subcommand of the table.

#define CAF_SUITE redis.access_matrix

#include "covey/actors/redis/base/redis_request.hpp"
#include "covey/actors/redis/commands/redis_commands.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/tests/actors/redis/test_users.hpp"

#include <caf/test/unit_test.hpp>

#include <set>
#include <sstream>

namespace access_matrix_test {

using namespace covey;

namespace {

struct command_group {
  /// The users of `test::test_policy` that may run the commands in database 0.
  std::string users;
  std::string commands;
};

/// A new command or subcommand must be added to one of these groups.
const std::vector<command_group> groups{
  {"stranger guest reader writer owner dba monitor admin",
   "auth hello quit reset"},
  {"guest reader writer owner dba monitor admin",
   "acl|help acl|whoami asking client|caching client|getname client|getredir "
   "client|help client|id client|info client|no-evict client|no-touch "
   "client|reply client|setinfo client|setname client|tracking "
   "client|trackinginfo role sentinel cluster|info cluster|myshardid "
   "cluster|keyslot cluster|myid cluster|nodes cluster|shards "
   "cluster|slots command command|count command|docs command|getkeys "
   "command|help command|info command|list config|get covey.consistency "
   "discard echo exec host: info multi ping post punsubscribe readonly "
   "readwrite select sunsubscribe time unsubscribe unwatch wait "
   "waitaof cluster|help cluster|replicas cluster|slaves"},
  {"reader writer owner dba admin",
   "bitcount bitfield_ro bitpos covey.get dbsize dump eval_ro evalsha_ro "
   "exists expiretime geodist geohash geopos georadius_ro "
   "georadiusbymember_ro geosearch get getbit getrange hexists hget "
   "hgetall hkeys hlen hmget hrandfield hscan hstrlen hvals keys lcs "
   "lindex llen lpos lrange memory mget object pexpiretime pfcount "
   "psubscribe pttl pubsub|channels pubsub|help pubsub|numpat "
   "pubsub|numsub pubsub|shardchannels pubsub|shardnumsub randomkey scan "
   "scard script|exists script|load sdiff sinter sintercard sismember "
   "smembers smismember sort_ro srandmember sscan ssubscribe strlen "
   "subscribe substr sunion touch ttl type watch xinfo xlen xpending "
   "xrange xread xrevrange zcard zcount zdiff zinter zintercard "
   "zlexcount zmscore zrandmember zrange zrangebylex zrangebyscore zrank "
   "zrevrange zrevrangebylex zrevrangebyscore zrevrank zscan zscore "
   "zunion fcall_ro function|dump function|help function|list function|stats "
   "hexpiretime hpexpiretime hpttl httl cluster|countkeysinslot "
   "cluster|getkeysinslot script|help"},
  {"writer owner dba admin",
   "append bitfield bitop blmove blmpop blpop brpop brpoplpush bzmpop "
   "bzpopmax bzpopmin copy covey.del covey.put decr decrby del delifeq "
   "eval evalsha expire expireat geoadd georadius georadiusbymember "
   "geosearchstore getdel getex getset hdel hincrby hincrbyfloat hmset "
   "hset hsetnx incr incrby incrbyfloat linsert lmove lmpop lpop lpush "
   "lpushx lrem lset ltrim move mset msetnx persist pexpire pexpireat "
   "pfadd pfmerge psetex publish rename renamenx restore restore-asking "
   "rpop rpoplpush rpush rpushx sadd sdiffstore set setbit setex setnx "
   "setrange sinterstore smove sort spop spublish srem sunionstore "
   "unlink xack xadd xautoclaim xclaim xdel xgroup xreadgroup xsetid "
   "xtrim zadd zdiffstore zincrby zinterstore zmpop zpopmax zpopmin "
   "zrangestore zrem zremrangebylex zremrangebyrank zremrangebyscore "
   "zunionstore fcall function|delete function|load function|restore hexpire "
   "hexpireat hgetdel hgetex hpersist hpexpire hpexpireat hsetex"},
  {"owner dba admin", "flushdb function|flush"},
  {"dba admin", "flushall"},
  {"monitor admin", "client|list latency|help latency|history latency|latest "
                    "slowlog|get slowlog|help slowlog|len"},
  {"admin", "client|kill client|unblock config|resetstat config|set "
            "function|kill latency|reset monitor script|flush script|kill "
            "slowlog|reset"}};

std::set<std::string> words_of(const std::string& text) {
  std::istringstream in{text};
  return {std::istream_iterator<std::string>{in}, {}};
}

std::map<std::string, std::set<std::string>> users_by_command() {
  std::map<std::string, std::set<std::string>> result;
  for (const auto& group : groups)
    for (const auto& command : words_of(group.commands))
      result.emplace(command, words_of(group.users));
  return result;
}

/// Has the fewest arguments that the command accepts.
std::string line_of(const core::command_spec& spec,
                    const core::command_rule& rule) {
  std::string result{spec.name};
  auto count = 1;
  if (!rule.subcommand.empty()) {
    result.append(" ").append(rule.subcommand);
    ++count;
  }
  for (; count < std::abs(spec.arity); ++count)
    result += " 0";
  return result;
}

struct fixture : test::access_fixture {
  bool is_allowed(const std::string& user, const std::string& line) {
    log_in(user);
    auto refusals = host.refusals;
    send(line);
    auto has_asked = !host.pending.empty();
    auto result = replies();
    auto is_refused = host.refusals > refusals;
    if (is_refused) {
      CAF_CHECK(!has_asked);
      CAF_CHECK_EQUAL(result.substr(0, 7),
                      user == "stranger" ? "-NOAUTH" : "-NOPERM");
    }
    return !is_refused;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(tests, fixture)

CAF_TEST(each command is allowed to exactly the expected users) {
  auto expected = users_by_command();
  for (const auto& spec : redis::redis_commands().rows()) {
    // Internal commands are unknown to clients.
    if (redis::redis_request{redis::redis_commands(), {std::string{spec.name}}}
          .spec
        != &spec)
      continue;
    const auto& rules = redis::redis_commands().rules().of(spec);
    if (rules.empty())
      CAF_ERROR("no rule for " << std::string{spec.name});
    for (const auto& rule : rules) {
      // Sessions do not audit calls with one key.
      CAF_CHECK(spec.keys.first == 0 || !rule.is_administrative());
      std::set<std::string> allowed;
      for (const auto& user : words_of(groups.front().users))
        if (is_allowed(user, line_of(spec, rule)))
          allowed.insert(user);
      if (allowed != expected[rule.name()])
        CAF_ERROR(rule.name()
                  << " is allowed to " << caf::deep_to_string(allowed));
      expected.erase(rule.name());
    }
  }
  for (const auto& entry : expected)
    CAF_ERROR("no rule for " << entry.first);
}

CAF_TEST(each subcommand that HELP lists has a rule) {
  auto expected = users_by_command();
  for (const auto& spec : redis::redis_commands().rows()) {
    std::string name{spec.name};
    if (expected.count(name + "|help") == 0)
      continue;
    log_in("admin");
    auto words = words_of(run(name + " help"));
    words.erase("+Subcommands");
    for (const auto& word : words)
      if (word.front() == '+'
          && expected.count(name + "|" + core::lower(word.substr(1))) == 0)
        CAF_ERROR("no rule for " << name << " " << word);
  }
}

CAF_TEST(a subcommand without a rule needs the role admin) {
  auto error_code = [this](const std::string& user, const std::string& line) {
    log_in(user);
    auto answer = run(line);
    return answer.substr(0, answer.find(' '));
  };
  CAF_CHECK_EQUAL(error_code("dba", "CLIENT PAUSE 1"), "-NOPERM");
  CAF_CHECK_EQUAL(error_code("monitor", "CLUSTER RESET"), "-NOPERM");
  CAF_CHECK_EQUAL(error_code("admin", "CLUSTER RESET"), "-ERR");
}

CAF_TEST(a subcommand without a rule is audited only before a login) {
  log_in("dba");
  run("CLIENT PAUSE 1");
  CAF_CHECK_EQUAL(host.refusals, 0U);
  CAF_CHECK(!is_allowed("stranger", "CLIENT PAUSE 1"));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace access_matrix_test
