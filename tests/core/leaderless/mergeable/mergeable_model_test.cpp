// Mergeable records against a model that keeps every operation.

#define CAF_SUITE core.mergeable_model

#include "covey/tests/core/leaderless/mergeable/mergeable_replica.hpp"
#include "covey/tests/core/random_cases.hpp"

#include <caf/test/unit_test.hpp>

#include <bitset>
#include <optional>
#include <random>

namespace mergeable_model_test {

using namespace covey::core;

namespace {

constexpr size_t max_operations = 256;
using operation_set = std::bitset<max_operations>;

/// A write of one element, or a remove.
struct operation {
  /// Nothing: all elements.
  std::optional<std::string> name;
  /// `none` for a remove.
  entry_kind kind = entry_kind::none;
  /// A register's value or an increment's amount.
  int64_t number = 0;
  incarnation writer = 0;
  /// The operations that its author had seen.
  operation_set past;
};

/// Computes values from sets of operations, without dots or records.
struct operation_log {
  /// Whether operation `later` ends the effect of operation `earlier`.
  bool cancels(size_t later, size_t earlier) const {
    const auto& x = all[later];
    const auto& y = all[earlier];
    if (!x.past[earlier] || (x.name && x.name != y.name))
      return false;
    return !is_counter(x.kind) || (is_counter(y.kind) && x.writer == y.writer);
  }
  bool is_live(size_t i, const operation_set& known) const {
    for (auto later = i + 1; later < all.size(); ++later)
      if (known[later] && cancels(later, i))
        return false;
    return known[i] && all[i].kind != entry_kind::none;
  }
  /// An increment carries its writer's earlier ones, back to the last reset
  /// that the writer had seen.
  int64_t total(size_t i) const {
    int64_t result = all[i].number;
    for (auto earlier = i; earlier-- > 0;)
      if (cancels(i, earlier) && is_live(earlier, all[i].past)) {
        result += all[earlier].number;
        i = earlier;
      }
    return result;
  }
  std::map<std::string, std::string> value(const operation_set& known) const {
    std::map<std::string, std::pair<int64_t, int64_t>> numbers;
    std::map<std::string, std::string> result;
    for (size_t i = 0; i < all.size(); ++i) {
      if (!is_live(i, known))
        continue;
      auto& [newest_register, sum] = numbers[*all[i].name];
      if (is_counter(all[i].kind))
        sum += total(i);
      else
        newest_register = all[i].number;
      result[*all[i].name] = all[i].kind == entry_kind::member
                               ? ""
                               : std::to_string(newest_register + sum);
    }
    return result;
  }

  std::vector<operation> all;
};

/// Three replicas that write, restart, and exchange old and new records.
class random_history {
public:
  random_history(uint64_t seed, edit_defect defect)
    : random_(seed), type_(static_cast<value_kind>(seed % 3)),
      resets_(seed % 4 != 0) {
    world_.defect = defect;
    for (size_t i = 0; i < 3; ++i)
      replicas_.push_back({{world_, ++incarnations_}, {}});
  }

  /// Returns the first difference from the model; empty if there is none.
  std::string run() {
    for (size_t i = 0; i < 120; ++i) {
      auto& at = replicas_[below(replicas_.size())];
      if (!step(at))
        return "a remove was refused although the replica knew its context";
      if (at.replica.elements() != log_.value(at.known))
        return "step " + std::to_string(i) + " gave " + at.replica.show();
      copies_.push_back(at);
    }
    for (auto& to : replicas_)
      for (const auto& from : replicas_)
        to.receive(from);
    for (const auto& at : replicas_)
      if (at.replica.elements() != log_.value(at.known)
          || at.replica.bytes != replicas_.front().replica.bytes)
        return "the replicas did not converge";
    if (type_ == value_kind::string && !resets_
        && replicas_.front().replica.show() != std::to_string(increments_))
      return "the counter is not the sum of its increments";
    return {};
  }

private:
  struct tracked_replica {
    void receive(const tracked_replica& other) {
      replica.receive(other.replica);
      known |= other.known;
    }

    covey::test::mergeable_replica replica;
    operation_set known;
  };

