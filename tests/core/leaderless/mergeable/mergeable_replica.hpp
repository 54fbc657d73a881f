// One replica of a mergeable key, for tests.

#pragma once

#include "covey/core/leaderless/mergeable/merge_write.hpp"
#include "covey/core/leaderless/repair/purge.hpp"
#include "covey/core/redis/procedures.hpp"

#include <algorithm>
#include <map>
#include <sstream>
#include <string>
#include <vector>

namespace covey::test {

/// The clock and settings that all replicas of a test share.
struct mergeable_world {
  core::visibility when() const {
    return {now_us / 1000, emptied_us};
  }
  void pass_s(uint64_t seconds) {
    now_us += seconds * 1'000'000;
  }

  uint64_t now_us = 1'000'000'000;
  uint64_t emptied_us = 0;
  core::merge_settings settings;
  core::edit_defect defect = core::edit_defect::none;
};

/// Stores the encoded record, so that every step also tests the format.
struct mergeable_replica {
  mergeable_replica(mergeable_world& shared, core::incarnation id)
    : world(&shared), last{id, 0} {}

  core::record record() const {
    return bytes.empty() ? core::record{} : core::decode_record(bytes).value();
  }
  void store(const core::record& r) {
    std::string next;
    core::encode(r, next);
    bytes = std::move(next);
  }
  void receive(const mergeable_replica& other) {
    store(
      core::merge(record(), other.record(), core::conflict_policy::mergeable));
  }

  core::merge_result write(core::merge_form form, std::string_view payload,
                           const core::context& observed = {}) {
    auto r = record();
    core::edit_author author;
    author.when = world->when();
    author.writer = last.inc;
    author.next_dot = [this] {
      ++last.counter;
      return last;
    };
    author.stamp
      = std::max({++world->now_us, r.highest_stamp(), world->emptied_us}) + 1;
    author.observed = observed;
    author.defect = world->defect;
    world->settings.date_ms = world->now_us / 1000;
    core::merge_write operation{r, author, world->settings,
                                core::redis_data_procedures()};
    auto result = operation.execute(form, payload);
    if (result.refusal == core::merge_refusal::none)
      store(r);
    return result;
  }

  /// The words of `text`, with a key after the first.
  static std::vector<std::string> line(const std::string& text) {
    std::istringstream in{text};
    std::vector<std::string> result;
    for (std::string word; in >> word;)
      result.push_back(word);
    result.insert(result.begin() + 1, "key");
    return result;
  }
  /// Returns the reply or the reason for the refusal, as text.
  std::string run(const std::string& text, const core::context& observed = {}) {
    auto result
      = write(core::merge_form::command, core::encode(line(text)), observed);
    if (result.refusal != core::merge_refusal::none)
      return "refused: " + result.text;
    auto x = core::decode_reply(result.text).value();
    return x.what == core::reply::kind::integer ? std::to_string(x.number)
                                                : x.text;
  }

  core::value_state state() const {
    return core::visible_value(record(), world->when());
  }
  /// A string has one element with an empty name.
  std::map<std::string, std::string> elements() const {
    auto value = state().value;
    if (value && core::kind_of(*value) == core::value_kind::string)
      return {{"", *value}};
    std::map<std::string, std::string> result;
    if (value) {
      auto items = core::decode_items(*value, core::kind_of(*value)).value();
      result.insert(items.begin(), items.end());
    }
    return result;
  }
  /// "5" for a string, "a b" for a set, "a=1 b=2" for a hash.
  std::string show() const {
    std::string result;
    for (const auto& [name, value] : elements())
      result.append(result.empty() ? "" : " ")
        .append(name)
        .append(name.empty() || value.empty() ? "" : "=")
        .append(value);
    return result;
  }

  mergeable_world* world;
  core::dot last;
  std::string bytes;
};

} // namespace covey::test
