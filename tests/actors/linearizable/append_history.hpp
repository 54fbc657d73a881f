// What transactions on append-only keys have seen, and the check that it is
// strictly serializable, and that stale reads keep their bound.

#pragma once

#include "covey/core/values/version.hpp"
#include "covey/tests/actors/linearizable/dependency_graph.hpp"

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace covey::test {

/// Each write appends the label of its transaction to a key. The final values
/// then give the order of each key's writes, including those whose outcome was
/// unknown, and every read is a prefix of them (Kingsbury and Alvaro, "Elle",
/// 2020).
class append_history {
public:
  static constexpr size_t label_bytes = 5;
  /// An absent key has the empty value.
  using values = std::map<std::string, std::string>;

  struct record {
    /// Names the kind of transaction in a violation.
    const char* kind = "";
    /// The keys to which it appends.
    std::set<std::string> writes{};
    /// It writes only if these keys have these values.
    values conditions{};
    /// Without its own writes.
    values reads{};
    /// The sizes of the values after its writes, as far as they are known.
    std::map<std::string, size_t> sizes{};
    /// It was reported as not applied, or a condition has failed.
    bool is_refused = false;
    uint64_t began = 0;
    /// 0: no reply has come.
    uint64_t ended = 0;
    uint64_t began_ms = 0;
    uint64_t ended_ms = 0;
    /// Set for a stale read, which has no place in the serial order. It must
    /// reflect the writes that were acknowledged before this time.
    std::optional<uint64_t> horizon_ms{};
  };

  /// The clock outlives the history.
  explicit append_history(const uint64_t& now_ms) : now_ms_(now_ms) {}

  static std::string label(size_t number) {
    auto text = std::to_string(number);
    return std::string(label_bytes - text.size(), '0') + text;
  }

  /// Returns the number of the transaction.
  size_t begin(const char* kind) {
    all_.push_back({kind});
    all_.back().began = ++clock_;
    all_.back().began_ms = now_ms_;
    return all_.size() - 1;
  }
  record& at(size_t number) {
    return all_[number];
  }
  void end(size_t number) {
    if (all_[number].ended != 0)
      return;
    all_[number].ended = ++clock_;
    all_[number].ended_ms = now_ms_;
  }
  void note_version(const std::string& key, size_t size,
                    core::write_version version) {
    if (versions_[key].try_emplace(size, version).first->second != version)
      fail("one value of " + key + " has two versions");
  }
  void fail(std::string violation) {
    if (violation_.empty())
      violation_ = std::move(violation);
  }

  /// `last` has every key. Returns the first violation, or nothing.
  std::string check(const values& last) {
    check_versions();
    // One node for each transaction, and then one for each instant.
    dependency_graph graph{all_.size() + clock_ + 1};
    for (uint64_t i = 0; i < clock_; ++i)
      graph.add(all_.size() + i, all_.size() + i + 1);
    std::vector<std::set<std::string>> applied(all_.size());
    for (const auto& [key, value] : last)
      order_writes(key, value, applied, graph);
    for (size_t i = 0; i < all_.size() && violation_.empty(); ++i) {
      if (auto horizon_ms = all_[i].horizon_ms) {
        check_stale_reads(i, *horizon_ms, last);
        continue;
      }
      check_writes(i, applied[i], last);
      order_reads(i, all_[i].reads, last, graph);
      if (!applied[i].empty())
        order_reads(i, all_[i].conditions, last, graph);
      graph.add(all_.size() + all_[i].began, i);
      if (all_[i].ended != 0)
        graph.add(i, all_.size() + all_[i].ended);
    }
    if (auto cycle = graph.find_cycle(); !cycle.empty())
      fail(describe(cycle));
    return violation_;
  }

  /// After `check`: the stale reads that have missed an acknowledged write.
  size_t outdated_reads() const {
    return outdated_.size();
  }

private:
  static size_t writer_at(const std::string& value, size_t offset) {
    return std::stoul(value.substr(offset, label_bytes));
  }
  std::string name(size_t number) const {
    return all_[number].kind + (" " + label(number));
  }
  std::string describe(const std::vector<size_t>& cycle) const {
    std::string result = "no serial order has";
    for (auto node : cycle)
      if (node < all_.size())
        result += " " + name(node) + " before";
    return result + " the first";
  }

  void check_versions() {
    for (const auto& [key, by_size] : versions_) {
      core::write_version previous;
      for (const auto& [size, version] : by_size) {
        if (!(previous < version))
          fail("the version of " + key + " has not risen");
        previous = version;
      }
    }
  }

  void order_writes(const std::string& key, const std::string& value,
                    std::vector<std::set<std::string>>& applied,
                    dependency_graph& graph) {
    for (size_t at = 0; at < value.size(); at += label_bytes) {
      auto writer = writer_at(value, at);
      if (!applied.at(writer).insert(key).second)
        fail(name(writer) + " ran twice on " + key);
      if (at > 0)
        graph.add(writer_at(value, at - label_bytes), writer);
    }
  }

  void check_writes(size_t number, const std::set<std::string>& applied,
                    const values& last) {
    const auto& x = all_[number];
    if (!applied.empty() && x.is_refused)
      fail(name(number) + " ran after its refusal");
    if (!applied.empty() && applied != x.writes)
      fail(name(number) + " was applied in part");
    for (const auto& [key, size] : x.sizes)
      if (const auto& value = last.at(key);
          size < label_bytes || size > value.size()
          || writer_at(value, size - label_bytes) != number)
        fail("the acknowledged write of " + name(number) + " to " + key
             + " was lost or moved");
  }

  void check_stale_reads(size_t number, uint64_t horizon_ms,
                         const values& last) {
    const auto& x = all_[number];
    for (const auto& [key, seen] : x.reads) {
      const auto& value = last.at(key);
      if (value.compare(0, seen.size(), seen) != 0)
        return fail(name(number) + " saw an uncommitted write to " + key);
      for (auto at = seen.size(); at < value.size(); at += label_bytes) {
        const auto& missed = all_[writer_at(value, at)];
        if (missed.ended == 0 || missed.ended > x.began)
          continue;
        outdated_.insert(number);
        if (missed.ended_ms < horizon_ms)
          return fail(name(number) + " at " + std::to_string(x.began_ms)
                      + " ms has missed " + (seen.empty() ? "" : "a write to ")
                      + key + ", acknowledged "
                      + std::to_string(x.began_ms - missed.ended_ms)
                      + " ms earlier");
      }
    }
  }

  void order_reads(size_t number, const values& reads, const values& last,
                   dependency_graph& graph) {
    for (const auto& [key, seen] : reads) {
      const auto& value = last.at(key);
      if (value.compare(0, seen.size(), seen) != 0)
        return fail(name(number) + " saw a lost write to " + key);
      if (!seen.empty())
        graph.add(writer_at(value, seen.size() - label_bytes), number);
      if (seen.size() < value.size())
        graph.add(number, writer_at(value, seen.size()));
    }
  }

  const uint64_t& now_ms_;
  std::deque<record> all_;
  std::set<size_t> outdated_;
  /// By key and size of the value.
  std::map<std::string, std::map<size_t, core::write_version>> versions_;
  /// Orders beginnings and ends in real time.
  uint64_t clock_ = 0;
  std::string violation_;
};

} // namespace covey::test
