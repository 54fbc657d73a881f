#define CAF_SUITE core.record_model

#include "covey/core/leaderless/records/record.hpp"
#include "covey/tests/core/leaderless/records/record_model.hpp"
#include "covey/tests/core/random_cases.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <cstdlib>
#include <deque>
#include <random>

namespace record_model_test {

using namespace covey::core;
using covey::test::dots;
using covey::test::model;
using covey::test::random_cases;

namespace {

struct replica {
  incarnation inc = 0;
  uint64_t counter = 0;
  record stored;
  dots known;
};

/// What a client carries, beside the dots it stands for.
struct client {
  context seen;
  uint64_t stamp = 0;
  dots saw;
};

struct attempt {
  size_t logical = 0;
  request_id request;
  client by;
};

struct options {
  conflict_policy policy = conflict_policy::siblings;
  size_t steps = 30;
  /// At most so many executions carry a request id.
  size_t max_requests = 0;
  /// Clients never read, so that contexts are single dots.
  bool blind = false;
};

/// A random history of one key over three replicas and four clients.
class history {
  template <class Range>
  auto& any(Range& range) {
    return range[engine_() % std::size(range)];
  }

public:
  history(uint64_t seed, const options& opts) : engine_(seed), opts_(opts) {
    for (auto& r : replicas_)
      r.inc = 1 + engine_() % 1000000;
  }

  /// Runs all steps; empty if every check held, else what did not.
  std::string run() {
    for (size_t i = 0; i < opts_.steps; ++i) {
      step();
      for (const auto& r : replicas_) {
        auto wrong = contradiction(r);
        if (!wrong.empty())
          return wrong + " at step " + std::to_string(i);
      }
      if (engine_() % 4 == 0)
        pool_.push_back(any(replicas_).stored);
    }
    auto wrong = broken_algebra();
    return wrong.empty() ? diverged() : wrong;
  }

  size_t false_siblings() const {
    return false_siblings_;
  }
  bool bounds_hit() const {
    return bounds_hit_;
  }

private:
  void step() {
    switch (engine_() % 8) {
      case 0:
      case 1:
        put();
        break;
      case 2:
        retry();
        break;
      case 3:
      case 4:
        if (!opts_.blind)
          get(any(clients_), any(replicas_));
        break;
      case 5:
        any(clients_) = client{};
        break;
      default:
        send(any(replicas_), any(replicas_));
    }
  }

  void get(client& c, const replica& r) {
    c.seen = r.stored.seen;
    c.stamp = r.stored.highest_stamp();
    c.saw = model_.seen(r.known);
  }

  void put() {
    attempt a;
    a.logical = next_logical_++;
    auto with_id = requests_ < opts_.max_requests && engine_() % 4 != 0;
    a.request = {0, with_id ? a.logical + 1 : 0};
    auto& c = any(clients_);
    a.by = c;
    auto id = execute(any(replicas_), a);
    if (with_id)
      attempts_.push_back(a);
    c.seen.add(id);
    c.saw.insert(id);
    c.stamp = model_.at(id).stamp;
  }

  void retry() {
    if (attempts_.empty() || requests_ >= opts_.max_requests)
      return;
    const auto& a = any(attempts_);
    auto& r = any(replicas_);
    auto known = find_executed(r.stored, a.request);
    auto id = known ? known->id : execute(r, a);
    if (model_.at(id).logical != a.logical)
      wrong_answer_ = true;
    auto& c = any(clients_);
    c = a.by;
    c.seen.add(id);
    c.saw.insert(id);
    c.stamp = std::max(c.stamp, model_.at(id).stamp);
  }

  dot execute(replica& r, const attempt& a) {
    // Other keys of the shard take counters too.
    r.counter += 1 + engine_() % 3;
    write w;
    w.seen = a.by.seen;
    w.fresh.id = {r.inc, r.counter};
    w.fresh.stamp
      = 1 + std::max({r.stored.highest_stamp(), a.by.stamp, engine_() % 50});
    w.fresh.request = a.request;
    w.fresh.tombstone = engine_() % 4 == 0;
    w.fresh.value = values_.emplace_back(std::to_string(a.logical));
    requests_ += a.request ? 1 : 0;
    if (requests_ > record::max_executed)
      bounds_hit_ = true;
    model_.add(w.fresh.id, {a.logical, w.fresh.stamp, a.by.saw});
    apply(r.stored, w, opts_.policy);
    r.known.insert(w.fresh.id);
    return w.fresh.id;
  }

