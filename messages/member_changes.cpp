#include "covey/messages/member_changes.hpp"

#include "covey/core/base/name.hpp"
#include "covey/core/cluster/changes/join_doubts.hpp"

#include <algorithm>
#include <set>

namespace covey {

namespace {

using verb = wire::MemberRequest;

constexpr size_t min_id_digits = 8;

bool is_weight(uint32_t x) {
  return x >= 1 && x <= 64;
}

core::uuid id_of(const wire::MemberRequest::Node& in) {
  return {in.id_high(), in.id_low()};
}

/// Empty if `in` can be a member, else what is wrong.
std::string problem_of(const wire::MemberRequest::Node& in) {
  auto optional_name = [](const std::string& x) {
    return x.empty() || core::is_name(x);
  };
  if (!id_of(in))
    return "the new member has no id; assign a unique id";
  if (!core::is_name(in.name()) || !optional_name(in.rack())
      || !optional_name(in.data_centre()))
    return "the new member's name, rack or data centre is invalid; use 1 to 64 "
           "characters from A-Z a-z 0-9 . _ -";
  if (!core::is_host(in.host()) || in.port() < 1 || in.port() > 65535)
    return "the new member needs a valid address (host and port)";
  if (!is_weight(in.weight()))
    return "the new member's weight is out of range; use 1 to 64";
  return {};
}

core::member from_wire(const wire::MemberRequest::Node& in) {
  core::member out;
  out.id = id_of(in);
  out.name = in.name();
  out.host = in.host();
  out.port = static_cast<uint16_t>(in.port());
  out.rack = in.rack();
  out.data_centre = in.data_centre();
  out.weight = in.weight();
  return out;
}

/// Who is replaced has no change of its own: it is that of the new member.
core::uuid changed_with(const core::epoch& now, const core::uuid& id) {
  for (const auto& c : now.changes)
    if (c.kind == core::change_kind::replace && c.other == id)
      return c.member;
  return id;
}

/// A member that is named twice counts once.
core::change_members change_all(core::change_members::verb what,
                                const std::vector<core::uuid>& named,
                                const core::epoch& now) {
  std::set<core::uuid> ids;
  for (const auto& id : named)
    ids.insert(
      what == core::change_members::verb::cancel ? changed_with(now, id) : id);
  return {what, {ids.begin(), ids.end()}};
}

void add_name(wire::MemberChange& row, const std::string& name) {
  *row.mutable_member() += (row.members().empty() ? "" : ", ") + name;
  row.add_members(name);
}

/// The kind of a batch that has entries of both kinds; 0 if there is none.
uint32_t common_kind(uint32_t x, core::change_kind y) {
  constexpr auto leave = static_cast<uint32_t>(core::change_kind::leave);
  auto goes = [](uint32_t kind) {
    return kind == leave
           || kind == static_cast<uint32_t>(core::change_kind::remove);
  };
  auto other = static_cast<uint32_t>(y);
  if (x == other)
    return x;
  return goes(x) && goes(other) ? leave : 0;
}

/// Those that hold data and are none of `gone`.
std::vector<core::uuid> others_than(const std::vector<core::uuid>& gone,
                                    const core::epoch& now) {
  std::vector<core::uuid> result;
  for (const auto& m : now.members)
    if (core::votes(m)
        && std::find(gone.begin(), gone.end(), m.id) == gone.end())
      result.push_back(m.id);
  return result;
}

/// What a name in a request may look like in an answer.
std::string shown(const std::string& x) {
  return core::is_name(x) ? x : "that";
}

std::string held_join_text(const std::string& name, const std::string& why) {
  return name + " is not joining, because " + why
         + "; run 'covey joins start' to admit it, or 'covey cancel " + name
         + "', and then restart it with other settings and an empty data "
           "directory";
}

} // namespace

std::optional<core::member_index> member_called(const core::epoch& now,
                                                std::string_view text) {
  if (auto named = now.find_member(text))
    return named;
  std::optional<core::member_index> result;
  if (text.size() < min_id_digits)
    return result;
  for (size_t i = 0; i < now.members.size(); ++i) {
    const auto& m = now.members[i];
    if (m.state == core::member_state::removed
        || core::to_string(m.id).compare(0, text.size(), text) != 0)
      continue;
    if (result)
      return std::nullopt;
    result = static_cast<core::member_index>(i);
  }
  return result;
}

std::optional<std::vector<core::uuid>>
members_named(const wire::MemberRequest& in, const core::epoch& now,
              std::string& error) {
  std::vector<std::string> names{in.others().begin(), in.others().end()};
  if (!in.member().empty())
    names.push_back(in.member());
  std::vector<core::uuid> result;
  for (const auto& name : names) {
    auto m = member_called(now, name);
    if (!m) {
      error = "there is no member named " + shown(name)
              + "; run 'covey members' to list the members";
      return std::nullopt;
    }
    result.push_back(now.members[*m].id);
  }
  return result;
}

std::optional<core::epoch_change> change_of(const wire::MemberRequest& in,
                                            const core::epoch& now,
                                            std::string& error) {
  if (brings_a_node(in)) {
    error = problem_of(in.who());
    if (!error.empty())
      return std::nullopt;
    if (in.verb() == verb::JOIN)
      return core::add_member{from_wire(in.who()), {}, in.epoch_format(), true};
  }
  if (in.verb() == verb::PAUSE_SCALING || in.verb() == verb::RESUME_SCALING)
    return core::pause_scaling{in.verb() == verb::PAUSE_SCALING};
  if (in.verb() == verb::END_SCALING)
    return core::name_scaler{{}, now.scales.who};
  if (in.verb() == verb::PAUSE_BALANCING || in.verb() == verb::RESUME_BALANCING)
    return core::set_balancing{in.verb() == verb::PAUSE_BALANCING};
  if (in.verb() == verb::END_BALANCING) {
    error = "'covey balance end' was removed; use 'covey balance pause'";
    return std::nullopt;
  }
  if (in.verb() == verb::HOLD_JOINS || in.verb() == verb::START_JOINS)
    return core::hold_joins{in.verb() == verb::HOLD_JOINS};
  auto named = members_named(in, now, error);
  if (!named)
    return std::nullopt;
  if (named->empty()) {
    error = "no member was specified; run 'covey members' to list the members";
    return std::nullopt;
  }
  const auto& id = named->back();
  switch (in.verb()) {
    case verb::LEAVE:
      return core::leave_member{id};
    case verb::REMOVE:
      return core::remove_member{id};
    case verb::REPLACE:
      return core::replace_member{
        id, from_wire(in.who()), {}, in.epoch_format(), in.who().disk_room()};
    case verb::WEIGHT:
      if (is_weight(in.weight()))
        return core::set_weight{id, in.weight()};
      error = "the weight is out of range; use 1 to 64";
      return std::nullopt;
    case verb::CANCEL:
      // So asks a process whose earlier life died before it had its slots.
      if (in.has_who() && problem_of(in.who()).empty()
          && now.members[*now.find_member(id)].state
               == core::member_state::joining)
        return core::replace_member{
          id, from_wire(in.who()), {}, in.epoch_format(), in.who().disk_room()};
      return core::cancel_change{changed_with(now, id)};
    case verb::LEAVE_SEVERAL:
      return change_all(core::change_members::verb::leave, *named, now);
    case verb::REMOVE_SEVERAL:
      return change_all(core::change_members::verb::remove, *named, now);
    case verb::CANCEL_SEVERAL:
      return change_all(core::change_members::verb::cancel, *named, now);
    case verb::FORCE:
      return core::force_generation{others_than(*named, now)};
    default:
      error = "the node does not support this membership change; check whether "
              "it runs an older version";
      return std::nullopt;
  }
}

std::optional<core::member>
described_node(const wire::MemberRequest::Node& in) {
  if (!problem_of(in).empty())
    return std::nullopt;
  return from_wire(in);
}

bool brings_a_node(const wire::MemberRequest& in) {
  return in.verb() == verb::JOIN || in.verb() == verb::REPLACE;
}

core::uuid concerned(const wire::MemberRequest& in, const core::epoch& x) {
  if (brings_a_node(in))
    return id_of(in.who());
  auto m = member_called(x, in.member());
  return m ? x.members[*m].id : core::uuid{};
}

bool is_repeated_join(const wire::MemberRequest& in, const core::epoch& now) {
  if (!brings_a_node(in))
    return false;
  auto m = now.find_member(id_of(in.who()));
  return m && now.members[*m].state != core::member_state::removed;
}

google::protobuf::RepeatedPtrField<wire::MemberReply::Move>
to_wire(const core::move_sizes& moves, const core::epoch& x) {
  google::protobuf::RepeatedPtrField<wire::MemberReply::Move> result;
  for (const auto& [way, size] : moves) {
    auto* row = result.Add();
    if (way.first)
      row->set_from(x.members[*way.first].name);
    row->set_to(x.members[way.second].name);
    row->set_slots(size.slots);
    row->set_partitions(size.partitions);
    row->set_bytes(size.bytes);
  }
  return result;
}

void add_losses(const core::epoch& x, wire::MemberReply& out) {
  for (const auto& loss : core::losses_of(x)) {
    auto* row = out.add_losses();
    row->set_keyspace(loss.keyspace);
    row->set_replicas(loss.replicas);
    row->set_left(loss.left);
    row->set_slots(static_cast<uint32_t>(loss.slots.size()));
    for (size_t i = 0; loss.left == 0 && i < loss.slots.size(); ++i) {
      if (i == 0 || loss.slots[i - 1] + 1 != loss.slots[i]) {
        row->add_firsts(loss.slots[i]);
        row->add_lasts(loss.slots[i]);
      }
      row->set_lasts(row->lasts_size() - 1, loss.slots[i]);
    }
  }
  if (!x.changes.empty()
      && x.changes.front().kind == core::change_kind::recover)
    for (const auto& m : x.members)
      if (core::votes(m))
        out.add_survivors(m.name);
}

void to_wire(const core::epoch& x, wire::StatusReply& out) {
  auto name_of = [&](const core::uuid& id) {
    auto m = x.find_member(id);
    return m ? x.members[*m].name : std::string{};
  };
  for (size_t i = 0; i < x.changes.size(); i = core::end_of_batch(x, i)) {
    const auto& c = x.changes[i];
    auto* row = out.add_changes();
    row->set_kind(static_cast<uint32_t>(c.kind));
    if (auto end = core::end_of_batch(x, i); end > i + 1) {
      for (auto k = i; k < end; ++k) {
        add_name(*row, name_of(x.changes[k].member));
        row->set_kind(common_kind(row->kind(), x.changes[k].kind));
      }
      continue;
    }
    row->set_member(name_of(c.member));
    row->set_other(name_of(c.other));
    row->set_weight(c.weight);
    row->set_for_room(core::only_changes_shares(x, c));
    if (c.kind != core::change_kind::replication)
      continue;
    std::string names;
    for (auto& name : core::keyspaces_of(x, c)) {
      names += (names.empty() ? "" : ", ") + name;
      row->add_keyspaces(std::move(name));
    }
    row->set_member(names);
    row->set_replication(core::to_string(c.replication));
  }
  if (auto waiting = core::waiting_members(x); !waiting.empty()) {
    auto* row = out.add_changes();
    row->set_kind(static_cast<uint32_t>(core::change_kind::join));
    row->set_waiting(true);
    for (auto m : waiting)
      add_name(*row, x.members[m].name);
  }
  out.set_joins_held(x.holds_joins);
  for (const auto& [m, why] : core::doubtful_joins(x))
    out.add_join_doubts(held_join_text(x.members[m].name, why));
  out.mutable_balance()->set_paused(x.pauses_balancing);
  if (!x.scales.who)
    return;
  auto* scales = out.mutable_scaling();
  scales->set_member(name_of(x.scales.who));
  scales->set_paused(x.scales.paused);
  const auto& order = x.scales.order;
  scales->set_order(static_cast<uint32_t>(order.what));
  scales->set_data_centre(order.data_centre);
  scales->set_rack(order.rack);
  scales->set_members(order.members);
  scales->set_retired(name_of(order.member));
}

} // namespace covey
