#include "covey/actors/cluster/link_lanes.hpp"

#include "covey/actors/node/clock_ms.hpp"

#include <algorithm>
#include <utility>

namespace covey {

namespace {

/// A lane that keeps failing is retried rarely: the link serves in its place.
constexpr uint64_t max_lane_retry_ms = 30'000;
constexpr uint32_t lane_attempts_before_warning = 8;

} // namespace

link_lanes::link_lanes(local_peer_link_actor::pointer link,
                       const peer_link_config& config, node_context_ptr node,
                       request_servers servers, lane_starter start)
  : link_(link), config_(config), node_(std::move(node)),
    servers_(std::move(servers)), start_(std::move(start)),
    random_(~config.seed), ours_{0, node_->worker.count(), config.peer} {}

link_lanes::~link_lanes() {
  for (const auto& x : lanes_)
    if (x.handle)
      caf::anon_send_exit(x.handle, caf::exit_reason::user_shutdown);
}

peer_lane_config link_lanes::lane_config(channel_session session) {
  peer_lane_config result;
  result.link = config_;
  result.link.seed = random_();
  result.owner = caf::actor_cast<lane_owner_actor>(link_);
  result.servers = servers_;
  result.session = std::move(session);
  return result;
}

void link_lanes::dial(const channel_session& link_session,
                      core::member_address address, uint32_t peer_workers,
                      uint32_t peers) {
  peer_workers = std::min(peer_workers, core::max_workers);
  ours_.lanes = core::lane_count(ours_.workers, peer_workers, peers);
  theirs_ = core::lane_plan{ours_.lanes, peer_workers, node_->self};
  link_session_ = link_session.id;
  address_ = std::move(address);
  lanes_.resize(ours_.lanes);
  for (uint32_t i = 0; i < ours_.lanes; ++i)
    dial_lane(i);
}

void link_lanes::dial_lane(uint32_t number) {
  auto& x = lanes_[number];
  x.session = random_();
  auto config = lane_config({peer_link_actor{}, x.session, 0});
  config.address = address_;
  config.hello.set_member_high(node_->me().id.high);
  config.hello.set_member_low(node_->me().id.low);
  config.hello.set_session(x.session);
  config.hello.set_link_session(link_session_);
  config.hello.set_lanes(ours_.lanes);
  config.hello.set_lane(number);
  x.handle
    = start_(config, ours_.worker_of(number), theirs_->worker_of(number));
  link_->monitor(x.handle);
}

std::string link_lanes::accept(const channel_session& link_session,
                               const wire::PeerHello& in,
                               const peer_link_actor& from) {
  if (theirs_ || !link_session.remote || in.link_session() != link_session.id
      || from.node() != link_session.remote.node() || in.lane() >= in.lanes()
      || in.lanes() > ours_.workers
      || (!lanes_.empty() && in.lanes() != lanes_.size()))
    return {};
  ours_.lanes = in.lanes();
  lanes_.resize(in.lanes());
  auto& x = lanes_[in.lane()];
  if (x.session == in.session())
    return {};
  if (x.ready)
    return "the peer has lost a lane";
  stop(x);
  x.session = in.session();
  x.handle = start_(lane_config({from, x.session, in.clock_us()}),
                    ours_.worker_of(in.lane()), std::nullopt);
  link_->monitor(x.handle);
  return {};
}

link_lanes::lane* link_lanes::find(const caf::actor_addr& address) {
  auto i = std::find_if(lanes_.begin(), lanes_.end(), [&](const lane& x) {
    return x.handle && x.handle.address() == address;
  });
  return i != lanes_.end() ? &*i : nullptr;
}

void link_lanes::on_ready(const caf::actor_addr& lane_address) {
  auto* x = find(lane_address);
  if (x == nullptr)
    return;
  x->ready = true;
  ++node_->worker.counters.lanes_opened;
  for (uint32_t worker = 0; worker < ours_.workers; ++worker) {
    if (&lanes_[ours_.lane_of(worker)] != x)
      continue;
    link_->send(servers_.coordinators[worker], peer_up_atom::value,
                config_.peer, caf::actor_cast<replica_actor>(x->handle));
    if (!servers_.caches.empty())
      link_->send(servers_.caches[worker], peer_up_atom::value, config_.peer,
                  caf::actor_cast<replica_actor>(x->handle));
    if (!servers_.partitions.empty())
      link_->send(servers_.partitions[worker], peer_up_atom::value,
                  config_.peer,
                  caf::actor_cast<partition_link_actor>(x->handle));
  }
}

std::string link_lanes::on_down(const caf::down_msg& down) {
  auto* x = find(down.source);
  if (x == nullptr)
    return {};
  x->handle = nullptr;
  auto why = down.reason.context().match_elements<std::string>()
               ? down.reason.context().get_as<std::string>(0)
               : "a lane crashed: " + link_->system().render(down.reason);
  if (x->ready)
    return why;
  x->next_attempt_ms = clock_ms(link_->clock())
                       + core::backoff_ms(x->attempts++, config_.retry_min_ms,
                                          max_lane_retry_ms, random_());
  if (theirs_ && x->attempts == lane_attempts_before_warning)
    node_->log->warn("peer-link: cannot open an extra connection to {}, so its "
                     "traffic uses fewer workers; will retry: {}",
                     node_->newest_view()->at(config_.peer).name, why);
  return {};
}

void link_lanes::set_view(const view_ptr& view) {
  for (const auto& x : lanes_)
    if (x.handle)
      link_->send(x.handle, view_atom::value, view);
}

void link_lanes::tick() {
  for (uint32_t i = 0; i < lanes_.size(); ++i)
    if (lanes_[i].handle)
      link_->send(lanes_[i].handle, tick_atom::value);
    else if (theirs_ && clock_ms(link_->clock()) >= lanes_[i].next_attempt_ms)
      dial_lane(i);
}

void link_lanes::stop(lane& x) {
  if (!x.handle)
    return;
  link_->demonitor(x.handle.address());
  link_->send_exit(x.handle, caf::exit_reason::user_shutdown);
  x.handle = nullptr;
}

void link_lanes::close() {
  for (auto& x : lanes_)
    stop(x);
  lanes_.clear();
  theirs_.reset();
  link_session_ = 0;
}

} // namespace covey
