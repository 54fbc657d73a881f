#include "covey/messages/epoch_frames.hpp"

#include "covey/core/base/name.hpp"
#include "covey/core/cluster/changes/default_replication.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/messages/burst.hpp"
#include "covey/messages/keyspace_fields.hpp"
#include "covey/messages/peer.pb.h"

#include <algorithm>

namespace covey {

namespace {

constexpr size_t max_frame_bytes = core::max_epoch_bytes + (16 << 10);

void to_wire(const core::ballot& in, wire::Ballot& out) {
  out.set_round(in.round);
  out.set_member_high(in.member.high);
  out.set_member_low(in.member.low);
  out.set_life(in.life);
}

core::ballot from_wire(const wire::Ballot& in) {
  return {in.round(), {in.member_high(), in.member_low()}, in.life()};
}

template <class Message>
bool parse_frame(std::string_view bytes, Message& out) {
  return parse(bytes, out, max_frame_bytes) && out.generation() < max_count
         && out.number() < max_count;
}

std::optional<core::consistency> level_of(uint32_t level, uint32_t count) {
  core::consistency result;
  result.level = static_cast<core::consistency_level>(std::min(level, 0xffu));
  result.count = count;
  if (result.level == core::consistency_level::keyspace_default)
    return std::nullopt;
  return result;
}

} // namespace

std::string serialize(const core::paxos_message& in) {
  wire::Paxos out;
  out.set_verb(static_cast<uint32_t>(in.verb));
  out.set_generation(in.instance.generation);
  out.set_number(in.instance.number);
  to_wire(in.number, *out.mutable_ballot());
  to_wire(in.other, *out.mutable_other());
  out.set_value(in.value);
  return out.SerializeAsString();
}

std::string serialize(const epoch_word& in) {
  wire::EpochWord out;
  out.set_generation(in.id.generation);
  out.set_number(in.id.number);
  out.set_epoch(in.epoch);
  if (!in.history.epochs.empty())
    out.set_history(core::encode(in.history));
  return out.SerializeAsString();
}

std::optional<core::paxos_message> parse_paxos(std::string_view bytes) {
  wire::Paxos in;
  if (!parse_frame(bytes, in) || in.verb() < 1 || in.verb() > 10)
    return std::nullopt;
  core::paxos_message out;
  out.verb = static_cast<core::paxos_verb>(in.verb());
  out.instance = {in.generation(), in.number()};
  out.number = from_wire(in.ballot());
  out.other = from_wire(in.other());
  out.value = std::move(*in.mutable_value());
  auto valued = out.verb == core::paxos_verb::accept
                || out.verb == core::paxos_verb::claim
                || out.verb == core::paxos_verb::declined
                || (out.verb == core::paxos_verb::promised && bool{out.other});
  if (!out.number || out.number.round >= max_count
      || out.other.round >= max_count || out.value.empty() == valued)
    return std::nullopt;
  return out;
}

std::optional<epoch_word> parse_epoch_word(std::string_view bytes) {
  wire::EpochWord in;
  if (!parse_frame(bytes, in))
    return std::nullopt;
  return epoch_word{{in.generation(), in.number()},
                    std::move(*in.mutable_epoch()),
                    history_of(in.history())};
}

core::epoch_history history_of(const std::string& bytes) {
  return core::decode_epoch_history(bytes).value_or(core::epoch_history{});
}

std::optional<core::epoch_change> cancel_of(const wire::KeyspaceRequest& in,
                                            const core::epoch& now,
                                            std::string& error) {
  const auto* ks = now.find_keyspace(std::string_view{in.name()});
  if (ks != nullptr && ks->is_closing())
    return core::cancel_closing{ks->name};
  if (ks != nullptr && ks->layout.pending)
    return core::end_split{ks->name,
                           ks->layout.pending->target.era,
                           core::end_split::outcome::cancel,
                           {},
                           true};
  if (ks != nullptr && ks->layout.merge && !ks->layout.merge->retired)
    return core::end_split{ks->name, ks->layout.merge->era};
  if (ks != nullptr)
    return core::cancel_change{core::id_of_group(core::group_of(*ks))};
  error = "unknown keyspace; run 'covey keyspace list' to list the keyspaces";
  return std::nullopt;
}

std::optional<core::epoch_change> change_of(const wire::KeyspaceRequest& in,
                                            std::string& error) {
  core::alter_keyspace asked;
  asked.name = in.name();
  if (!core::is_name(asked.name)) {
    error = "invalid name; use 1 to 64 characters from A-Z a-z 0-9 . _ -";
    return std::nullopt;
  }
  if (const auto& x = in.split(); in.has_split())
    return core::begin_split{
      asked.name,
      x.has_partition() ? std::optional{x.partition()} : std::nullopt,
      x.has_slot() ? std::optional{x.slot()} : std::nullopt,
      x.has_after_key() ? std::optional{x.after_key()} : std::nullopt};
  if (in.has_merge())
    return core::begin_merge{asked.name, in.merge()};
  for (const auto& option : core::keyspace_options())
    if (auto text = find_option(in, option);
        text && !option.store(asked, *text))
      error = option.requirement();
  if (in.read_only() != 0)
    asked.read_only = in.read_only() == 2;
  asked.default_read = level_of(in.read_level(), in.read_count());
  asked.default_write = level_of(in.write_level(), in.write_count());
  if (error.empty() && !in.alter() && !asked.replication)
    error = "a new keyspace needs a replication setting; use --replication";
  if (!error.empty())
    return std::nullopt;
  // The gateway says when.
  if (in.empty() || in.remove())
    return core::empty_keyspace{asked.name, 0, in.remove(), in.force(),
                                in.standby()};
  asked.together = in.together();
  if (in.alter())
    return asked;
  core::add_keyspace added;
  added.replaces = in.replace();
  auto& k = added.what;
  k.name = asked.name;
  k.layout.has_transactions = in.ordered();
  core::apply_options(asked, k);
  k.hash_tags = asked.hash_tags.value_or(k.has_slot_rules());
  return added;
}

wire::KeyspaceRequest with_default_replication(wire::KeyspaceRequest in,
                                               const core::epoch& now) {
  auto members
    = std::count_if(now.members.begin(), now.members.end(), core::holds_slots);
  if (in.alter() || !in.replication().empty())
    return in;
  auto policy = core::parse_policy(in.policy());
  if (policy == core::conflict_policy::cache)
    in.set_replication("1");
  else if (policy)
    in.set_replication(
      std::to_string(std::min<long>(members, core::default_replicas)));
  return in;
}

} // namespace covey
