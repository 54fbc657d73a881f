#include "covey/core/cluster/changes/generation_claim.hpp"

#include "covey/core/cluster/ring/cluster_view.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"

#include <utility>

namespace covey::core {

namespace {

const member* member_of(const epoch& x, const uuid& id) {
  auto m = x.find_member(id);
  return m ? &x.members[*m] : nullptr;
}

std::string text_of(const epoch_id& x) {
  return std::to_string(x.generation) + "." + std::to_string(x.number);
}

/// What speaks against `wanted`, but for other claims.
std::string objection(const epoch& wanted, const epoch& newest,
                      const std::function<bool(member_index)>& reaches) {
  if (wanted.id.generation <= newest.id.generation
      || wanted.id.number <= newest.id.number
      || !why_not_follows(newest, wanted).empty())
    return "its current epoch is " + text_of(newest.id)
           + ", but the request was based on a different epoch; try again";
  for (size_t i = 0; i < newest.members.size(); ++i) {
    const auto& m = newest.members[i];
    if (m.state != member_state::removed
        && wanted.members[i].state == member_state::removed
        && reaches(static_cast<member_index>(i)))
      return "it can still reach member " + m.name
             + ", which would keep serving requests; stop that member first";
  }
  return {};
}

} // namespace

generation_claim::answer
generation_claim::receive(const paxos_message& in, const epoch& wanted,
                          const epoch& newest,
                          const std::function<bool(member_index)>& reaches) {
  answer result;
  auto& out = result.message;
  out.verb = paxos_verb::declined;
  out.instance = in.instance;
  out.number = in.number;
  out.value = objection(wanted, newest, reaches);
  if (!out.value.empty())
    return result;
  const auto& held = held_.promised;
  if (bars(newest.id) && held.member != in.number.member) {
    const auto* other = member_of(wanted, held.member);
    auto survives = other != nullptr && votes(*other);
    out.value = "member " + (other != nullptr ? other->name : "(unknown)")
                + " is already starting a forced removal; try again";
    if (survives) {
      out.other.member = held.member;
      return result;
    }
    // What it may have decided alone is of an earlier generation then.
    if (wanted.id.generation <= held_.instance.generation) {
      out.other = {held_.instance.generation, held.member, held.life};
      return result;
    }
  }
  held_ = {in.instance, in.number, {}, {}};
  out.verb = paxos_verb::claimed;
  out.value.clear();
  result.save = true;
  return result;
}

bool generation_claim::withdraw(const ballot& number) {
  if (!held_.promised || held_.promised != number)
    return false;
  held_ = {};
  return true;
}

claimant::claimant(epoch made, const ballot& number) : made_(std::move(made)) {
  claim_ = {paxos_verb::claim, made_.id, number, {}, encode(made_)};
  for (const auto& m : made_.members)
    if (votes(m))
      open_.insert(m.id);
}

void claimant::receive(const uuid& from, const paxos_message& in) {
  if (in.number != claim_.number || open_.count(from) == 0)
    return;
  if (in.verb == paxos_verb::claimed) {
    open_.erase(from);
  } else if (in.verb == paxos_verb::declined && refusal_.empty()) {
    // Of two claimants that survive one gives way.
    if (in.other.member && in.other.round == 0)
      return;
    refusal_ = "member " + member_of(made_, from)->name
               + " rejected the request: " + in.value;
    outbid_ = in.other.round;
  }
}

} // namespace covey::core