  size_t below(size_t n) {
    return random_() % n;
  }
  std::string random_name() {
    return type_ == value_kind::string
             ? ""
             : std::string(1, static_cast<char>('a' + below(4)));
  }
  void log(tracked_replica& at, operation x) {
    x.writer = at.replica.last.inc;
    at.known.set(log_.all.size());
    log_.all.push_back(std::move(x));
  }

  bool step(tracked_replica& at) {
    auto choice = below(20);
    if (choice == 0)
      at.replica.last = {++incarnations_, 0};
    else if (choice < 3 && !copies_.empty())
      at.receive(copies_[below(copies_.size())]);
    else if (choice < 6)
      at.receive(replicas_[below(replicas_.size())]);
    else if (choice < 10 && resets_)
      return remove(at);
    else
      write(at, choice < 13 && resets_);
    return true;
  }

  void write(tracked_replica& at, bool is_register) {
    auto name = random_name();
    if (type_ == value_kind::set) {
      auto second = random_name();
      at.replica.run("sadd " + name + " " + second);
      log(at, {name, entry_kind::member, 0, 0, at.known});
      log(at, {second, entry_kind::member, 0, 0, at.known});
      return;
    }
    auto number = static_cast<int64_t>(below(7)) - 3;
    std::string command = type_ == value_kind::hash ? "h" : "";
    at.replica.run(command + (is_register ? "set " : "incrby ") + name + " "
                   + std::to_string(number));
    log(at, {name, is_register ? entry_kind::field : entry_kind::counter,
             number, 0, at.known});
    increments_ += number;
  }

  bool remove(tracked_replica& at) {
    std::optional<std::string> name;
    if (type_ != value_kind::string && below(5) != 0)
      name = random_name();
    auto command = !name                      ? "del"
                   : type_ == value_kind::set ? "srem " + *name
                                              : "hdel " + *name;
    const auto* read
      = below(2) == 0 && !copies_.empty()
          ? &copies_[copies_.size() - 1
                     - below(std::min<size_t>(8, copies_.size()))]
          : &at;
    if (read->replica.record().empty())
      read = &at;
    auto result = at.replica.run(command, read->replica.record().seen);
    if (result.rfind("refused", 0) == 0)
      return (read->known & ~at.known).any();
    log(at, {name, entry_kind::none, 0, 0, read->known & at.known});
    return true;
  }

  std::mt19937_64 random_;
  value_kind type_;
  bool resets_;
  covey::test::mergeable_world world_;
  operation_log log_;
  std::vector<tracked_replica> replicas_;
  /// Earlier states, as hints and slow readers have them.
  std::vector<tracked_replica> copies_;
  incarnation incarnations_ = 0;
  int64_t increments_ = 0;
};

} // namespace

CAF_TEST(replicas agree with the model at every step and converge) {
  std::string errors;
  for (uint64_t seed = 0; seed < covey::test::random_cases(600); ++seed)
    if (auto x = random_history{seed, edit_defect::none}.run(); !x.empty())
      errors += "seed " + std::to_string(seed) + ": " + x + "\n";
  CAF_CHECK_EQUAL(errors, "");
}

CAF_TEST(the model finds each planted defect) {
  for (auto defect : {edit_defect::join_context, edit_defect::collapse_entries,
                      edit_defect::skip_readd}) {
    auto found = false;
    for (uint64_t seed = 0; seed < 100 && !found; ++seed)
      found = !random_history{seed, defect}.run().empty();
    CAF_CHECK(found);
  }
}

CAF_TEST(a record does not grow over a million adds and removes) {
  covey::test::mergeable_world world;
  covey::test::mergeable_replica east{world, 1};
  covey::test::mergeable_replica west{world, 2};
  east.run("sadd kept");
  size_t early_bytes = 0;
  for (uint64_t i = 0; i < covey::test::random_cases(500'000); ++i) {
    auto member = std::to_string(i + 1'000'000);
    east.write(merge_form::command, encode({"sadd", "key", member}));
    west.receive(east);
    west.write(merge_form::command, encode({"srem", "key", member}));
    east.receive(west);
    if (i == 20'000)
      early_bytes = east.bytes.size();
  }
  CAF_CHECK_EQUAL(east.show(), "kept");
  CAF_CHECK_EQUAL(east.bytes.size(), early_bytes);
}

} // namespace mergeable_model_test
