#define CAF_SUITE client.mergeable

#include "covey/core/values/collection.hpp"
#include "covey/core/values/hash_value.hpp"
#include "covey/core/values/reply.hpp"
#include "covey/mergeable.hpp"
#include "covey/tests/test.hpp"

namespace mergeable_test {

using covey::errc;
using covey::client::edit;
using covey::client::typed_value;
namespace core = covey::core;

namespace {

covey::client::result outcome_of(const edit& what, const core::reply& x) {
  covey::wire::PutReply reply;
  reply.set_reply(core::encode(x));
  return what.to_result(reply);
}

typed_value decoded(std::string packed) {
  return typed_value{std::vector{std::move(packed)}};
}

} // namespace

CAF_TEST(a reply of zero means not applied only for removes and expiry) {
  auto zero = core::reply::integer(0);
  for (const auto& x :
       {edit::increment(0), edit::add_members({"a"}),
        edit::set_fields({{"f", "v"}}), edit::increment_field("f", -1)})
    CAF_CHECK(outcome_of(x, zero).applied);
  for (const auto& x : {edit::remove_members({"a"}), edit::remove_fields({"f"}),
                        edit::expire(std::chrono::hours{1}), edit::persist()}) {
    CAF_CHECK(outcome_of(x, zero).ok() && !outcome_of(x, zero).applied);
    CAF_CHECK(outcome_of(x, core::reply::integer(1)).applied);
  }
}

CAF_TEST(a failed edit is not applied and keeps its uncertainty) {
  covey::wire::PutReply reply;
  reply.set_code(static_cast<uint32_t>(errc::timed_out));
  reply.set_maybe_written(true);
  auto r = edit::increment(1).to_result(reply);
  CAF_CHECK(r.code == errc::timed_out);
  CAF_CHECK(r.maybe_written && !r.applied);
}

CAF_TEST(a string that looks like a set stays a string) {
  auto set = core::encode_items({{"a", ""}}, core::value_kind::set);
  CAF_CHECK(decoded(set).members == std::set<std::string>{"a"});
  auto escaped = decoded(core::pack_string(set));
  CAF_CHECK(escaped.type == typed_value::kind::string);
  CAF_CHECK_EQUAL(escaped.text, set);
}

CAF_TEST(only integers of 64 bits are numbers) {
  CAF_CHECK(decoded("-7").number() == -7);
  CAF_CHECK(!decoded("9223372036854775808").number());
  CAF_CHECK(!typed_value{}.number());
  auto map = decoded(
    core::encode_items({{"n", "3"}, {"s", "x"}}, core::value_kind::hash));
  CAF_CHECK(map.number("n") == 3);
  CAF_CHECK(!map.number("s") && !map.number("missing") && !map.number());
}

CAF_TEST(a field that expires has its own bytes as its value) {
  auto stored = core::encode(core::hash_value{"3", 4'000'000'000'000});
  auto map
    = decoded(core::encode_items({{"n", stored}}, core::value_kind::hash));
  CAF_CHECK(map.number("n") == 3);
}

CAF_TEST(siblings have no type) {
  std::vector<std::string> siblings{"1", "2"};
  CAF_CHECK(typed_value{siblings}.type == typed_value::kind::other);
  CAF_CHECK(!typed_value{siblings}.number());
}

} // namespace mergeable_test