  void send(const replica& from, replica& to) {
    to.stored = merge(to.stored, from.stored, opts_.policy);
    to.known.insert(from.known.begin(), from.known.end());
  }

  std::string contradiction(const replica& r) {
    if (r.stored.seen.singles().size() >= record::max_singles)
      bounds_hit_ = true;
    if (wrong_answer_)
      return "a retry is answered from another write";
    for (const auto& s : r.stored.siblings)
      if (!r.stored.seen.covers(s.id))
        return "a sibling is not seen";
    auto seen = model_.seen(r.known);
    for (const auto& [id, e] : model_.all()) {
      auto covered = r.stored.seen.covers(id);
      if (covered && seen.count(id) == 0)
        return "seen claims what was not taken in";
      if (!covered && seen.count(id) > 0 && !bounds_hit_)
        return "seen forgot";
    }
    return opts_.policy == conflict_policy::lww ? wrong_winner(r)
                                                : wrong_siblings(r);
  }

  std::string wrong_winner(const replica& r) const {
    if (r.known.empty())
      return r.stored.siblings.empty() ? "" : "a value from nowhere";
    if (r.stored.siblings.size() != 1)
      return "no single winner";
    return r.stored.siblings[0].id == model_.highest(r.known)
             ? ""
             : "the wrong winner";
  }

  std::string wrong_siblings(const replica& r) {
    auto expected = model_.alive(r.known);
    for (const auto& s : r.stored.siblings) {
      auto logical = model_.at(s.id).logical;
      auto i = expected.find(logical);
      if (i == expected.end()) {
        ++false_siblings_;
        if (!bounds_hit_)
          return "a false sibling";
      } else {
        if (i->second != s.id && !bounds_hit_)
          return "not the smallest dot of its request";
        expected.erase(i);
      }
      if (s.value != std::to_string(logical))
        return "a value under the wrong dot";
    }
    return expected.empty() ? "" : "a value is lost";
  }

  bool same_memory(const record& x, const record& y) const {
    // Where the last write wins the order of merges may tell what became of a
    // request; what is not sure counts as lost.
    auto lww = opts_.policy == conflict_policy::lww;
    return std::equal(x.executed.begin(), x.executed.end(), y.executed.begin(),
                      y.executed.end(), [lww](const auto& a, const auto& b) {
                        return a.request == b.request && a.id == b.id
                               && a.stamp == b.stamp
                               && (lww || a.superseded == b.superseded);
                      });
  }

  bool same(const record& x, const record& y) {
    return same_version(x, y) && same_memory(x, y);
  }

  /// As it arrives at whoever compares.
  record stripped(record x) {
    strip_values(x);
    auto& bytes = values_.emplace_back();
    encode(x, bytes);
    return *decode_record(bytes);
  }

  /// Two replicas that tell from stripped records who is stale.
  std::string wrong_exchange(record x, record y) {
    constexpr auto rounds = 3;
    for (auto i = 0; i < rounds && !same_version(x, y); ++i) {
      auto bare = merge(stripped(x), stripped(y), opts_.policy);
      auto whole = merge(x, y, opts_.policy);
      auto x_stale = !same_version(bare, stripped(x));
      auto y_stale = !same_version(bare, stripped(y));
      if (!x_stale && !y_stale)
        return "without values neither of two versions is stale";
      if ((x_stale && same_version(whole, x))
          || (y_stale && same_version(whole, y)))
        return "without values a record is stale that is not";
      if (x_stale)
        x = whole;
      if (y_stale)
        y = std::move(whole);
    }
    return same_version(x, y) ? "" : "an exchange does not converge";
  }

