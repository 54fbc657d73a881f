// What the command tells of data centres.

#define CAF_SUITE client.data_centres

#include "covey/client/command/data_centres.hpp"

#include <caf/test/unit_test.hpp>

namespace data_centres_test {

using namespace covey;
using namespace covey::client;

namespace {

/// n1 and n2 are in a, n3 and n4 in b; n4 is away.
wire::StatusReply seen_from(const std::string& node) {
  wire::StatusReply s;
  s.set_node(node);
  for (int i = 1; i <= 4; ++i) {
    auto* m = s.add_members();
    m->set_name("n" + std::to_string(i));
    m->set_data_centre(i < 3 ? "a" : "b");
    m->set_up(i < 4);
  }
  return s;
}

void keep(wire::StatusReply& s, const std::string& name, uint64_t value) {
  auto* x = s.add_statistics();
  x->set_name(name);
  x->set_value(value);
}

} // namespace

CAF_TEST(members are told by data centre if there are several) {
  auto s = seen_from("n1");
  auto text = data_centres_text(data_centres_of(s, is_connected));
  CAF_CHECK_EQUAL(text, "\n"
                        "DATA CENTRE  UP      MEMBERS UP  NOT UP\n"
                        "a            2 of 2  n1 n2       -\n"
                        "b            1 of 2  n3          n4\n");
  for (auto& m : *s.mutable_members())
    m.set_data_centre("a");
  CAF_CHECK(data_centres_text(data_centres_of(s, is_connected)).empty());
}

CAF_TEST(hints are added up over the nodes that keep them) {
  auto s = seen_from("n1");
  data_centre_lags x{s};
  keep(s, "hints.pending", 99);
  keep(s, "hints.pending.n4", 3);
  keep(s, "hints.bytes.n4", 300);
  keep(s, "hints.waiting_s.n4", 50);
  x.add(s);
  s = seen_from("n2");
  keep(s, "hints.pending.n4", 2);
  keep(s, "hints.bytes.n4", 200);
  keep(s, "hints.waiting_s.n4", 70);
  x.add(s);
  CAF_CHECK_EQUAL(
    x.str(), "a may be behind b; no response from n3 n4\n"
             "b is behind a: 5 hints pending, 500 B, oldest at most 1 min\n");
  nlohmann::ordered_json object;
  x.add_to(object);
  CAF_CHECK_EQUAL(object["lags"][1]["hints"], 5);
  CAF_CHECK_EQUAL(object["lags"][1]["waiting_s"], 70);
  CAF_CHECK_EQUAL(object["lags"][1]["complete"], true);
  CAF_CHECK_EQUAL(object["lags"][0]["complete"], false);
  CAF_CHECK_EQUAL(object["unanswered"].size(), 2u);
}

CAF_TEST(a data centre that is cut off is not called up to date) {
  auto s = seen_from("n1");
  s.mutable_members(2)->set_up(false);
  data_centre_lags x{s};
  for (const auto* name : {"n1", "n2", "n3", "n4"})
    x.add(seen_from(name));
  CAF_CHECK(x.str().find("is unreachable") != std::string::npos);
}

CAF_TEST(nothing waits and all have answered) {
  data_centre_lags x{seen_from("n1")};
  for (auto name : {"n1", "n2", "n3", "n4"})
    x.add(seen_from(name));
  CAF_CHECK_EQUAL(x.str(), "all data centres are up to date with each other\n");
  // What its own data centre keeps for a member is not missing there.
  auto s = seen_from("n3");
  keep(s, "hints.pending.n4", 3);
  data_centre_lags y{s};
  for (auto name : {"n1", "n2", "n4"})
    y.add(seen_from(name));
  y.add(s);
  CAF_CHECK_EQUAL(y.str(), x.str());
}

CAF_TEST(slots that wait for a repair are not up to date) {
  auto s = seen_from("n1");
  keep(s, "repair.marked_slots", 7);
  data_centre_lags x{s};
  x.add(s);
  for (auto name : {"n2", "n3", "n4"})
    x.add(seen_from(name));
  CAF_CHECK(x.str().find("7 slots are marked for repair") == 0);
}

} // namespace data_centres_test
