// The decisions of an import that replays writes. process.live_import checks
// them against running servers.

#define CAF_SUITE core.migration

#include "covey/core/migration/aof_manifest.hpp"
#include "covey/core/migration/marker.hpp"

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

CAF_TEST(newer commands become older ones or are named) {
  CAF_CHECK_EQUAL(translated("xadd s keepref maxlen = 2 limit 9 1-1 limit v"),
                  "xadd s maxlen 2 1-1 limit v;");
  CAF_CHECK_EQUAL(translated("hsetex h pxat 9 fields 1 f v"),
                  "(loss) HSET h f v;");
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
  import_marker next{"1", 2, "m", import_phase::following, "id", {7, 3}, 9, 4};
  auto text = encode_marker(next);
  CAF_CHECK_EQUAL(encode_marker(decode_marker(text).value()), text);
  auto whole = combine_markers({next, old}).value();
  CAF_CHECK(whole.phase == import_phase::copying && whole.resume.offset == 7);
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
