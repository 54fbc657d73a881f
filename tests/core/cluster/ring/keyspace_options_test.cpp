// The table of keyspace options, and the list of tags and values.

#define CAF_SUITE core.keyspace_options

#include "covey/core/base/bytes.hpp"
#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/cluster/changes/epoch_difference.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/core/cluster/ring/keyspace_options.hpp"
#include "covey/core/cluster/ring/stale_reads.hpp"
#include "covey/tests/core/epochs.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <set>

namespace keyspace_options_test {

using namespace covey::core;
using namespace std::string_literals;

namespace {

keyspace_option row(const std::string& key) {
  const auto& all = keyspace_options();
  return *std::find_if(all.begin(), all.end(), [&key](const auto& x) {
    return x.key == key;
  });
}

/// Appends tagged rows to the table for the time of one test.
struct fixture {
  std::vector<keyspace_option>& table
    = const_cast<std::vector<keyspace_option>&>(keyspace_options());
  const std::vector<keyspace_option> original = table;
  epoch x = covey::core::test::make_epoch();

  /// The option "trial" is a number up to 9 for the policy siblings. It borrows
  /// members that such a keyspace does not store.
  fixture() {
    keyspace_option trial{
      "trial", {option_values::kind::number, 0, 9}, 1, {}, "", "", 100, "",
      "0"};
    trial.get = [](const keyspace& k, const option_values&) {
      return std::to_string(k.placements);
    };
    trial.set = [](keyspace& k, const option_values&, std::string_view text) {
      k.placements = std::stoull(std::string{text});
      return true;
    };
    trial.apply = [](const alter_keyspace& change, keyspace& k) {
      if (change.together)
        k.placements = 7;
    };
    table.push_back(trial);
  }
  ~fixture() {
    table = original;
  }

  void add_tag(uint32_t tag, const std::string& key) {
    table.push_back(row(key));
    table.back().tag = tag;
  }
  /// The bytes of `x` with this list of options in its first keyspace.
  std::string with_list(const std::string& list) const {
    auto marked = x;
    marked.keyspaces[0].placements = 7;
    auto bytes = encode(marked);
    auto at = bytes.find("\x64\x01\x37\x00"s);
    CAF_REQUIRE(at != std::string::npos);
    return bytes.replace(at, 4, list);
  }
};

/// Has the linearizable keyspace "jobs", with all its replicas in dc1.
struct region_fixture {
  epoch now = covey::core::test::make_epoch();
  keyspace jobs;

