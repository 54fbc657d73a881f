// Founding a cluster: single decisions, and seeded histories of starts, crashes
// and lost volumes.

#define CAF_SUITE core.founding

#include "covey/core/cluster/gossip/founding.hpp"
#include "covey/tests/core/cluster/ring/ring_model.hpp"
#include "covey/tests/core/epochs.hpp"
#include "covey/tests/core/random_cases.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <optional>
#include <random>

namespace founding_test {

using namespace covey::core;
using next = founding_step::kind;
using found = survey_answer::kind;

namespace {

std::string pod_name(size_t i) {
  return "n" + std::to_string(i);
}

member pod_member(size_t i, uint64_t id) {
  auto result = covey::core::test::make_member(pod_name(i));
  result.id = {1, id};
  return result;
}

epoch founders_of(size_t count) {
  epoch result;
  result.id = {1, 1};
  result.cluster = "test";
  for (size_t i = 0; i < count; ++i)
    result.members.push_back(covey::core::test::make_member(pod_name(i)));
  result.keyspaces.resize(1);
  result.keyspaces[0].name = "default";
  result.keyspaces[0].replication.total = 1;
  return result;
}

survey_answer answer_of(found what, size_t pod, uint64_t id = 0,
                        size_t founders = 3) {
  survey_answer result;
  result.found = what;
  result.address = pod_name(pod) + ":7000";
  result.problem = "connection refused";
  result.cluster = "test";
  result.node = pod_member(pod, id);
  result.founding_hash = epoch_hash(founders_of(founders));
  return result;
}

struct first_founder {
  /// The reason for which it still waits after two such surveys.
  bool waits_because(const std::string& reason) {
    node.decide(answers);
    auto step = node.decide(answers);
    return step.next == next::wait
           && step.reason.find(reason) != std::string::npos;
  }

  founding node{founders_of(3), pod_member(0, 10), false};
  std::vector<survey_answer> answers{answer_of(found::empty, 1, 11),
                                     answer_of(found::empty, 2, 12)};
};

enum class planted_bug { none, confirms_while_joining };

/// Pods that follow core::founding one message at a time. A cluster is named by
/// the hash of its first epoch, and admits whoever asks.
class world {
public:
  world(uint64_t seed, planted_bug bug)
    : random_(seed), bug_(bug), founders_(1 + random_() % 3),
      pods_(founders_ + random_() % 3), hides_pods_(random_() % 2 == 0) {}

  /// False as soon as a second cluster exists that a survey could have found.
  bool run_with_faults(size_t steps) {
    auto one_in = 5 + random_() % 60;
    for (size_t n = 0; n < steps; ++n) {
      // Bursts give the orders in which one pod overtakes another.
      auto i = random_() % pods_.size();
      for (auto burst = 1 + random_() % 6; burst > 0; --burst) {
        if (random_() % one_in == 0)
          stop(i);
        else
          advance(i);
        if (clusters().size() > 1)
          return was_hidden_;
        note_hidden_cluster();
      }
    }
    return true;
  }

  /// True if all pods end up in the same cluster once the faults are over.
  bool settles() {
    if (clusters().size() > 1)
      return was_hidden_;
    for (size_t n = 0; n < 100 * pods_.size(); ++n)
      advance(n % pods_.size());
    if (clusters().size() > 1)
      return was_hidden_;
    return std::all_of(pods_.begin(), pods_.end(), [](const pod& x) {
      return x.cluster != 0;
    });
  }

  size_t foundings = 0;

private:
  struct process {
    founding decisions;
    /// Pods that the current survey has yet to ask, and its answers so far.
    std::vector<size_t> to_ask{};
    std::vector<size_t> asked{};
    std::vector<survey_answer> answers{};
    /// Whom it asks for admission, and the response once that is on its way.
    std::optional<size_t> joins_at{};
    uint64_t admitted_to = 0;
  };

  struct pod {
    // On the volume; 0 for none.
    uint64_t id = 0;
    uint64_t cluster = 0;
    /// The host name in cluster.join resolves to it.
    bool is_listed = false;
    std::optional<process> running;
  };

  std::set<uint64_t> clusters() const {
    std::set<uint64_t> result;
    for (const auto& x : pods_)
      if (x.cluster != 0)
        result.insert(x.cluster);
    return result;
  }

  bool is_surveyed(size_t i) const {
    return i < founders_ || !hides_pods_ || pods_[i].is_listed;
  }

  /// The one case that cannot be excluded: only unlisted pods have the data.
  void note_hidden_cluster() {
    auto hidden = !clusters().empty();
    for (size_t i = 0; i < pods_.size(); ++i)
      hidden = hidden && !(pods_[i].cluster != 0 && is_surveyed(i));
    was_hidden_ = was_hidden_ || hidden;
  }

  void stop(size_t i) {
    auto& x = pods_[i];
    x.running.reset();
    x.is_listed = x.is_listed && random_() % 2 == 0;
    if (random_() % 3 != 0)
      x.id = x.cluster = 0;
  }

  void advance(size_t i) {
    auto& x = pods_[i];
    if (!x.running) {
      x.id = x.id != 0 ? x.id : ++last_id_;
      x.is_listed = true;
      x.running.emplace(
        process{{founders_of(founders_), pod_member(i, x.id), false}});
    } else if (x.cluster != 0) {
      return;
    } else if (x.running->joins_at) {
      join(x, *x.running);
    } else {
      survey(i, *x.running);
    }
  }

  void join(pod& x, process& p) {
    const auto& other = pods_[p.joins_at.value_or(0)];
    if (p.admitted_to != 0)
      x.cluster = p.admitted_to;
    else if (other.running && other.cluster != 0)
      p.admitted_to = other.cluster;
    else
      p.joins_at.reset();
  }

