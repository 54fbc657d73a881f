#include "covey/tests/simulation/world/merge_workload.hpp"

#include "covey/core/values/reply.hpp"

#include <caf/all.hpp>

#include <algorithm>

namespace covey::simulation {

namespace {

constexpr host merge_client_host = first_client + 82;
constexpr std::chrono::milliseconds merge_history_interval{25};
/// Must not exceed `cluster_options::request_us`, on which purging relies.
constexpr std::chrono::milliseconds merge_timeout{1'500};
constexpr uint64_t merge_timeout_us
  = std::chrono::microseconds{merge_timeout}.count();
constexpr uint32_t merge_retries = 2;

} // namespace

merge_workload::merge_workload(caf::actor_system& sys, sim_net& net,
                               sim_cluster& cluster,
                               std::function<void()> on_success, merge_mix mix)
  : net_(net), cluster_(cluster), on_success_(std::move(on_success)),
    mix_(std::move(mix)),
    // A timestamp from the fastest clock is compared with the slowest clock,
    // and both can jump.
    rules_{cluster.shape().overlaps, 4 * cluster.options().skew_us} {
  actor_ = sys.spawn([this](caf::event_based_actor* self) -> caf::behavior {
    self_ = self;
    self->set_default_handler(caf::drop);
    self->set_error_handler([](caf::error&) {});
    return {[this](go_atom) {
              begin_history();
            },
            [this](caf::put_atom, uint64_t index) {
              --pending_;
              act(logs_[index]);
            },
            [this](caf::delete_atom, uint64_t index) {
              --pending_;
              write(logs_[index], logs_[index].key.draw_remove(net_));
            },
            [this](caf::get_atom) {
              --pending_;
              for (auto& log : logs_)
                if (!log.is_settled)
                  read(log, true);
            }};
  });
}

merge_workload::~merge_workload() {
  net_.kill({caf::actor_cast<caf::strong_actor_ptr>(actor_)});
}

void merge_workload::start() {
  running_ = true;
  next_log_ = 0;
  for (auto& log : logs_)
    log.is_settled = false;
  caf::anon_send(actor_, go_atom::value);
}

bool merge_workload::needs_quorum() const {
  // Each of these may drop a minority of the copies.
  const auto& x = cluster_.options();
  return x.losses || x.replicates || x.has_bad_blocks;
}

core::consistency merge_workload::draw_level() {
  const auto& all = cluster_.shape().accesses;
  if (needs_quorum() || net_.chance(30))
    return {core::consistency_level::quorum, 0};
  if (net_.chance(30))
    return {core::consistency_level::one, 0};
  return all[net_.random()() % all.size()].level;
}

core::consistency merge_workload::level_for(const key_log& log) {
  return net_.chance(80) ? log.level : draw_level();
}

size_t merge_workload::access_of(const core::consistency& level,
                                 host node) const {
  return cluster_.shape().access_of(level, cluster_.member(node).data_centre);
}

void merge_workload::begin_history() {
  if (!running_)
    return;
  uint64_t index = next_log_++;
  if (index == logs_.size())
    logs_.push_back(
      {index, {net_, mix_, "m" + std::to_string(index)}, draw_level()});
  // Some histories are a burst, and others span a fault.
  auto span_ms = uint64_t{20} << net_.random()() % 8;
  for (auto n = 3 + net_.random()() % 10; n > 0; --n, ++pending_)
    self_->delayed_send(self_,
                        std::chrono::milliseconds(net_.random()() % span_ms),
                        caf::put_atom::value, index);
  self_->delayed_send(self_, merge_history_interval, go_atom::value);
}

void merge_workload::act(key_log& log) {
  if (!running_)
    return;
  if (net_.chance(30))
    read(log, false);
  else
    write(log, log.key.draw_write(net_));
}

void merge_workload::write(key_log& log, merge_request request) {
  auto& [event, message] = request;
  if (event.what == merge_event::kind::remove && !log.context.empty()
      && net_.chance(75)) {
    event.context = log.context_read;
    message.set_context(log.context);
  }
  // At ONE, a context can be ahead of the replica that executes the remove.
  auto level = event.context && !needs_quorum() && net_.chance(40)
                 ? core::consistency{core::consistency_level::one, 0}
                 : level_for(log);
  message.set_level(static_cast<uint32_t>(level.level));
  message.set_level_count(level.count);
  message.set_request_high(merge_client_host);
  message.set_request_low(++sent_);
  event.start_us = net_.now_us();
  log.events.push_back(std::move(event));
  attempt(log, log.events.size() - 1, std::move(message), merge_retries);
}

void merge_workload::attempt(key_log& log, size_t index,
                             wire::PutRequest request, uint32_t retries) {
  auto node = cluster_.pick_serving();
  if (!node)
    return;
  auto& event = log.events[index];
  // As in the client library: set once any attempt may have been applied.
  request.set_repeated(event.result == outcome::unknown);
  if (!request.repeated())
    event.access
      = access_of({static_cast<core::consistency_level>(request.level()),
                   request.level_count()},
                  *node);
  event.end_us = net_.now_us() + merge_timeout_us + rules_.clock_error_us;
  request.set_deadline_us(cluster_.date_us(*node) + merge_timeout_us);
  net_.note("client sends #" + std::to_string(index) + " of " + log.key.name()
            + " to " + std::to_string(*node));
  auto on_failure = [this, &log, index, request, retries](bool maybe_written) {
    if (maybe_written)
      log.events[index].result = outcome::unknown;
    if (retries > 0)
      attempt(log, index, request, retries - 1);
  };
  // A short wait stands for a connection that breaks while the write runs.
  auto wait = net_.chance(10) ? merge_timeout / 100 : merge_timeout;
  ++pending_;
  self_->request(cluster_.gateway(merge_client_host, *node), wait, request)
    .then(
      [this, &log, index, node, on_failure](const wire::PutReply& reply) {
        --pending_;
        if (reply.code() == 0)
          acknowledge(log.events[index], reply, *node);
        else
          on_failure(reply.maybe_written());
      },
      [this, on_failure](const caf::error&) {
        --pending_;
        on_failure(true);
      });
}

void merge_workload::acknowledge(merge_event& event,
                                 const wire::PutReply& reply, host node) {
  if (auto x = core::decode_reply(reply.reply()); x && x->is_error())
    error_replies_.push_back("a valid command fails: " + x->text);
  event.end_us = net_.now_us();
  event.by_replicas = reply.homes();
  // Hints are lost with a disk, or with a member that has been removed.
  auto may_be_lost
    = !reply.homes()
      && (cluster_.options().losses || cluster_.was_removed(node));
  event.result = may_be_lost ? outcome::unknown : outcome::acknowledged;
  on_success_();
}

void merge_workload::read(key_log& log, bool settled) {
  auto node = cluster_.pick_serving();
  if (!node)
    return;
  auto level = settled ? core::consistency{core::consistency_level::all, 0}
                       : level_for(log);
  wire::GetRequest request;
  request.set_keyspace(mix_.keyspace);
  request.set_key(log.key.name());
  request.set_level(static_cast<uint32_t>(level.level));
  request.set_level_count(level.count);
  request.set_deadline_us(cluster_.date_us(*node) + merge_timeout_us);
  merge_event event;
  event.start_us = net_.now_us();
  event.access = access_of(level, *node);
  event.settled = settled;
  event.result = outcome::acknowledged;
  ++pending_;
  self_
    ->request(cluster_.gateway(merge_client_host, *node), merge_timeout,
              request)
    .then(
      [this, &log, event](const wire::GetReply& got) mutable {
        --pending_;
        if (got.code() != 0)
          return;
        event.end_us = net_.now_us();
        for (const auto& value : got.values())
          for (auto& element : log.key.decode(value))
            event.elements.push_back(std::move(element));
        log.is_settled = event.settled;
        log.events.push_back(event);
        if (event.elements.empty())
          return;
        log.context = got.context();
        log.context_read = log.events.size() - 1;
        if (running_ && log.key.has_removes() && net_.chance(60))
          follow_read(log);
      },
      [this](const caf::error&) {
        --pending_;
      });
}

void merge_workload::follow_read(key_log& log) {
  // Another replica may not have what the read has seen yet.
  if (net_.chance(50))
    return write(log, log.key.draw_remove(net_));
  // The context does not cover this write, so the remove must leave it alone.
  write(log, log.key.draw_write(net_));
  ++pending_;
  self_->delayed_send(self_, std::chrono::milliseconds(net_.random()() % 100),
                      caf::delete_atom::value, log.index);
}

void merge_workload::await_responses() {
  net_.run_until(
    [this] {
      return pending_ == 0;
    },
    (merge_retries + 2) * merge_timeout);
}

void merge_workload::drain() {
  await_responses();
  net_.run_for(merge_timeout
               + std::chrono::milliseconds(rules_.clock_error_us / 1000));
}

bool merge_workload::read_settled() {
  ++pending_;
  caf::anon_send(actor_, caf::get_atom::value);
  await_responses();
  return std::all_of(logs_.begin(), logs_.end(), [](const key_log& x) {
    return x.is_settled;
  });
}

std::set<std::string> merge_workload::missing_keys() const {
  std::set<std::string> result;
  for (const auto& log : logs_)
    if (log.is_settled && log.events.back().elements.empty())
      result.insert(log.key.name());
  return result;
}

std::vector<std::string> merge_workload::check() const {
  auto result = error_replies_;
  for (const auto& log : logs_)
    if (auto text = check_merges(log.events, rules_); !text.empty())
      result.push_back(log.key.name() + ": " + text);
  return result;
}

uint64_t merge_workload::count(bool reads, outcome result) const {
  uint64_t sum = 0;
  for (const auto& log : logs_)
    for (const auto& x : log.events)
      if ((x.what == merge_event::kind::read) == reads && x.result == result)
        ++sum;
  return sum;
}

} // namespace covey::simulation