  region_fixture() {
    jobs.name = "jobs";
    jobs.policy = conflict_policy::linearizable;
    jobs.replication = parse_replication("dc1:3").value();
    CAF_REQUIRE_EQUAL(decide(add_keyspace{jobs}), "");
  }
  std::string decide(const epoch_change& change) {
    auto made = make_next(now, change);
    now = made.next.value_or(now);
    return made.error;
  }
  std::string alter(const std::map<std::string, std::string>& options) {
    alter_keyspace change;
    change.name = "jobs";
    for (const auto& [key, text] : options)
      CAF_REQUIRE(row(key).store(change, text));
    return decide(change);
  }
  uint32_t limit_ms() const {
    cluster_view view{std::make_shared<const epoch>(now)};
    return staleness_limit_ms(view, *now.find_keyspace("jobs"));
  }
};

bool mentions(const std::string& text, const char* words) {
  return text.find(words) != std::string::npos;
}

} // namespace

CAF_TEST(keys are unique and tags ascend) {
  std::set<std::string> keys;
  uint32_t last = 0;
  for (const auto& option : keyspace_options()) {
    CAF_CHECK(keys.insert(option.key).second);
    CAF_CHECK(option.tag > last || (option.tag == 0 && last == 0));
    last = option.tag;
  }
}

CAF_TEST(every option returns the choices and limits that it is given) {
  for (const auto& option : keyspace_options()) {
    auto texts = option.values.choices;
    if (option.values.is == option_values::kind::number)
      texts = {std::to_string(option.values.min),
               std::to_string(option.values.max)};
    for (const auto& text : texts) {
      keyspace stored;
      keyspace altered;
      alter_keyspace change;
      CAF_CHECK(option.store(stored, text) && option.store(change, text));
      apply_options(change, altered);
      CAF_CHECK_EQUAL(option.value_in(stored), text);
      CAF_CHECK_EQUAL(option.value_in(altered), text);
    }
    keyspace k;
    CAF_CHECK(!option.store(k, "1 x"));
  }
  keyspace k;
  CAF_CHECK(!row("max-rate").store(k, "4294967296"));
  CAF_CHECK(!row("read").store(k, "default"));
  CAF_CHECK(same_options(k, {}));
}

CAF_TEST(a staleness limit needs a unit and has one stored spelling) {
  auto stored = [](const char* text) {
    keyspace k;
    auto option = row("stale-reads");
    return option.store(k, text) ? option.value_in(k) : "refused";
  };
  for (const auto* text : {"", "off", "auto", "1s", "1500ms", "3600s"})
    CAF_CHECK_EQUAL(stored(text), text);
  CAF_CHECK_EQUAL(stored("2000ms"), "2s");
  CAF_CHECK_EQUAL(stored("2m"), "120s");
  CAF_CHECK_EQUAL(stored("1h"), "3600s");
  for (const auto* text : {"0s", "1ms", "2ms", "999ms", "3601s", "2000", "s",
                           "-5s", "1.5s", "on", "4294968s", "99999999999s"})
    CAF_CHECK_EQUAL(stored(text), "refused");
}

CAF_TEST(leaders are different names that keep their order) {
  CAF_CHECK(parse_name_list("west,east") == (std::vector{"west"s, "east"s}));
  CAF_CHECK(parse_name_list("") == std::vector<std::string>{});
  for (const auto* text : {",", "a,", ",a", "a,,b", "a, b", "a,b,a", "a:1",
                           "a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q"})
    CAF_CHECK(!parse_name_list(text));
}

CAF_TEST_FIXTURE_SCOPE(region_options_tests, region_fixture)

CAF_TEST(an explicit off is stored and allows no stale read) {
  CAF_CHECK_EQUAL(alter({{"stale-reads", "off"}}), "");
  now = decode_epoch(encode(now)).value();
  CAF_CHECK_EQUAL(now.find_keyspace("jobs")->stale_reads_ms, no_stale_reads);
  CAF_CHECK_EQUAL(limit_ms(), 0U);
  CAF_CHECK_EQUAL(alter({{"stale-reads", "auto"}}), "");
  CAF_CHECK_EQUAL(limit_ms(), automatic_staleness_ms);
  now.members[3].data_centre = "dc1";
  now.keyspaces.pop_back();
  CAF_CHECK_EQUAL(limit_ms(), 0U);
  CAF_CHECK_EQUAL(alter({{"stale-reads", "2s"}}), "");
  CAF_CHECK_EQUAL(limit_ms(), 2000U);
}

CAF_TEST(a data centre needs members and replicas to be listed as leader) {
  CAF_CHECK(mentions(alter({{"leaders", "dc1,dc9"}}),
                     "dc9 cannot lead, because it has no members"));
  CAF_CHECK(mentions(alter({{"leaders", "dc2"}}), "gives it no replica"));
  jobs.name = "other";
  jobs.leaders = "dc2";
  CAF_CHECK(mentions(decide(add_keyspace{jobs}), "gives it no replica"));
  jobs.replication = {1, {}};
  CAF_CHECK(mentions(decide(add_keyspace{jobs}), "as in dc2:1"));
  jobs.replication = {3, {}};
  CAF_CHECK_EQUAL(decide(add_keyspace{jobs}), "");
}

CAF_TEST(leaders are checked against the replication that is to come) {
  CAF_CHECK(mentions(alter({{"leaders", "dc1"}, {"replication", "dc2:1"}}),
                     "gives it no replica"));
  CAF_CHECK_EQUAL(alter({{"leaders", "dc2"}, {"replication", "dc1:3,dc2:1"}}),
                  "");
  CAF_CHECK_EQUAL(alter({{"leaders", "dc2,dc1"}}), "");
  now = decode_epoch(encode(now)).value();
  CAF_CHECK_EQUAL(now.find_keyspace("jobs")->leaders, "dc2,dc1");
}

CAF_TEST(
  a listed data centre can lose its replicas and the list can be cleared) {
  CAF_CHECK_EQUAL(alter({{"leaders", "dc1"}}), "");
  CAF_CHECK_EQUAL(alter({{"replication", "dc2:1"}}), "");
  CAF_CHECK_EQUAL(alter({{"ttl-s", "5"}}), "");
  CAF_CHECK_EQUAL(alter({{"leaders", ""}}), "");
  CAF_CHECK_EQUAL(now.find_keyspace("jobs")->leaders, "");
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST_FIXTURE_SCOPE(tagged_options_tests, fixture)

CAF_TEST(the list has the text of each value that is not the default) {
  add_tag(101, "hash-tags");
  add_tag(102, "feed");
  add_tag(300, "max-rate");
  keyspace k;
  CAF_CHECK_EQUAL(encode_tagged_options(k), "");
  k.hash_tags = true;
  k.feed.content = feed_content::new_values;
  k.quota.max_rate = 25;
  auto bytes = encode_tagged_options(k);
  CAF_CHECK(bytes == "\x65\x02on\x66\x03new\xac\x02\x02\x32\x35\x00"s);
  keyspace copy;
  byte_reader in{bytes};
  CAF_CHECK(read_tagged_options(in, copy) && in.done());
  CAF_CHECK(same_options(k, copy));
  for (size_t n = 0; n < bytes.size(); ++n) {
    byte_reader cut{std::string_view{bytes}.substr(0, n)};
    CAF_CHECK(!read_tagged_options(cut, copy));
  }
}

CAF_TEST(a tagged option changes an epoch only while it is set) {
  auto bytes = encode(x);
  auto hash = epoch_hash(x);
  x.keyspaces[0].placements = 7;
  CAF_CHECK_NOT_EQUAL(epoch_hash(x), hash);
  auto copy = decode_epoch(encode(x));
  CAF_CHECK(copy && copy->keyspaces[0].placements == 7);
  x.keyspaces[0].placements = 0;
  table = original;
  CAF_CHECK(encode(x) == bytes);
  CAF_CHECK_EQUAL(epoch_hash(x), hash);
}

CAF_TEST(an unknown tag and any other spelling of a list are refused) {
  CAF_CHECK(decode_epoch(with_list("\x64\x01\x38\x00"s)).has_value());
  for (const auto& list : {
         "\x63\x01\x37\x00"s,             // An unknown tag.
         "\x00"s,                         // No entry.
         "\x64\x01\x30\x00"s,             // The default.
         "\x64\x02\x30\x37\x00"s,         // "07".
         "\x64\x02\x31\x30\x00"s,         // Out of range.
         "\x64\x01\x37\x64\x01\x37\x00"s, // Twice.
       })
    CAF_CHECK(!decode_epoch(with_list(list)));
}

CAF_TEST(the range and the policies of a row are checked) {
  x.keyspaces[0].placements = 10;
  CAF_CHECK(validate(x).at(0) == "keyspace carts: trial must be 0 to 9");
  x.keyspaces[0].policy = conflict_policy::lww;
  CAF_CHECK(validate(x).at(0)
            == "keyspace carts: the policy lww has no trial; omit it");
}

CAF_TEST(a tagged option is altered and described and ends with its keyspace) {
  alter_keyspace change;
  change.name = "carts";
  change.together = true;
  auto next = make_next(x, change).next.value();
  CAF_CHECK_EQUAL(difference(x, next), "keyspace carts has trial 7");
  CAF_CHECK_EQUAL(make_next(next, change).error,
                  "keyspace carts: these settings already apply");
  auto removed = make_next(next, empty_keyspace{"carts", 1, true}).next.value();
  CAF_CHECK_EQUAL(removed.find_keyspace("carts")->placements, 0U);
  table.back().rules.why_fixed = "it is fixed";
  CAF_CHECK_EQUAL(make_next(x, change).error, "keyspace carts: it is fixed");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace keyspace_options_test
