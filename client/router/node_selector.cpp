#include "covey/client/router/node_selector.hpp"

#include "covey/messages/convert.hpp"

namespace covey::client {

namespace {

// The penalties of a session, highest first.
constexpr unsigned tried_before = 16;
constexpr unsigned avoided = 8;
constexpr unsigned far_away = 4;
constexpr unsigned no_home = 2;
constexpr unsigned no_room = 1;

template <class Request>
const std::string& keyspace_of(const Request& x) {
  return x.keyspace();
}

const std::string& keyspace_of(const wire::PutRequest& x) {
  if (x.has_transaction())
    return x.transaction().keyspace();
  return x.restored_keyspace().empty() ? x.keyspace() : x.restored_keyspace();
}

/// A transaction goes where its first key does.
const std::string& routing_key(const wire::PutRequest& x) {
  const auto& body = x.transaction();
  if (!body.steps().empty())
    return body.steps(0).key();
  return body.conditions().empty() ? x.key() : body.conditions(0).key();
}

} // namespace

void node_selector::learn(const node_session& s,
                          const wire::ClientWelcome& welcome) {
  core::epoch_id id{welcome.epoch_generation(), welcome.epoch_number()};
  auto is_new = cx_.config.by_slot && welcome.members_size() > 0
                && (!table_ || table_->epoch().id < id);
  if (auto epoch = is_new ? epoch_from_wire(welcome) : std::nullopt) {
    table_ = std::make_unique<routing_table>(std::move(*epoch));
    members_ = pool_.set_members(table_->epoch());
  }
  if (s.data_centre)
    distances_.measured(*s.data_centre,
                        std::chrono::duration_cast<distances::duration>(
                          cx_.now() - s.hello_sent));
}

bool node_selector::expects_other_node(const node_session& s,
                                       const std::string& name) const {
  for (size_t i = 0; i < members_.size(); ++i)
    if (members_[i] == &s && table_->epoch().members[i].name != name)
      return true;
  return false;
}

const core::member* node_selector::member_of(const node_session& s) const {
  for (size_t i = 0; i < members_.size(); ++i)
    if (members_[i] == &s)
      return &table_->epoch().members[i];
  return nullptr;
}

bool node_selector::is_local(const request_body& request) const {
  using core::consistency_level;
  auto level = consistency_level::keyspace_default;
  std::visit(
    [this, &level](const auto& x) {
      if constexpr (is_data_request<decltype(x)>) {
        level = static_cast<consistency_level>(x.level());
        const auto* ks
          = table_ ? table_->epoch().find_keyspace(keyspace_of(x)) : nullptr;
        if (level == consistency_level::keyspace_default && ks != nullptr)
          level = is_any_of<decltype(x), wire::PutRequest>
                    ? ks->default_write.level
                    : ks->default_read.level;
      }
    },
    request);
  return level == consistency_level::local_one
         || level == consistency_level::local_quorum;
}

const std::string& node_selector::preferred_data_centre(const call& c) const {
  // Only `failover_policy::nearest` ever chooses a nearest one.
  return distances_.nearest().empty() || is_local(c.request)
           ? cx_.local_data_centre
           : distances_.nearest();
}

std::vector<node_session*> node_selector::homes_of(const call& c) const {
  std::vector<node_session*> result;
  if (!table_)
    return result;
  std::vector<core::member_index> homes;
  const auto& first = preferred_data_centre(c);
  if (auto* put = std::get_if<wire::PutRequest>(&c.request))
    homes = table_->homes(keyspace_of(*put), routing_key(*put), first);
  else if (auto* get = std::get_if<wire::GetRequest>(&c.request))
    homes = table_->homes(get->keyspace(), get->key(), first);
  else if (auto* scan = std::get_if<wire::ScanRequest>(&c.request))
    homes = table_->homes(scan->keyspace(),
                          static_cast<uint16_t>(std::min<uint32_t>(
                            scan->slot(), core::slot_count - 1)),
                          first);
  result.reserve(homes.size());
  for (auto m : homes)
    if (pool_.may_use(*members_[m]))
      result.push_back(members_[m]);
  return result;
}

node_session* node_selector::choose(const call& c) {
  node_session* best = nullptr;
  auto best_penalty = ~0u;
  auto t = cx_.now();
  const auto& data_centre = preferred_data_centre(c);
  auto consider = [&](node_session& s, unsigned penalty) {
    if (!s.usable() || !pool_.may_use(s))
      return;
    penalty += (c.was_tried(s.id) ? tried_before : 0)
               + (s.is_avoided(t) ? avoided : 0)
               + (s.is_outside(data_centre) ? far_away : 0)
               + (s.has_room() ? 0 : no_room);
    if (penalty < best_penalty) {
      best = &s;
      best_penalty = penalty;
    }
  };
  for (auto* s : homes_of(c)) {
    consider(*s, 0);
    if (best_penalty == 0)
      return best;
    if (!s->usable())
      pool_.want(*s);
  }
  const auto& all = pool_.all();
  if (best_penalty >= far_away)
    for (const auto& s : all)
      consider(*s, no_home);
  if (best == nullptr
      || (best_penalty < tried_before && !best->is_outside(data_centre)))
    return best;
  // A retry waits for an untried node that is connecting. Before a call leaves
  // its data centre, it waits for the first attempt to connect to a node there.
  auto is_awaited = [&](const auto& s) {
    return s->connecting() && !c.was_tried(s->id)
           && (best_penalty >= tried_before
               || (s->failures == 0 && s->data_centre == data_centre));
  };
  return std::any_of(all.begin(), all.end(), is_awaited) ? nullptr : best;
}

node_session* node_selector::second_home(const call& c,
                                         const node_session& first) {
  const auto* here = member_of(first);
  if (here == nullptr)
    return nullptr;
  auto t = cx_.now();
  auto local = is_local(c.request);
  for (auto* s : homes_of(c)) {
    if (s == &first || c.was_tried(s->id)
        || (local && member_of(*s)->data_centre != here->data_centre))
      continue;
    if (!s->usable())
      pool_.want(*s);
    else if (!s->is_avoided(t) && s->has_room() && !s->crowded())
      return s;
  }
  return nullptr;
}

std::vector<node_session*> node_selector::due_probes() {
  if (cx_.config.failover != failover_policy::nearest
      || cx_.now() < next_probe_)
    return {};
  next_probe_ = cx_.now() + cx_.config.measure_every;
  std::map<std::string, node_session*> by_data_centre;
  for (const auto& s : pool_.all()) {
    if (!s->data_centre)
      continue;
    auto& best = by_data_centre[*s->data_centre];
    if (s->usable() || s->connecting()
        || (s->may_dial(cx_.now())
            && (best == nullptr || best->phase == session_phase::down)))
      best = s.get();
  }
  std::vector<node_session*> result;
  for (auto& [centre, s] : by_data_centre)
    if (s != nullptr && !s->connecting() && !s->renewing)
      result.push_back(s);
  return result;
}

void node_selector::choose_nearest() {
  if (cx_.config.failover != failover_policy::nearest)
    return;
  std::set<std::string> reachable;
  for (const auto& s : pool_.all())
    if (s->usable() && s->data_centre)
      reachable.insert(*s->data_centre);
  distances_.choose(reachable);
}

} // namespace covey::client
