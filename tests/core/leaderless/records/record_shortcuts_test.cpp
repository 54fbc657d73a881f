// The shortcuts for records with one value agree with the general functions.

#define CAF_SUITE core.record_shortcuts

#include "covey/tests/core/leaderless/records/record_writes.hpp"

#include <caf/test/unit_test.hpp>

#include <array>
#include <random>

namespace record_shortcuts_test {

using namespace covey::core;
using namespace covey::core::test;

namespace {

/// Three replicas of one key, with retries, skewed clocks and lost messages.
struct history {
  history(conflict_policy of_key, uint64_t seed)
    : policy(of_key), random(seed) {}

  const record& write_somewhere() {
    auto at = random() % replicas.size();
    auto& r = replicas[at];
    ++writes;
    auto w = put({at + 1, writes}, "value");
    const auto& read = random() % 4 == 0 ? any_replica() : r;
    if (random() % 4 != 0)
      w.seen = read.seen;
    else if (!read.siblings.empty() && random() % 2 == 0)
      w.seen.add(read.siblings.front().id);
    w.fresh.stamp += random() % 3;
    w.fresh.tombstone = random() % 8 == 0;
    w.fresh.expires_at_ms = random() % 8 == 0 ? 1'000'000 : 0;
    request_id request{1, writes - (random() % 6 == 0 ? 1 : 0)};
    if (random() % 8 != 0 && !find_executed(r, request))
      w.fresh.request = request;
    apply(r, w, policy);
    return r;
  }
  record& any_replica() {
    return replicas[random() % replicas.size()];
  }

  conflict_policy policy;
  std::mt19937_64 random;
  std::array<record, 3> replicas;
  uint64_t writes = 0;
};

bool same_requests(const std::vector<executed_request>& x,
                   const std::vector<executed_request>& y) {
  return same_contents({{}, {}, x}, {{}, {}, y});
}

} // namespace

CAF_TEST(a record that supersedes another is the result of their merge) {
  for (auto policy : {lww, siblings}) {
    size_t shortcuts = 0;
    for (uint64_t seed = 1; seed <= 200; ++seed) {
      history h{policy, seed};
      for (size_t step = 0; step < 30; ++step) {
        auto incoming = h.write_somewhere();
        for (auto& stored : h.replicas) {
          std::vector<executed_request> expected;
          std::vector<executed_request> dropped;
          auto merged = merge(stored, incoming, policy, &expected);
          if (supersedes(incoming, stored, policy, dropped)) {
            ++shortcuts;
            if (!same_contents(merged, incoming) || same_version(merged, stored)
                || !same_requests(dropped, expected))
              CAF_FAIL("seed " << seed << ", step " << step);
          }
          if (h.random() % 5 != 0)
            stored = merged;
        }
      }
    }
    CAF_CHECK_GREATER(shortcuts, 1'000u);
  }
}

CAF_TEST(a single value is read exactly if the record decodes to one) {
  size_t singles = 0;
  history h{lww, 1};
  for (size_t step = 0; step < 3'000; ++step) {
    if (step % 10 == 0)
      h = history{step % 20 == 0 ? lww : siblings, step};
    std::string bytes;
    encode(merge(h.write_somewhere(), h.any_replica(), h.policy), bytes);
    if (step % 3 == 0)
      bytes[h.random() % bytes.size()] = static_cast<char>(h.random());
    auto whole = decode_record(bytes);
    auto single = read_single_value(bytes);
    if (single.has_value() != (whole && whole->siblings.size() == 1))
      CAF_FAIL("step " << step);
    if (!single)
      continue;
    ++singles;
    if (!same_contents({whole->seen, {*single}, whole->executed}, *whole))
      CAF_FAIL("step " << step);
  }
  CAF_CHECK_GREATER(singles, 1'000u);
}

} // namespace record_shortcuts_test
