#include "covey/messages/client_rules.hpp"

#include "covey/messages/atoms.hpp"
#include "covey/messages/backup_update.hpp"
#include "covey/messages/keyspace_fields.hpp"

#include <algorithm>

namespace covey {

using core::cluster_role;
using core::keyspace_right;

const std::vector<client_message>& client_messages() {
  static const std::vector<client_message> result{
    {"@<>+@atom+@str", burst_atom::uint_value(), false, true},
    {"@<>+covey::wire::PutRequest", 0, false, true},
    {"@<>+covey::wire::GetRequest", 0, false, true},
    {"@<>+covey::wire::ScanRequest", 0, false, true},
    {"@<>+covey::wire::StatusRequest", 0, false, true},
    {"@<>+covey::wire::RingRequest", 0, false, true},
    {"@<>+covey::wire::KeyspaceRequest", 0, false, true},
    {"@<>+covey::wire::MemberRequest", 0, false, true},
    {"@<>+covey::wire::RepairRequest", 0, false, true},
    {"@<>+covey::wire::MoveRateRequest", 0, false, true},
    {"@<>+covey::wire::UserRequest", 0, false, true},
    {"@<>+covey::wire::ClientHello", 0, true, true},
    {"@<>+covey::wire::WatchRequest", 0, true, false},
    {"@<>+@atom", gateway_atom::uint_value(), true, false},
    {"@<>+@atom", children_atom::uint_value(), true, false},
    {login_types, 0, true, false},
  };
  return result;
}

std::string refusal(const caller& by, keyspace_right needed,
                    std::string_view keyspace) {
  return by.may.has(needed, keyspace)
           ? std::string{}
           : core::refusal(by.who, by.may, needed, keyspace);
}

std::string refusal(const caller& by, cluster_role needed) {
  return by.may.has(needed) ? std::string{}
                            : core::refusal(by.who, by.may, needed);
}

std::string refusal(const caller& by, const wire::StatusRequest& in) {
  if (in.compact())
    return refusal(by, cluster_role::admin);
  auto update = decode_backup_update(in);
  if (update && !std::holds_alternative<cluster_id_request>(update->body)) {
    const auto* marked = std::get_if<mark_update>(&update->body);
    // The record silences an alert, so only a user who could have made the
    // backup may send it.
    if (marked == nullptr)
      return refusal(by, keyspace_right::read, core::all_keyspaces);
    for (const auto& mark : marked->marks)
      if (auto text = refusal(by, keyspace_right::write, mark.first);
          !text.empty())
        return text;
    return {};
  }
  return refusal(by, in.basic() && !in.clients() && !in.top()
                       ? cluster_role::none
                       : cluster_role::monitor);
}

std::string refusal(const caller& by, const wire::RingRequest& in) {
  return by.may.has(cluster_role::monitor)
           ? std::string{}
           : refusal(by, keyspace_right::read, in.keyspace());
}

std::string refusal(const caller& by, const wire::KeyspaceRequest& in) {
  // A change of replication moves data, also that of other keyspaces.
  auto moves_data = in.together() || in.cancel() || in.has_split()
                    || in.has_merge()
                    || (in.alter() && !in.replication().empty());
  // Quotas and ports also concern the users of other keyspaces.
  const auto& all = core::keyspace_options();
  auto affects_others
    = std::any_of(all.begin(), all.end(), [&in](const auto& x) {
        return x.rules.needs_admin && find_option(in, x);
      });
  return moves_data || affects_others
           ? refusal(by, cluster_role::admin)
           : refusal(by, keyspace_right::admin, in.name());
}

std::string refusal(const caller& by, const wire::MemberRequest&) {
  return refusal(by, cluster_role::admin);
}

std::string refusal(const caller& by, const wire::RepairRequest&) {
  return refusal(by, cluster_role::admin);
}

std::string refusal(const caller& by, const wire::MoveRateRequest&) {
  return refusal(by, cluster_role::admin);
}

std::string refusal(const caller& by, const wire::UserRequest& in) {
  // A backup needs the users, and the list has no secrets.
  if (in.verb() == wire::UserRequest::LIST
      && by.may.has(keyspace_right::read, core::all_keyspaces))
    return {};
  return refusal(by, in.verb() == wire::UserRequest::IDENTIFY
                       ? cluster_role::none
                       : cluster_role::admin);
}

std::string refusal(const caller& by, const wire::WatchRequest&) {
  return refusal(by, cluster_role::monitor);
}

void redact(wire::StatusReply& reply, const core::permissions& may) {
  auto& keys = *reply.mutable_hot_keys();
  keys.erase(std::remove_if(keys.begin(), keys.end(),
                            [&may](const wire::HotKey& x) {
                              return !may.has(keyspace_right::read,
                                              x.keyspace());
                            }),
             keys.end());
  // The boundaries of an ordered keyspace are keys. Splitting needs them.
  for (auto& ks : *reply.mutable_keyspaces()) {
    if (may.has(keyspace_right::read, ks.name())
        || may.has(cluster_role::admin))
      continue;
    for (auto& range : *ks.mutable_ranges())
      range.clear_after_key();
    if (ks.has_split())
      ks.mutable_split()->clear_after_key();
  }
  if (may.has(cluster_role::monitor))
    return;
  reply.clear_statistics();
  reply.clear_clients();
  reply.clear_scaling();
  reply.clear_partitions();
  reply.clear_balance();
  reply.clear_triggers();
}

void redact_tables(wire::StatusReply& reply, const caller& by) {
  if (by.may.has(cluster_role::monitor))
    return;
  const auto* user
    = by.may.is_known() ? by.policy->find(by.who.name()) : nullptr;
  auto is_hidden = [user](const wire::TableStatus& x) {
    return user == nullptr
           || user->right_on(x.keyspace(), x.name()) == keyspace_right::none;
  };
  auto& tables = *reply.mutable_tables();
  tables.erase(std::remove_if(tables.begin(), tables.end(), is_hidden),
               tables.end());
  // These lists name tables. Absent fields would mean an older release.
  for (auto& ks : *reply.mutable_keyspaces())
    if (!by.may.has(keyspace_right::read, ks.name())) {
      ks.set_table_max_mb("");
      ks.set_table_max_rate("");
    }
}

} // namespace covey
