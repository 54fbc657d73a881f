// The formats and the compaction policy of sorted runs.

#define CAF_SUITE core.sorted_runs

#include "covey/core/base/hash.hpp"
#include "covey/core/runs/compaction_policy.hpp"
#include "covey/core/runs/segment_summary.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>

namespace sorted_runs_test {

using namespace covey::core;
using namespace covey::core::runs;
using namespace std::string_literals;

namespace {

constexpr uint64_t mb = 1 << 20;

segment_info segment_of(uint64_t id, uint64_t bytes, const char* first = "a",
                        const char* last = "z") {
  return {id, bytes, 0, bytes, first, last};
}

/// One run per size, newest first.
manifest runs_of(const std::vector<uint64_t>& sizes_mb) {
  manifest result;
  for (auto size : sizes_mb)
    result.runs.emplace_back().segments.push_back(segment_of(1, size * mb));
  return result;
}

std::string describe(const std::optional<merge_plan>& plan) {
  if (!plan)
    return "none";
  return std::to_string(plan->inputs) + " above " + std::to_string(plan->older)
         + (plan->started ? " started" : "");
}

table_condition with_garbage(uint64_t in_runs_mb, uint64_t after_flush_mb = 0) {
  table_condition result;
  result.garbage = {in_runs_mb * mb, after_flush_mb * mb};
  return result;
}

} // namespace

CAF_TEST(rows have fixed bytes and a truncated row is detected) {
  std::string bytes;
  append_row(bytes, {"k", "value", false});
  append_row(bytes, {"empty", "", false});
  append_row(bytes, {"gone", "", true});
  CAF_CHECK_EQUAL(bytes, "\1k\6value\5empty\1\4gone\0"s);
  std::string_view rest = bytes;
  packed_row row;
  CAF_CHECK(take_row(rest, row) && row.value == "value");
  CAF_CHECK(take_row(rest, row) && row.value.empty() && !row.deleted);
  CAF_CHECK(take_row(rest, row) && row.key == "gone" && row.deleted);
  CAF_CHECK(!take_row(rest, row) && rest.empty());
  rest = std::string_view{bytes}.substr(0, 5);
  CAF_CHECK(!take_row(rest, row) && !rest.empty());
}

CAF_TEST(a stored filter has every key and under one percent of others) {
  constexpr size_t count = 50'000;
  segment_summary::builder builder;
  for (size_t i = 0; i < count; ++i)
    builder.add({"key" + std::to_string(i), "", i % 2 == 0});
  auto bytes = builder.finish().encode();
  auto summary = segment_summary::decode(bytes);
  CAF_REQUIRE(summary);
  size_t present = 0;
  size_t false_positives = 0;
  for (size_t i = 0; i < count; ++i) {
    present += summary->may_contain(hash64("key" + std::to_string(i)));
    false_positives += summary->may_contain(hash64("no" + std::to_string(i)));
  }
  CAF_CHECK_EQUAL(present, count);
  CAF_CHECK_LESS(false_positives, count / 100);
  CAF_CHECK_LESS(summary->filter_bytes(), count * 16 / 10);
  // Stored filters depend on the position of every bit.
  CAF_CHECK_EQUAL(hash64(bytes), uint64_t{15028203876977792698u});
  CAF_CHECK(!segment_summary::decode(bytes.substr(0, bytes.size() - 1)));
  CAF_CHECK(!segment_summary::decode(""));
}

CAF_TEST(samples are weighted by bytes and not by rows) {
  segment_summary::builder builder;
  std::string large(100'000, 'v');
  for (size_t i = 0; i < 100'000; ++i)
    if (i % 1000 == 0)
      builder.add({"large", large, false});
    else
      builder.add({"small", std::string_view{large}.substr(0, 25), false});
  auto samples = builder.finish().samples();
  auto count = std::count(samples.begin(), samples.end(), "large");
  auto percent = static_cast<size_t>(count) * 100 / samples.size();
  CAF_CHECK(samples.size() >= 64 && samples.size() <= 128);
  CAF_CHECK(percent >= 65 && percent <= 85);
}

CAF_TEST(a manifest has fixed bytes and every truncation is refused) {
  manifest x;
  x.first_log = 7;
  x.runs.push_back({{{3, 100, 10, 120, "a", "c"}}, "b", 0});
  x.runs.push_back({{}, "", 1});
  auto bytes = encode(x);
  CAF_CHECK_EQUAL(bytes, "\1\7\2\1b\0\1\3\144\12\170\1a\1c\0\1\0"s);
  auto decoded = decode_manifest(bytes);
  CAF_CHECK(decoded && encode(*decoded) == bytes);
  for (size_t size = 0; size < bytes.size(); ++size)
    CAF_CHECK(!decode_manifest(bytes.substr(0, size)));
  CAF_CHECK(!decode_manifest("\2" + bytes.substr(1)));
  x.runs.back().merge_inputs = 2;
  CAF_CHECK(!decode_manifest(encode(x)));
}

CAF_TEST(a manifest that breaks an invariant is not decoded) {
  manifest x;
  x.runs.push_back(
    {{segment_of(1, mb, "h", "k"), segment_of(2, mb, "l")}, "i", 0});
  x.runs.push_back({{segment_of(3, mb)}, "i", 0});
  x.runs.push_back({{segment_of(4, mb, "a", "h")}, "", 2});
  CAF_REQUIRE(decode_manifest(encode(x)));
  std::vector broken(9, x);
  broken[0].runs[0].segments[1].first_key = "k";
  broken[1].runs[0].segments[1].id = 3;
  broken[2].runs[0].segments[1].id = 0;
  broken[3].runs[0].segments[1].marker_bytes = 2 * mb;
  broken[4].runs[1].from = "j";
  broken[5].runs[2].segments[0].last_key = "i";
  broken[6].runs[2].merge_inputs = 1;
  broken[7].runs.pop_back();
  broken[8].first_log = 0;
  for (const auto& y : broken)
    CAF_CHECK(!decode_manifest(encode(y)) && has_known_format(encode(y)));
  CAF_CHECK(!has_known_format("\3"));
}

CAF_TEST(a rewrite removes an empty run unless a merge counts it) {
  manifest x;
  x.runs.push_back({{segment_of(1, mb)}, "", 0});
  x.runs.push_back({{segment_of(2, mb)}, "i", 0});
  x.runs.push_back({{segment_of(3, mb, "a", "h")}, "", 1});
  replace_segment(x, 1, segment_of(4, 1, "b", "c"));
  CAF_CHECK_EQUAL(x.runs[0].bytes(), 1u);
  for (uint64_t id : {2, 3, 4})
    replace_segment(x, id, std::nullopt);
  CAF_CHECK(x.runs.size() == 2 && x.bytes() == 0 && is_valid(x));
}

CAF_TEST(the segment with the most garbage whose copy fits is rewritten) {
  std::vector<segment_garbage> all{
    {1, 32 * mb, 0}, {2, 8 * mb, mb / 8}, {3, 32 * mb, 2 * mb}};
  CAF_CHECK(plan_rewrite(all, 100 * mb).value().id == 3);
  CAF_CHECK(plan_rewrite(all, 10 * mb).value().id == 2);
  CAF_CHECK(!plan_rewrite(all, 4 * mb));
  CAF_CHECK(!plan_rewrite({all[0]}, 100 * mb));
}

CAF_TEST(a merge releases its inputs step by step while flushes add runs) {
  manifest x;
  x.runs.push_back({{segment_of(1, mb, "a", "z")}, "", 0});
  x.runs.push_back(
    {{segment_of(2, mb, "a", "f"), segment_of(3, mb, "g", "z")}, "", 0});
  auto plan = plan_merge(x, with_garbage(1));
  CAF_REQUIRE_EQUAL(describe(plan), "2 above 0");
  x.runs.emplace(x.runs.begin())->segments.push_back(segment_of(4, mb));
  advance_merge(x, plan.value(), segment_of(5, mb, "a", "h"), "i");
  CAF_REQUIRE_EQUAL(x.runs.size(), 4u);
  CAF_CHECK_EQUAL(x.runs[0].from, "");
  CAF_CHECK_EQUAL(x.runs[1].from, "i");
  CAF_CHECK_EQUAL(x.runs[2].segments.size(), 1u);
  plan = plan_merge(x, {});
  CAF_REQUIRE_EQUAL(describe(plan), "2 above 0 started");
  advance_merge(x, plan.value(), segment_of(6, mb, "i", "z"), std::nullopt);
  CAF_REQUIRE_EQUAL(x.runs.size(), 2u);
  CAF_CHECK_EQUAL(x.runs[0].segments.front().id, 4u);
  CAF_CHECK_EQUAL(x.runs[1].segments.size(), 2u);
  CAF_CHECK_EQUAL(describe(plan_merge(x, {})), "none");
  advance_merge(x, {0, 2, false}, std::nullopt, std::nullopt);
  CAF_CHECK(x.runs.empty());
}

CAF_TEST(runs of similar size are merged and only the oldest drops markers) {
  CAF_CHECK_EQUAL(describe(plan_merge(runs_of({8, 8, 8, 900}), {})), "none");
  auto plan = plan_merge(runs_of({8, 8, 8, 8, 32, 900}), {});
  CAF_CHECK_EQUAL(describe(plan), "5 above 1");
  CAF_CHECK(plan && !plan->drops_markers());
  plan = plan_merge(runs_of({1, 8, 8, 8, 8}), {});
  CAF_CHECK(plan && plan->drops_markers());
}

CAF_TEST(newer runs are merged before a long merge continues) {
  auto x = runs_of({8, 8, 8, 8, 500, 900, 100});
  x.runs.back().merge_inputs = 2;
  CAF_CHECK_EQUAL(describe(plan_merge(x, {})), "4 above 3");
  table_condition full;
  full.disk_full = true;
  CAF_CHECK_EQUAL(describe(plan_merge(x, full)), "2 above 0 started");
}

CAF_TEST(a third of garbage is collected at once and a tenth when idle) {
  auto x = runs_of({20, 100});
  CAF_CHECK_EQUAL(describe(plan_merge(x, with_garbage(40))), "2 above 0");
  auto some = with_garbage(15);
  CAF_CHECK_EQUAL(describe(plan_merge(x, some)), "none");
  some.idle = true;
  CAF_CHECK_EQUAL(describe(plan_merge(x, some)), "2 above 0");
  CAF_CHECK(flush_frees_space(x, with_garbage(10, 30)));
  CAF_CHECK(!flush_frees_space(x, with_garbage(10, 20)));
  CAF_CHECK(!flush_frees_space(x, with_garbage(100, 0)));
}

CAF_TEST(ten thousand flushes leave few runs and rewrite each byte few times) {
  constexpr uint64_t flushes = 10'000;
  manifest x;
  uint64_t rewritten = 0;
  size_t most_runs = 0;
  for (uint64_t i = 0; i < flushes; ++i) {
    x.runs.emplace(x.runs.begin())->segments.push_back(segment_of(1, 20 * mb));
    most_runs = std::max(most_runs, x.runs.size());
    while (auto plan = plan_merge(x, {})) {
      uint64_t bytes = 0;
      for (size_t input = 0; input < plan->inputs; ++input)
        bytes += x.runs[plan->first_input(x) + input].bytes();
      rewritten += bytes;
      advance_merge(x, *plan, segment_of(1, bytes), std::nullopt);
    }
  }
  CAF_CHECK_EQUAL(x.bytes(), flushes * 20 * mb);
  CAF_CHECK_LESS(most_runs, slowdown_runs);
  CAF_CHECK_LESS(rewritten / x.bytes(), 8u);
}

CAF_TEST(writes slow down gradually before they stop) {
  CAF_CHECK(!write_rate(slowdown_runs, 0.5, true));
  CAF_CHECK(!write_rate(1, 0.99, false));
  auto previous = UINT64_MAX;
  for (auto runs = slowdown_runs + 1; runs < 2 * slowdown_runs; ++runs) {
    auto rate = write_rate(runs, 0, false).value_or(0);
    CAF_CHECK(rate > 0 && rate < previous);
    previous = rate;
  }
  CAF_CHECK(write_rate(2 * slowdown_runs, 0, false) == 0u);
  CAF_CHECK(write_rate(1, 0.6, true) > write_rate(1, 0.9, true));
  CAF_CHECK(write_rate(1, 1, true) == 0u);
}

} // namespace sorted_runs_test
