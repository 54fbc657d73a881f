// Advice on the number of nodes: single looks, and days of traffic.

#define CAF_SUITE core.scaling_advice

#include "covey/core/cluster/scaling/scaling_advice.hpp"
#include "covey/tests/core/epochs.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <cmath>
#include <functional>

namespace scaling_advice_test {

using namespace covey::core;
using namespace covey::core::test;

namespace {

/// Minutes.
constexpr size_t day = 1'440;

/// `n` members in three racks, replication 3.
epoch cluster_of(size_t n) {
  epoch result;
  result.id = {1, 1};
  result.cluster = "c";
  for (size_t i = 0; i < n; ++i) {
    member m;
    m.id = {1, i + 1};
    m.name = "n" + std::to_string(100 + i);
    m.host = "host";
    m.port = static_cast<uint16_t>(i + 1);
    m.rack = "r" + std::to_string(i % 3);
    m.is_autoscaled = true;
    result.members.push_back(m);
  }
  keyspace ks;
  ks.name = "default";
  ks.replication.total = 3;
  result.keyspaces.push_back(ks);
  return result;
}

std::vector<node_load> loads(size_t n, double busy) {
  std::vector<node_load> result(n);
  for (size_t i = 0; i < n; ++i) {
    result[i].who = static_cast<member_index>(i);
    result[i].busy = busy;
    result[i].disk_used = 10;
    result[i].disk_free = 90;
  }
  return result;
}

bool says(const scaling_advice& x, const char* part) {
  auto found = x.why.find(part) != std::string::npos;
  if (!found)
    CAF_MESSAGE("no \"" << part << "\" in \"" << x.why << "\"");
  return found;
}

struct outcome {
  size_t added = 0;
  size_t retired = 0;
  size_t most = 0;
  size_t nodes = 0;
  /// Node hours, and minutes in which they were busy all the time, and more
  /// than the goal.
  double hours = 0;
  size_t overloaded = 0;
  size_t above = 0;
};

/// Each node can do 1; `demand` by minute. A change takes five minutes.
outcome live(size_t minutes, size_t nodes,
             const std::function<double(size_t)>& demand, bool scales) {
  patient_scaler scaler{{}};
  scaling_goals goals;
  outcome result;
  size_t done_at = 0;
  auto next = nodes;
  for (size_t t = 0; t < minutes; ++t) {
    if (done_at == t)
      nodes = next;
    auto busy = std::min(1.0, demand(t) / static_cast<double>(nodes));
    result.overloaded += busy >= 1 ? 1 : 0;
    result.above += busy > goals.busy ? 1 : 0;
    result.hours += static_cast<double>(nodes) / 60;
    result.most = std::max(result.most, nodes);
    if (!scales || done_at > t)
      continue;
    auto advice = scaler.look(
      advise(cluster_of(nodes), loads(nodes, busy), goals), t * 60);
    if (advice.what == scaling::stay)
      continue;
    scaler.changed(advice.what, t * 60);
    auto adds = advice.what == scaling::add;
    ++(adds ? result.added : result.retired);
    next = adds ? nodes + 1 : nodes - 1;
    done_at = t + 5;
  }
  result.nodes = nodes;
  return result;
}

} // namespace

CAF_TEST(a cluster that is busy gets a node in its smallest rack) {
  auto x = advise(cluster_of(4), loads(4, 0.7), {});
  CAF_CHECK(x.what == scaling::add);
  CAF_CHECK_EQUAL(x.rack, "r1");
  CAF_CHECK(says(x, "70 %"));
  scaling_goals few;
  few.most_nodes = 4;
  CAF_CHECK(advise(cluster_of(4), loads(4, 0.7), few).what == scaling::stay);
}

CAF_TEST(a cluster that is idle loses one whom no keyspace needs) {
  auto x = advise(cluster_of(5), loads(5, 0.1), {});
  CAF_CHECK(x.what == scaling::retire);
  // Of a rack of two, the last one.
  CAF_CHECK_EQUAL(x.who, 4u);
  CAF_CHECK(advise(cluster_of(3), loads(3, 0.1), {}).what == scaling::stay);
  scaling_goals none;
  none.least_nodes = 1;
  CAF_CHECK(says(advise(cluster_of(3), loads(3, 0.1), none), "replicas"));
  // The others could not take its load with some to spare.
  CAF_CHECK(advise(cluster_of(4), loads(4, 0.4), {}).what == scaling::stay);
}

CAF_TEST(nothing is advised while members are down or slots move) {
  auto load = loads(4, 0.9);
  load[2].up = false;
  CAF_CHECK(says(advise(cluster_of(4), load, {}), "n102 is not up"));
  auto x = cluster_of(4);
  x.changes.push_back({change_kind::weight, x.members[0].id, {}, 2, x.id});
  CAF_CHECK(says(advise(x, loads(4, 0.9), {}), "rebalancing"));
}

CAF_TEST(one node that is hot or lies moves nothing) {
  auto load = loads(5, 0.3);
  load[1].busy = 1;
  CAF_CHECK(says(advise(cluster_of(5), load, {}), "n101 is at 100 %"));
}

CAF_TEST(slow disks are no reason for more nodes) {
  scaling_goals goals;
  goals.p99_us = 10'000;
  auto load = loads(3, 0.1);
  for (auto& x : load)
    x.p99_us = 80'000;
  CAF_CHECK(says(advise(cluster_of(3), load, goals), "check the disks"));
  for (auto& x : load)
    x.busy = 0.5;
  CAF_CHECK(advise(cluster_of(3), load, goals).what == scaling::add);
}

CAF_TEST(a disk that fills up is) {
  auto load = loads(3, 0.1);
  load[2].disk_used = 400;
  auto x = advise(cluster_of(3), load, {});
  CAF_CHECK(x.what == scaling::add);
  CAF_CHECK(says(x, "n102 is 82 % full"));
}

CAF_TEST(a day with two peaks is followed) {
  auto two_peaks = [](size_t minute) {
    auto hour = static_cast<double>(minute % day) / 60;
    auto peak = [hour](double at) {
      return std::exp(-(hour - at) * (hour - at) / 4);
    };
    return 1 + 3 * peak(9) + 4 * peak(19);
  };
  auto x = live(3 * day, 3, two_peaks, true);
  auto static3 = live(3 * day, 3, two_peaks, false);
  auto static5 = live(3 * day, 5, two_peaks, false);
  auto static9 = live(3 * day, 9, two_peaks, false);
  // The table of docs/internals/design/scaling.md.
  for (const auto& y : {static3, static5, static9, x})
    CAF_MESSAGE(y.hours / 3 << " node hours a day, " << y.overloaded / 3
                            << " minutes too busy, " << y.above / 3
                            << " above the goal, " << y.added / 3
                            << " added, at most " << y.most);
  CAF_CHECK_EQUAL(x.overloaded, 0u);
  CAF_CHECK(static3.overloaded > 0);
  CAF_CHECK(static5.overloaded > 0);
  CAF_CHECK_EQUAL(static9.overloaded, 0u);
  CAF_CHECK(x.hours < 0.9 * static9.hours);
  CAF_CHECK(x.most <= 9);
}

CAF_TEST(a leak has nodes added before the disks are full) {
  // Each can have 100; 1 more in all every ten minutes.
  scaling_outlook outlook;
  outlook.disk_growth = 1.0 / 600 / 3;
  outlook.join_s = 3'600;
  auto load = loads(3, 0.1);
  size_t minutes = 0;
  auto advice = [&] {
    for (auto& x : load) {
      x.disk_used = 10 + minutes / 30;
      x.disk_free = 100 - x.disk_used;
    }
    return advise(cluster_of(3), load, {}, outlook);
  };
  while (advice().what != scaling::add)
    ++minutes;
  // 65 are to be filled until the goal: less than three hours before.
  CAF_CHECK_EQUAL(minutes, 60u * 30);
  CAF_CHECK(says(advice(), "will be 75 % full in 150 minutes"));
}

CAF_TEST(the calendar says how many there are to be and when nothing changes) {
  scaling_outlook outlook;
  outlook.hours.least_nodes = 5;
  auto x = advise(cluster_of(3), loads(3, 0.1), {}, outlook);
  CAF_CHECK(x.what == scaling::add);
  CAF_CHECK(says(x, "at least 5"));
  CAF_CHECK(advise(cluster_of(5), loads(5, 0.1), {}, outlook).what
            == scaling::stay);
  outlook.hours = {0, 4, false};
  CAF_CHECK(
    says(advise(cluster_of(4), loads(4, 0.9), {}, outlook), "maximum size"));
  outlook.hours = {0, 0, true};
  CAF_CHECK(says(advise(cluster_of(4), loads(4, 0.9), {}, outlook), "quiet"));
  auto full = loads(4, 0.1);
  full[0].disk_used = 900;
  CAF_CHECK(advise(cluster_of(4), full, {}, outlook).what == scaling::add);
}

CAF_TEST(nodes of different size are added and retired by their weight) {
  auto x = cluster_of(6);
  x.members[3].weight = x.members[0].weight = 2;
  // The heavy one of the racks with two can be spared.
  auto retired = advise(x, loads(6, 0.2), {});
  CAF_CHECK(retired.what == scaling::retire);
  CAF_CHECK_EQUAL(retired.who, 3u);
  // Not if the others have less to spare.
  retired = advise(x, loads(6, 0.38), {});
  CAF_CHECK(retired.what == scaling::retire);
  CAF_CHECK_EQUAL(retired.who, 5u);
  scaling_goals steps;
  steps.step = 3;
  auto added = advise(x, loads(6, 0.95), steps);
  CAF_CHECK_EQUAL(added.weight, 2u);
  CAF_CHECK_EQUAL(added.nodes, 3u);
}

CAF_TEST(a rack that replicas need keeps a node) {
  auto x = cluster_of(4);
  x.members[3].rack = "r9";
  // Four racks for three replicas.
  CAF_CHECK(advise(x, loads(4, 0.1), {}).what == scaling::retire);
  x.keyspaces[0].replication.total = 2;
  x.members[3].rack = x.members[2].rack = "r1";
  x.members[1].rack = "r1";
  scaling_goals few;
  few.least_nodes = 2;
  auto y = advise(x, loads(4, 0.1), few);
  CAF_CHECK(y.what == scaling::retire);
  CAF_CHECK(y.who != 0);
}

CAF_TEST(a rack that has lost its nodes gets the next one) {
  scaling_goals four;
  four.least_nodes = 4;
  // Racks r0, r1, r2 and r0: each is lost in turn.
  for (size_t gone : {1u, 2u}) {
    auto x = cluster_of(4);
    x.members[gone].state = member_state::removed;
    auto load = loads(4, 0.1);
    load.erase(load.begin() + static_cast<ptrdiff_t>(gone));
    auto advice = advise(x, load, four);
    CAF_CHECK(advice.what == scaling::add);
    CAF_CHECK_EQUAL(advice.rack, x.members[gone].rack);
    CAF_CHECK(says(advice, "has no node left"));
    // No machine could be had there.
    scaling_outlook outlook;
    outlook.failures = 1;
    CAF_CHECK_EQUAL(advise(x, load, four, outlook).rack, x.members[gone].rack);
    outlook.failures = 2;
    CAF_CHECK(advise(x, load, four, outlook).rack != x.members[gone].rack);
    // Two replicas need no third rack.
    x.keyspaces[0].replication.total = 2;
    CAF_CHECK(advise(x, load, four).rack != x.members[gone].rack);
  }
}

CAF_TEST(what was promised as a minimum comes before all else) {
  scaling_outlook outlook;
  scaling_goals five;
  five.least_nodes = 5;
  outlook.hours = {0, 0, true};
  CAF_CHECK(advise(cluster_of(4), loads(4, 0.1), five, outlook).what
            == scaling::add);
  outlook.hours = {0, 4, false};
  CAF_CHECK(advise(cluster_of(4), loads(4, 0.1), five, outlook).what
            == scaling::add);
  outlook.hours = {5, 0, true};
  CAF_CHECK(advise(cluster_of(4), loads(4, 0.1), {}, outlook).what
            == scaling::add);
}

CAF_TEST(a spike of a minute changes nothing) {
  auto x = live(
    600, 3,
    [](size_t minute) {
      return minute % 60 == 30 ? 2.9 : 1.0;
    },
    true);
  CAF_CHECK_EQUAL(x.added + x.retired, 0u);
}

CAF_TEST(load that comes and goes does not have nodes come and go) {
  // Four hours each, for a week: each time worth a node.
  auto flapping = [](size_t minute) {
    return minute / 240 % 2 == 0 ? 2.6 : 1.0;
  };
  auto x = live(7 * day, 3, flapping, true);
  CAF_MESSAGE(x.added << " added, " << x.retired << " retired");
  CAF_CHECK(x.retired <= 5);
  CAF_CHECK_EQUAL(x.overloaded, 0u);
}

} // namespace scaling_advice_test
