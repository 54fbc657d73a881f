// A workload of transactions, and the check that it is strictly serializable.

#pragma once

#include "covey/core/linearizable/operation.hpp"
#include "covey/tests/core/redis/redis_calls.hpp"

#include <deque>
#include <map>
#include <random>

namespace covey::test {

/// All keys share one hash tag. Each writing transaction first appends its
/// number to a journal key, and each reading one first takes the journal's
/// length. The final journal then gives the serial order, including the
/// transactions whose outcome was unknown, and `check` replays that order on
/// plain values.
class serial_history {
public:
  using command_lines = std::vector<std::vector<std::string>>;

  explicit serial_history(std::string tag) : tag_("{" + std::move(tag) + "}") {}

  std::string journal_key() const {
    return tag_ + "journal";
  }
  /// Returns the number of a new random transaction.
  size_t begin(bool writes, std::mt19937_64& random) {
    auto number = all_.size();
    auto& x = all_.emplace_back();
    x.writes = writes;
    x.began = ++clock_;
    if (writes)
      x.commands.push_back({"append", journal_key(), label(number)});
    else
      x.commands.push_back({"strlen", journal_key()});
    for (auto n = 1 + random() % 3; n > 0; --n)
      x.commands.push_back(draw_command(writes, number, random));
    return number;
  }
  /// Returns the number of a transaction that reads everything.
  size_t begin_final_read() {
    auto& x = all_.emplace_back();
    x.began = ++clock_;
    x.commands = {{"strlen", journal_key()}, {"get", journal_key()}};
    for (int i = 0; i < key_count; ++i)
      for (const auto* name : {"get", "hgetall", "smembers"})
        x.commands.push_back({name, key(i)});
    return all_.size() - 1;
  }
  core::command_list operation(size_t number) const {
    return {core::command_mode::atomic, {}, all_[number].commands};
  }
  void succeed(size_t number, std::string_view encoded_replies) {
    all_[number].replies = core::decode_reply(encoded_replies);
    all_[number].ended = ++clock_;
  }
  /// The transaction was reported as not applied.
  void refuse(size_t number) {
    all_[number].refused = true;
  }
  bool has_succeeded(size_t number) const {
    return all_[number].replies.has_value();
  }
  size_t successes() const {
    return static_cast<size_t>(
      std::count_if(all_.begin(), all_.end(), [](const auto& x) {
        return x.replies.has_value();
      }));
  }

  /// The writes that `final_read` has seen.
  size_t writes(size_t final_read) const {
    return all_[final_read].replies.value().items.at(1).text.size()
           / label_bytes;
  }
  /// `final_read` has succeeded. Returns the first violation, or nothing.
  std::string check(size_t final_read) const {
    const auto& journal = all_[final_read].replies->items.at(1).text;
    // By the number of earlier writes: the reads, and then the next write.
    std::vector<std::vector<size_t>> order(journal.size() / label_bytes + 1);
    std::vector<int> runs(all_.size());
    for (size_t i = 0; i < all_.size(); ++i) {
      if (all_[i].writes || !all_[i].replies)
        continue;
      auto position = static_cast<size_t>(all_[i].replies->items.at(0).number);
      if (position > journal.size())
        return "read " + label(i) + " saw a write that was lost";
      order[position / label_bytes].push_back(i);
    }
    for (size_t i = 0; i + 1 < order.size(); ++i) {
      auto number = std::stoul(journal.substr(i * label_bytes, label_bytes));
      if (++runs.at(number) > 1 || all_[number].refused)
        return "write " + label(number) + " ran twice, or after its refusal";
      order[i].push_back(number);
    }
    for (size_t i = 0; i < all_.size(); ++i)
      if (all_[i].writes && all_[i].replies && runs[i] == 0)
        return "acknowledged write " + label(i) + " was lost";
    return replay(order);
  }

private:
  static constexpr int key_count = 6;
  static constexpr size_t label_bytes = 6;

  struct record {
    command_lines commands;
    bool writes = false;
    bool refused = false;
    uint64_t began = 0;
    uint64_t ended = UINT64_MAX;
    std::optional<core::reply> replies;
  };

  static std::string label(size_t number) {
    auto text = std::to_string(number);
    return std::string(label_bytes - text.size(), '0') + text;
  }
  std::string key(uint64_t i) const {
    return tag_ + std::to_string(i);
  }

  std::vector<std::string> draw_command(bool writes, size_t number,
                                        std::mt19937_64& random) const {
    auto name = key(random() % key_count);
    auto value = std::to_string(number);
    auto field = std::to_string(random() % 8);
    const command_lines choices{
      {"get", name},         {"hgetall", name},
      {"smembers", name},    {"exists", name},
      {"set", name, value},  {"set", name, value, "nx"},
      {"incr", name},        {"del", name},
      {"del", name},         {"hset", name, field, value},
      {"hdel", name, field}, {"hincrby", name, field, "1"},
      {"sadd", name, field}, {"srem", name, field}};
    return choices[random() % (writes ? choices.size() : 4)];
  }

  std::string replay(const std::vector<std::vector<size_t>>& order) const {
    std::map<std::string, core::value_state> model;
    uint64_t latest_begin = 0;
    for (const auto& group : order)
      // Reads of the same state are in the order in which they began.
      for (auto number : group) {
        const auto& x = all_[number];
        if (x.ended < latest_begin)
          return label(number) + " is ordered after a later transaction";
        latest_begin = std::max(latest_begin, x.began);
        std::vector<core::reply> replies;
        for (const auto& line : x.commands)
          replies.push_back(
            core::test::call_on_value(line, model[line[1]], {}));
        if (x.replies
            && encode(*x.replies) != encode(core::reply::array(replies)))
          return "the replies of " + label(number) + " differ from the model";
      }
    return {};
  }

  std::string tag_;
  std::deque<record> all_;
  /// Orders beginnings and ends in real time.
  uint64_t clock_ = 0;
};

} // namespace covey::test
