// Two model replicas and an exchange between them, checked in all it claims.

#pragma once

#include "covey/tests/core/leaderless/repair/exchange_model.hpp"

#include <caf/test/unit_test.hpp>

#include <functional>
#include <optional>
#include <random>
#include <set>

namespace covey::test {

/// An exchange between `own` and `peer` on a clock of the test's, where asks,
/// answers and repairs take time and may get lost.
struct exchange_fixture {
  void begin(std::vector<uint16_t> slots) {
    wanted = std::move(slots);
    if (shared.empty())
      shared = wanted;
    config.patience_ms = 500;
    aut.emplace(config, shared, wanted,
                std::map<uint32_t, core::conflict_policy>{
                  {model_keyspace, core::conflict_policy::siblings}},
                now_ms);
  }
  model_replica& at(core::side x) {
    return x == core::side::own ? own : peer;
  }
  bool lost() {
    return random() % 100 < loss_percent;
  }
  uint64_t delay() {
    return 1 + random() % 8;
  }
  void later(uint64_t ms, std::function<void()> what) {
    events.emplace(now_ms + ms, std::move(what));
  }

  void pump() {
    while (auto ask = aut->next_ask(now_ms)) {
      ++asked[ask->question.kind];
      for (const auto& p : ask->question.parts)
        leaves_asked += p.leaves.size();
      if (lost())
        continue;
      later(delay(), [this, x = std::move(*ask)] {
        auto answer = at(x.whom).answer(x.question, shared);
        keys_answered += answer.parts.size();
        if (!lost())
          later(delay(), [this, whom = x.whom, answer] {
            aut->answered(whom, answer, now_ms);
          });
      });
    }
    while (auto repair = aut->next_repair()) {
      ++repairs[repair->stale];
      sources.insert(repair->watermark_ms);
      later(delay(), [this, x = std::move(*repair)] {
        if (x.stale == full) {
          aut->refused(x.id, now_ms);
          return;
        }
        auto arrives = !lost();
        if (arrives)
          at(x.stale).merge(x.key, at(other(x.stale)).at(x.key));
        later(delay(), [this, x, arrives] {
          aut->repaired(x.id, arrives, now_ms);
        });
      });
    }
  }
  static core::side other(core::side x) {
    return x == core::side::own ? core::side::peer : core::side::own;
  }

  void step() {
    snapshots.emplace_back(now_ms, std::pair{own.rows, peer.rows});
    pump();
    ++now_ms;
    while (!events.empty() && events.begin()->first <= now_ms) {
      auto what = std::move(events.begin()->second);
      events.erase(events.begin());
      what();
      pump();
    }
    aut->tick(now_ms);
    for (const auto& x : aut->take_equal()) {
      check_equal(x);
      received.insert(x.received.begin(), x.received.end());
      checked.insert(x.checked.begin(), x.checked.end());
    }
  }
  void finish() {
    auto limit = now_ms + 100'000;
    while (!aut->done() && now_ms < limit)
      step();
    CAF_REQUIRE(aut->done());
  }

  /// Both must have taken in all that either had when the comparison began; if
  /// one only gives, the other all that it had.
  void check_equal(const core::equal_slots& x) {
    for (auto slot : x.slots)
      CAF_REQUIRE(equal.insert(slot).second);
    agreed.insert(x.watermarks.begin(), x.watermarks.end());
    auto i
      = std::find_if(snapshots.begin(), snapshots.end(), [&](const auto& s) {
          return s.first >= x.began_ms;
        });
    CAF_REQUIRE(i != snapshots.end());
    std::set<uint16_t> slots{x.slots.begin(), x.slots.end()};
    for (const auto* rows : {&i->second.first, &i->second.second})
      for (const auto& [key, bytes] : *rows) {
        if (config.gives && rows == &i->second.second)
          continue;
        if (slots.count(core::slot_of(key, true)) == 0)
          continue;
        auto then = *core::decode_record(bytes);
        if (core::may_purge(then, watermark_ms))
          continue;
        for (const auto* now : {config.gives ? &peer : &own, &peer}) {
          auto have = now->at(key);
          CAF_REQUIRE(core::same_version(
            merge(have, then, core::conflict_policy::siblings), have));
        }
      }
  }

  std::string key(uint16_t slot_number, size_t n) {
    // The tag decides about the slot.
    return "{" + tags.at(slot_number) + "}" + std::to_string(n);
  }
  /// Some slots, each with a tag that leads to it.
  std::vector<uint16_t> slots_with_tags(size_t n) {
    for (size_t i = 0; tags.size() < n; ++i)
      tags.emplace(core::slot_of("t" + std::to_string(i), false),
                   "t" + std::to_string(i));
    std::vector<uint16_t> result;
    for (const auto& x : tags)
      result.push_back(x.first);
    return result;
  }
  core::dot fresh(core::incarnation who) {
    return {who, ++counter};
  }
  void both_put(const std::string& k) {
    own.put(k, fresh(1));
    peer.merge(k, own.at(k));
  }

  std::mt19937_64 random{1};
  uint32_t loss_percent = 0;
  uint64_t now_ms = 1'000;
  uint64_t counter = 0;
  core::exchange_config config;
  model_replica own;
  model_replica peer;
  std::vector<uint16_t> shared;
  std::vector<uint16_t> wanted;
  std::map<uint16_t, std::string> tags;
  std::optional<core::exchange> aut;
  std::multimap<uint64_t, std::function<void()>> events;
  std::vector<
    std::pair<uint64_t, std::pair<std::map<std::string, std::string>,
                                  std::map<std::string, std::string>>>>
    snapshots;
  std::set<uint16_t> equal;
  std::set<uint16_t> received;
  std::set<uint16_t> checked;
  /// The side that has no room for records.
  std::optional<core::side> full;
  std::map<uint16_t, uint64_t> agreed;
  /// Watermarks where repairs come from.
  std::set<uint64_t> sources;
  uint64_t watermark_ms = 0;
  std::map<core::question_kind, int> asked;
  std::map<core::side, int> repairs;
  size_t leaves_asked = 0;
  size_t keys_answered = 0;
};

} // namespace covey::test
