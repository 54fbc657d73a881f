#include "covey/tests/simulation/world/scratch_keyspace.hpp"

#include <set>

namespace covey::simulation {

namespace {

/// Longer than a run, and shorter than the error of a wrong clock.
constexpr uint64_t lease_ms = 45 * uint64_t{60'000};
/// Clients compete for a few new keys in each such period.
constexpr uint64_t lease_period_us = 1'000'000;
constexpr uint64_t leases_per_period = 4;
/// The cutoff of an emptied keyspace is this far ahead of the clocks, apart
/// from their skew. A node that missed it loses the writes of that time.
constexpr uint64_t cutoff_lead_us = 200'000;

} // namespace

scratch_keyspace::scratch_keyspace(sim_net& net, sim_cluster& cluster,
                                   sim_caller& caller,
                                   core::conflict_policy policy)
  : net_(net), cluster_(cluster), caller_(caller), policy_(policy),
    name_(name_for(policy)) {}

std::string scratch_keyspace::name_for(core::conflict_policy policy) {
  return std::string{scratch_prefix} + core::to_string(policy);
}

void scratch_keyspace::set_clock_error(uint64_t us) {
  if (policy_ != core::conflict_policy::linearizable)
    history_.clock_error_us = us;
}

lease_event& scratch_keyspace::begin_event(std::string key) {
  auto& event = history_.events.emplace_back();
  event.key = std::move(key);
  event.holder = "c" + std::to_string(history_.events.size());
  event.start_us = net_.now_us();
  return event;
}

void scratch_keyspace::take_lease() {
  if (policy_ == core::conflict_policy::linearizable)
    return compete();
  // That node would count the time to live from its own clock.
  if (cluster_.has_unnoticed_slow_clock())
    return;
  auto& event = begin_event("lease" + std::to_string(history_.events.size()));
  auto request = make_put(name_, event.key, event.holder);
  request.set_ttl_ms(lease_ms);
  caller_.send(request, [this, &event](const wire::PutReply& reply) {
    event.succeeded = reply.code() == 0;
    event.end_us = net_.now_us();
  });
}

void scratch_keyspace::compete() {
  auto& event
    = begin_event("lease" + std::to_string(net_.now_us() / lease_period_us)
                  + "-" + std::to_string(net_.random()() % leases_per_period));
  wire::PutRequest request;
  auto& body = *request.mutable_transaction();
  body.set_keyspace(name_);
  auto& is_free = *body.add_conditions();
  is_free.set_kind(wire::Transaction::Condition::HAS_VERSION);
  is_free.set_key(event.key);
  for (auto kind :
       {wire::Transaction::Step::GET, wire::Transaction::Step::PUT}) {
    auto& step = *body.add_steps();
    step.set_kind(kind);
    step.set_key(event.key);
  }
  body.mutable_steps(1)->set_value(event.holder);
  body.mutable_steps(1)->set_ttl_ms(lease_ms);
  caller_.send(request, [this, &event](const wire::PutReply& reply) {
    event.succeeded = reply.code() == 0;
    event.end_us = net_.now_us();
    event.is_read = event.succeeded && !reply.transaction().applied();
    if (event.is_read)
      event.holder = reply.transaction().steps(0).value();
  });
}

void scratch_keyspace::change(const wire::KeyspaceRequest& request,
                              uint32_t& pending) {
  auto& span = history_.resets.emplace_back();
  span.start_us = net_.now_us();
  ++pending;
  caller_.send(request, [this, &span, &pending](const wire::KeyspaceReply& x) {
    --pending;
    net_.note("the reset of " + name_ + " ends with code "
              + std::to_string(x.code()) + " " + x.text());
    span.succeeded = x.code() == 0;
    if (span.succeeded)
      span.end_us = net_.now_us() + (is_cutoff_known() ? 0 : cutoff_lead_us);
  });
}

bool scratch_keyspace::is_cutoff_known() const {
  if (policy_ == core::conflict_policy::linearizable)
    return true;
  auto cutoff_in = [this](const view_ptr& view) {
    return view->epoch().find_keyspace(name_)->emptied_us;
  };
  for (host n = 0; n < cluster_.size(); ++n)
    if (cluster_.is_up(n)
          ? cutoff_in(cluster_.view_of(n)) != cutoff_in(cluster_.newest_ever())
          : cluster_.fate_of(n) != sim_cluster::fate::ended)
      return false;
  return true;
}

void scratch_keyspace::reset(bool removes) {
  wire::KeyspaceRequest request;
  request.set_name(name_);
  request.set_alter(true);
  request.set_empty(true);
  request.set_remove(removes);
  net_.note((removes ? "the operator removes " : "the operator empties ")
            + name_);
  change(request, removes ? removing_ : emptying_);
}

bool scratch_keyspace::exists() const {
  return !cluster_.newest_ever()->epoch().find_keyspace(name_)->removed;
}

void scratch_keyspace::recreate() {
  if (removing_ > 0 || exists())
    return;
  auto view = cluster_.newest_ever();
  const auto& old = *view->epoch().find_keyspace(name_);
  wire::KeyspaceRequest request;
  request.set_name(name_);
  request.set_policy(core::to_string(policy_));
  request.set_replication(core::to_string(old.replication));
  request.set_partitions(old.partitions);
  request.set_hash_tags(old.hash_tags ? 2 : 1);
  net_.note("the operator adds " + name_ + " again");
  change(request, removing_);
}

std::string scratch_keyspace::check() {
  std::set<std::string> keys;
  for (const auto& event : history_.events)
    keys.insert(event.key);
  std::vector<wire::GetRequest> gets;
  for (const auto& key : keys)
    gets.push_back(make_get(name_, key));
  auto start_us = net_.now_us();
  auto replies = caller_.call_all(gets);
  if (auto error = first_error(replies); !error.empty())
    return name_ + " cannot be read after the faults: " + error;
  for (size_t i = 0; i < gets.size(); ++i)
    history_.events.push_back(
      {{start_us, net_.now_us(), true},
       gets[i].key(),
       true,
       replies[i].values().empty() ? "" : replies[i].values(0)});
  auto violation = check_leases(history_);
  return violation.empty() ? violation : name_ + ": " + violation;
}

} // namespace covey::simulation