  std::string broken_algebra() {
    if (pool_.empty())
      return "";
    auto join = [this](const record& x, const record& y) {
      return merge(x, y, opts_.policy);
    };
    for (auto i = 0; i < 10; ++i) {
      const auto& x = any(pool_);
      const auto& y = any(pool_);
      const auto& z = any(pool_);
      if (!same(join(x, x), x))
        return "merge is not idempotent";
      if (!same(join(x, y), join(y, x)))
        return "merge is not commutative";
      auto left = join(join(x, y), z);
      auto right = join(x, join(y, z));
      if (!same_memory(left, right))
        return "merging of the memory is not associative";
      if (!bounds_hit_ && !same(left, right))
        return "merge is not associative";
      auto wrong = wrong_exchange(x, y);
      if (!wrong.empty())
        return wrong;
    }
    return "";
  }

  std::string diverged() {
    // Without bounds one round of everyone with everyone is enough.
    for (auto rounds = bounds_hit_ ? 4 : 1; rounds > 0; --rounds)
      for (auto& to : replicas_)
        for (const auto& from : replicas_)
          send(from, to);
    send(replicas_[2], replicas_[0]);
    send(replicas_[2], replicas_[1]);
    for (const auto& r : replicas_) {
      if (!same(r.stored, replicas_[0].stored))
        return "replicas do not converge";
      if (version_hash(r.stored) != version_hash(replicas_[0].stored))
        return "equal versions hash differently";
      auto wrong = contradiction(r);
      if (!wrong.empty())
        return wrong + " after convergence";
    }
    return "";
  }

  std::mt19937_64 engine_;
  options opts_;
  replica replicas_[3];
  client clients_[4];
  model model_;
  std::deque<std::string> values_;
  std::vector<attempt> attempts_;
  std::vector<record> pool_;
  size_t next_logical_ = 0;
  size_t requests_ = 0;
  size_t false_siblings_ = 0;
  bool wrong_answer_ = false;
  bool bounds_hit_ = false;
};

/// What `n` histories came to.
struct totals {
  size_t bounds_hit = 0;
  size_t with_false_siblings = 0;
};

/// Runs `n` histories, or the one of COVEY_SEED alone.
totals run_all(uint64_t n, const options& opts) {
  totals result;
  const auto* chosen = std::getenv("COVEY_SEED");
  auto first = chosen != nullptr ? std::strtoull(chosen, nullptr, 10) : 1;
  auto last = chosen != nullptr ? first : n;
  for (auto seed = first; seed <= last; ++seed) {
    history h{seed, opts};
    auto wrong = h.run();
    if (!wrong.empty())
      CAF_FAIL("COVEY_SEED=" << seed << ": " << wrong);
    result.bounds_hit += h.bounds_hit() ? 1 : 0;
    result.with_false_siblings += h.false_siblings() > 0 ? 1 : 0;
  }
  CAF_MESSAGE("of " << n << " histories " << result.bounds_hit
                    << " hit a bound and " << result.with_false_siblings
                    << " had a false sibling");
  return result;
}

} // namespace

CAF_TEST(siblings are exactly the writes that nobody replaced) {
  options opts;
  opts.steps = 60;
  auto result = run_all(random_cases(3000), opts);
  CAF_CHECK_EQUAL(result.bounds_hit, 0u);
  CAF_CHECK_EQUAL(result.with_false_siblings, 0u);
}

CAF_TEST(requests executed twice lose nothing and merge as a lattice) {
  options opts;
  opts.max_requests = record::max_executed;
  auto result = run_all(random_cases(5000), opts);
  CAF_CHECK_EQUAL(result.bounds_hit, 0u);
  CAF_CHECK_EQUAL(result.with_false_siblings, 0u);
}

CAF_TEST(beyond the memory of requests nothing is lost and all converge) {
  options opts;
  opts.steps = 120;
  opts.max_requests = 100;
  run_all(random_cases(1500), opts);
}

CAF_TEST(beyond the bound of single dots nothing is lost and all converge) {
  options opts;
  opts.steps = 400;
  opts.max_requests = 100;
  opts.blind = true;
  constexpr auto runs = covey::test::long_cases(100);
  CAF_CHECK_GREATER(run_all(runs, opts).bounds_hit, runs / 2);
}

CAF_TEST(the highest stamp ever wins under last write wins) {
  options opts;
  opts.policy = conflict_policy::lww;
  opts.steps = 60;
  opts.max_requests = record::max_executed;
  run_all(random_cases(3000), opts);
}

} // namespace record_model_test
