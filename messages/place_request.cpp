#include "covey/messages/place_request.hpp"

#include "covey/core/cluster/gossip/liveness.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/core/cluster/ring/releases.hpp"
#include "covey/messages/errors.hpp"
#include "covey/messages/status/upgrade_state.hpp"

#include <algorithm>

namespace covey {

namespace {

/// A majority of fewer members needs the one that is lost.
constexpr int least_members = 3;

std::string address_of(const core::member& x) {
  return x.host + ":" + std::to_string(x.port);
}

/// The member of this id, or of the name and address of `me`, unless it is that
/// itself. With `owns_name`, the address does not matter.
const wire::MemberStatus* earlier_life(const wire::StatusReply& status,
                                       const core::member& me,
                                       const core::uuid& id = {},
                                       bool owns_name = false) {
  auto address = address_of(me);
  // While one is being replaced there are two: the one that comes counts.
  const wire::MemberStatus* result = nullptr;
  for (const auto& m : status.members())
    if (((m.name() == me.name && (owns_name || m.address() == address))
         || m.id() == core::to_string(id))
        && m.id() != core::to_string(me.id)
        && (result == nullptr
            || m.state() != static_cast<uint32_t>(core::member_state::leaving)))
      result = &m;
  return result;
}

bool is_member(const wire::StatusReply& status, const core::uuid& id) {
  return std::any_of(status.members().begin(), status.members().end(),
                     [text = core::to_string(id)](const auto& m) {
                       return m.id() == text;
                     });
}

std::string too_old_text() {
  return "the cluster's version is below 0.6.0, and is unchanged: "
         + std::string{core::too_old_advice};
}

} // namespace

void describe_node(const core::member& in, wire::MemberRequest::Node& out) {
  out.set_id_high(in.id.high);
  out.set_id_low(in.id.low);
  out.set_name(in.name);
  out.set_host(in.host);
  out.set_port(in.port);
  out.set_rack(in.rack);
  out.set_data_centre(in.data_centre);
  out.set_weight(in.weight);
}

bool has_met(const wire::StatusReply& status, const std::string& cluster,
             const core::member& me) {
  if (status.code() != 0 || status.cluster() != cluster
      || status.members_size() < least_members)
    return false;
  return earlier_life(status, me) != nullptr
         || std::any_of(status.members().begin(), status.members().end(),
                        [&, id = core::to_string(me.id)](const auto& m) {
                          return m.id() == id && m.run() != 0
                                 && m.address() == address_of(me);
                        });
}

std::string met_elsewhere(const wire::StatusReply& status,
                          const std::string& cluster, const core::member& me) {
  if (status.code() == 0 && status.cluster() == cluster)
    for (const auto& m : status.members())
      if (m.name() == me.name && m.run() != 0 && m.address() != address_of(me))
        return m.address();
  return {};
}

first_start judge_first_start(const std::vector<wire::StatusReply>& replies,
                              const std::string& cluster,
                              const core::member& me) {
  first_start result;
  std::string elsewhere;
  for (const auto& status : replies) {
    if (status.cluster() == cluster && is_too_old(status))
      return {false, too_old_text()};
    result.was_met = result.was_met || has_met(status, cluster, me);
    if (elsewhere.empty())
      elsewhere = met_elsewhere(status, cluster, me);
  }
  if (!result.was_met && !elsewhere.empty())
    result.refusal
      = "cluster " + cluster + " already has a member " + me.name + " at "
        + elsewhere
        + ": if that was this node and its data is lost, set cluster.join and "
          "cluster.replaces instead of cluster.members; if this node belongs "
          "to another cluster, correct the addresses in cluster.members";
  return result;
}

std::optional<wire::MemberRequest>
place_request(const place_seeker& seeker, const wire::StatusReply& status,
              place_answer& why_not) {
  if (status.cluster() != seeker.cluster) {
    why_not.refused = why_not.final = true;
    why_not.text = "the contacted node belongs to cluster " + status.cluster()
                   + "; check cluster.name and cluster.join";
    return std::nullopt;
  }
  if (is_too_old(status)) {
    why_not.refused = why_not.final = true;
    why_not.text = too_old_text();
    return std::nullopt;
  }
  const auto& me = seeker.who;
  const auto* earlier
    = is_member(status, me.id)
        ? nullptr
        : earlier_life(status, me, seeker.earlier, seeker.owns_name);
  if (earlier != nullptr
      && earlier->health() != static_cast<uint32_t>(core::health::down)) {
    why_not.refused = true;
    why_not.text = "member " + me.name
                   + (seeker.owns_name ? "" : " at this node's address")
                   + " is not marked down yet; if this persists, "
                     "check for another process running as that member";
    return std::nullopt;
  }
  wire::MemberRequest request;
  describe_node(me, *request.mutable_who());
  request.mutable_who()->set_disk_room(seeker.disk_room);
  request.set_verb(wire::MemberRequest::JOIN);
  request.set_epoch_format(core::newest_epoch_format);
  request.set_member(earlier != nullptr ? earlier->id() : seeker.replaces);
  if (!request.member().empty())
    request.set_verb(wire::MemberRequest::REPLACE);
  // It died before it had its slots: the change that began with it is given up.
  if (earlier != nullptr
      && earlier->state() == static_cast<uint32_t>(core::member_state::joining))
    request.set_verb(wire::MemberRequest::CANCEL);
  return request;
}

place_answer read_place(const place_seeker& seeker,
                        const wire::MemberRequest& request,
                        const wire::MemberReply& reply) {
  place_answer result;
  if (reply.code() == 0 && request.verb() == wire::MemberRequest::CANCEL) {
    result.text = "the pending change to " + seeker.who.name + " was cancelled";
    return result;
  }
  auto code = static_cast<errc>(reply.code());
  result.refused = code == errc::change_refused;
  // A member that was named may be gone soon, or down.
  result.final = result.refused && request.member().empty();
  result.spent
    = result.refused && reply.member_id() == core::to_string(seeker.who.id);
  if (code != errc::none) {
    result.text = reply.text().empty() ? to_string(code) : reply.text();
    return result;
  }
  result.epoch = core::decode_epoch(reply.epoch());
  result.seed_hash = reply.seed_hash();
  if (!result.epoch || !result.epoch->find_member(seeker.who.id)) {
    result.epoch.reset();
    result.text = "received an epoch that does not include this node";
  }
  return result;
}

} // namespace covey