  void survey(size_t i, process& p) {
    if (!p.to_ask.empty()) {
      p.asked.push_back(p.to_ask.back());
      p.answers.push_back(answer_from(p.to_ask.back()));
      p.to_ask.pop_back();
    } else if (!p.answers.empty()) {
      decide(pods_[i], p);
    } else {
      for (size_t other = 0; other < pods_.size(); ++other)
        if (is_surveyed(other))
          p.to_ask.push_back(other);
      std::shuffle(p.to_ask.begin(), p.to_ask.end(), random_);
    }
  }

  survey_answer answer_from(size_t i) const {
    const auto& x = pods_[i];
    auto what = found::silent;
    if (x.running && x.cluster != 0)
      what = found::member;
    else if (x.running
             && (x.running->decisions.may_confirm()
                 || bug_ == planted_bug::confirms_while_joining))
      what = found::empty;
    return answer_of(what, i, x.id, founders_);
  }

  void decide(pod& x, process& p) {
    auto step = p.decisions.decide(p.answers);
    if (step.next == next::join)
      p.joins_at = p.asked[step.members[random_() % step.members.size()]];
    if (step.next == next::found) {
      x.cluster = epoch_hash(step.first_epoch);
      ++foundings;
    }
    p.asked.clear();
    p.answers.clear();
  }

  std::mt19937_64 random_;
  planted_bug bug_;
  size_t founders_;
  std::vector<pod> pods_;
  /// Pods that are down may vanish from DNS, as behind a headless Service.
  bool hides_pods_;
  bool was_hidden_ = false;
  uint64_t last_id_ = 0;
};

constexpr uint64_t histories = 2'000;
constexpr size_t bursts = 400;

bool is_detected(planted_bug bug) {
  for (uint64_t seed = 0; seed < histories; ++seed)
    if (!world{seed, bug}.run_with_faults(bursts))
      return true;
  return false;
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(founding_tests, first_founder)

CAF_TEST(the first founder founds after two surveys that find the same nodes) {
  answers[1].node.rack = "zone-c";
  CAF_CHECK(node.decide(answers).next == next::confirm);
  answers[0].node.id.low = 21;
  CAF_CHECK(node.decide(answers).next == next::confirm);
  auto step = node.decide(answers);
  CAF_REQUIRE(step.next == next::found);
  const auto& members = step.first_epoch.members;
  CAF_REQUIRE_EQUAL(members.size(), 3u);
  CAF_CHECK_EQUAL(members[0].id.low, 10u);
  CAF_CHECK_EQUAL(members[1].id.low, 21u);
  CAF_CHECK_EQUAL(members[2].rack, "zone-c");
}

CAF_TEST(no other node founds) {
  node = {founders_of(3), pod_member(1, 11), false};
  answers[0] = answer_of(found::empty, 0, 10);
  CAF_CHECK(waits_because("waiting for n0 to found"));
}

CAF_TEST(a silent address prevents the founding) {
  answers.push_back(answer_of(found::silent, 4));
  CAF_CHECK(waits_because("n4:7000 did not respond (connection refused)"));
  CAF_CHECK(node.may_confirm());
}

CAF_TEST(every founder must confirm) {
  answers[1] = answer_of(found::empty, 4, 14);
  CAF_CHECK(waits_because("founder n2 has not responded"));
}

CAF_TEST(settings that differ prevent the founding) {
  answers[0].founding_hash = 1;
  CAF_CHECK(waits_because("lists different members or keyspaces"));
  answers[0] = answer_of(found::member, 1);
  answers[0].cluster = "other";
  CAF_CHECK(waits_because("belongs to cluster other"));
  answers[0] = answer_of(found::empty, 0, 99);
  CAF_CHECK(waits_because("two nodes are named n0"));
  answers[0] = answer_of(found::empty, 1, 11);
  answers[0].node.host = answers[1].node.host;
  CAF_CHECK(waits_because("do not form a valid cluster"));
}

CAF_TEST(a member that was seen once must confirm too) {
  answers.push_back(answer_of(found::member, 4));
  answers.back().members = {"n0", "n1", "n2", "n4"};
  auto step = node.decide(answers);
  CAF_CHECK(step.next == next::join);
  CAF_CHECK(step.members == std::vector<size_t>{2});
  CAF_CHECK(!node.may_confirm());
  answers.pop_back();
  CAF_CHECK(waits_because("member n4 was seen earlier"));
}

CAF_TEST(a former member neither founds nor confirms) {
  node = {founders_of(3), pod_member(0, 10), true};
  CAF_CHECK(waits_because("was a member of the cluster before"));
  CAF_CHECK(!node.may_confirm());
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST(no history forms a second cluster and every history ends in one) {
  size_t refounded = 0;
  constexpr auto tried = covey::test::long_cases(histories);
  for (uint64_t n = 0; n < tried; ++n) {
    auto seed = covey::test::base_seed() + n;
    world pods{seed, planted_bug::none};
    if (!pods.run_with_faults(bursts))
      CAF_FAIL("two clusters exist; COVEY_SEED=" << seed);
    if (!pods.settles())
      CAF_FAIL("the pods did not form one cluster; COVEY_SEED=" << seed);
    refounded += pods.foundings > 1 ? 1 : 0;
  }
  // Else the faults would be too mild to test anything.
  CAF_CHECK(refounded > tried / 10);
}

CAF_TEST(the histories detect a node that confirms while it joins) {
  CAF_CHECK(is_detected(planted_bug::confirms_while_joining));
}

} // namespace founding_test
