// What people are told while a change of the members is under way.

#define CAF_SUITE client.change_progress

#include "covey/client/command/change_progress.hpp"

#include <caf/test/unit_test.hpp>

namespace change_progress_test {

using namespace covey;
using namespace covey::client;
using core::change_kind;
using phase = change_progress::phase;

namespace {

/// n1 to n3 in epoch 1.5, and nothing under way.
wire::StatusReply status() {
  wire::StatusReply result;
  result.set_epoch_generation(1);
  result.set_epoch_number(5);
  for (auto name : {"n1", "n2", "n3"}) {
    auto& m = *result.add_members();
    m.set_name(name);
    m.set_id(std::string{"id of "} + name);
    m.set_weight(1);
  }
  return result;
}

void add_change(wire::StatusReply& s, const std::string& member,
                change_kind kind) {
  auto& c = *s.add_changes();
  c.set_member(member);
  c.set_kind(static_cast<uint32_t>(kind));
}

void copy(wire::StatusReply& s, int member, uint32_t done, uint64_t bytes) {
  auto& m = *s.mutable_members(member);
  m.set_slots_to_copy(1000);
  m.set_slots_copied(done);
  m.set_bytes_copied(bytes);
}

change_progress leave_of_n3() {
  return {change_kind::leave, "id of n3", 0, {1, 5}};
}

} // namespace

CAF_TEST(a change waits for those before it and ends when its member is gone) {
  auto change = leave_of_n3();
  auto s = status();
  add_change(s, "n2", change_kind::weight);
  add_change(s, "n3", change_kind::leave);
  CAF_CHECK(change.update(s, 1) == phase::waits);
  CAF_CHECK_EQUAL(change.text(), "queued behind the change to n2");
  s.mutable_changes()->DeleteSubrange(0, 1);
  s.set_epoch_number(6);
  CAF_CHECK(change.update(s, 2) == phase::moves);
  s.clear_changes();
  s.mutable_members()->RemoveLast();
  s.set_epoch_number(7);
  CAF_CHECK(change.update(s, 3) == phase::finished);
}

CAF_TEST(what is left after a disaster is copied though nobody has the id) {
  change_progress change{change_kind::recover, "id of n9", 0, {1, 5}};
  auto s = status();
  add_change(s, "n9", change_kind::recover);
  CAF_CHECK(change.update(s, 1) == phase::moves);
  s.clear_changes();
  s.set_epoch_number(6);
  CAF_CHECK(change.update(s, 2) == phase::finished);
}

CAF_TEST(a member that stays after all was cancelled) {
  auto change = leave_of_n3();
  CAF_CHECK(change.update(status(), 1) == phase::given_up);
  // It leaves again, by somebody's other change.
  auto s = status();
  add_change(s, "n3", change_kind::weight);
  CAF_CHECK(leave_of_n3().update(s, 1) == phase::given_up);
}

CAF_TEST(a weight is done once the member has it) {
  auto s = status();
  change_progress change{change_kind::weight, "id of n3", 2, {1, 5}};
  add_change(s, "n3", change_kind::weight);
  CAF_CHECK(change.update(s, 1) == phase::moves);
  s.clear_changes();
  CAF_CHECK(change.update(s, 1) == phase::given_up);
  s.mutable_members(2)->set_weight(2);
  CAF_CHECK(change.update(s, 1) == phase::finished);
}

CAF_TEST(nodes that are behind say nothing) {
  auto change = leave_of_n3();
  auto old = status();
  old.set_epoch_number(4);
  CAF_CHECK(change.update(old, 1) == phase::unknown);
  auto s = status();
  s.set_epoch_number(6);
  add_change(s, "n3", change_kind::leave);
  CAF_CHECK(change.update(s, 2) == phase::moves);
  // Before it was decided nobody was leaving.
  CAF_CHECK(change.update(status(), 3) == phase::moves);
}

CAF_TEST(progress has a rate and the time that is left) {
  auto change = leave_of_n3();
  auto s = status();
  add_change(s, "n3", change_kind::leave);
  change.update(s, 1);
  CAF_CHECK_EQUAL(change.text(), "starting to rebalance");
  // Those are figures of the change before.
  copy(s, 0, 1000, 6'000'000);
  change.update(s, 500);
  CAF_CHECK_EQUAL(change.text(), "starting to rebalance");
  copy(s, 0, 0, 0);
  copy(s, 1, 0, 0);
  change.update(s, 1000);
  CAF_CHECK_EQUAL(change.text(), "0 of 2000 slots, 0 B");
  copy(s, 0, 300, 6'000'000);
  copy(s, 1, 100, 2'000'000);
  change.update(s, 5000);
  CAF_CHECK_EQUAL(change.text(),
                  "400 of 2000 slots, 8.0 MB, 2.0 MB/s, about 16 s left");
  copy(s, 0, 1000, 6'000'000);
  copy(s, 1, 1000, 2'000'000);
  change.update(s, 6000);
  CAF_CHECK_EQUAL(change.text(), "2000 of 2000 slots, 8.0 MB, finishing");
  // It begins anew, for the next change.
  copy(s, 0, 0, 0);
  copy(s, 1, 10, 0);
  change.update(s, 7000);
  CAF_CHECK_EQUAL(change.text(), "10 of 2000 slots, 0 B");
}

CAF_TEST(a rate that was set is told while somebody copies at it) {
  auto s = status();
  copy(s, 0, 400, 6'000'000);
  copy(s, 1, 1000, 2'000'000);
  s.mutable_members(1)->set_copy_mb_per_s(3);
  CAF_CHECK_EQUAL(copied_text(copied_in(s)), "1400 of 2000 slots, 8.0 MB");
  s.mutable_members(0)->set_copy_mb_per_s(5);
  CAF_CHECK_EQUAL(copied_text(copied_in(s)),
                  "1400 of 2000 slots, 8.0 MB (rate set to 5 MB/s)");
}

} // namespace change_progress_test
