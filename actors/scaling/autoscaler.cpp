#include "covey/actors/scaling/autoscaler.hpp"

#include "covey/actors/node/cluster_load.hpp"
#include "covey/actors/scaling/utilisation.hpp"
#include "covey/core/cluster/scaling/hot_worker.hpp"
#include "covey/core/cluster/scaling/scaling_basis.hpp"
#include "covey/messages/status/balance_status.hpp"

#include <algorithm>
#include <cmath>

namespace covey {

namespace {

/// Asking for the disk's figures takes the flusher's time, so they are read
/// rarely, and sooner only if the room has changed by a part of the data.
constexpr uint64_t disk_look_ms = 60'000;
constexpr uint64_t min_disk_look_ms = 1'000;
constexpr uint64_t min_room_change = 4 << 20;
constexpr uint64_t room_changes_per_data = 50;
constexpr uint64_t decision_us = 5'000'000;
constexpr auto keeper_grace = std::chrono::seconds{1};
constexpr size_t max_news = 20;
constexpr uint64_t away_ms = 5'000;
constexpr uint64_t hot_worker_notice_ms = 600'000;

uint32_t narrow(uint64_t x) {
  return static_cast<uint32_t>(std::min<uint64_t>(x, UINT32_MAX));
}

uint32_t to_permille(double share) {
  return static_cast<uint32_t>(std::lround(1000 * share));
}

} // namespace

uint64_t autoscaler_state::now_ms() const {
  return static_cast<uint64_t>(
    std::chrono::duration_cast<std::chrono::milliseconds>(
      self->clock().now().time_since_epoch())
      .count());
}

void autoscaler_state::start(const autoscaler_config& cfg,
                             const node_context_ptr& ctx) {
  config = cfg;
  random.seed(config.seed);
  node = ctx;
  view = node->newest_view();
  scaler.emplace(config.policy);
  const auto& policy = config.policy;
  auto wrong = core::calendar_problem(policy.calendar, policy.goals.least_nodes,
                                      policy.goals.most_nodes);
  if (!wrong.empty())
    node->log->warn("autoscaler: autoscale.calendar has conflicting limits: "
                    "{}; the minimum takes priority",
                    wrong);
  if (config.program)
    look_for_program();
}

void autoscaler_state::look_for_program() {
  busy_ = true;
  self->request(config.program, caf::infinite, scaling_call{})
    .then(
      [this](const std::string& failure) {
        busy_ = false;
        if (failure.empty())
          return;
        auto text = "autoscale.program " + failure;
        node->log->warn("autoscaler: {}", text);
        report_.news.push_back({node->date_us(), std::move(text)});
      },
      [this](const caf::error&) {
        busy_ = false;
      });
}

void autoscaler_state::tick() {
  auto now = now_ms();
  ask_disk_if_due();
  if (now < next_ms_)
    return;
  // It did not run for long, and may not know yet that another has taken over.
  auto was_away = next_ms_ != 0 && now > next_ms_ + config.every_ms + away_ms;
  next_ms_ = now + config.every_ms;
  measure();
  if (!config.program) {
    report_.why = core::no_scaling_program;
    report();
  } else if (!busy_ && !was_away && made_ <= view->id().number) {
    act();
  }
}

void autoscaler_state::ask_disk_if_due() {
  auto now = now_ms();
  const uint64_t room = node->disk.room;
  auto used = node->cluster.peers[node->self].told.get().disk_used;
  auto has_changed = std::max(room, asked_room_) - std::min(room, asked_room_)
                     > std::max(min_room_change, used / room_changes_per_data);
  if (asked_disk_ms_
      && now
           < *asked_disk_ms_ + (has_changed ? min_disk_look_ms : disk_look_ms))
    return;
  asked_disk_ms_ = now;
  asked_room_ = room;
  self->request(flusher, std::chrono::seconds(5), stats_atom::value)
    .then(
      [this](const statistic_list& engine) {
        auto& shared = node->cluster.peers[node->self].told;
        auto told = shared.get();
        uint64_t reusable = 0;
        for (const auto& [figure, value] : engine.values)
          if (figure == "table_bytes")
            told.disk_used = value;
          else if (figure == "disk_free_bytes")
            told.disk_free = value;
          else if (figure == "disk_capacity_bytes")
            told.disk_capacity = value;
          else if (figure == "reusable_bytes")
            reusable = value;
        // Files keep their size when slots move away.
        reusable = std::min(reusable, told.disk_used);
        told.disk_used -= reusable;
        told.disk_free += reusable;
        shared.set(told);
      },
      [](const caf::error&) {
        // It is asked again.
      });
}

void autoscaler_state::measure() {
  auto now = now_ms();
  auto process = node->process ? node->process() : process_time{};
  auto requests = node->worker.total(&node_counters::puts)
                  + node->worker.total(&node_counters::gets);
  auto ms = now - measured_ms_;
  if (measured_ms_ != 0 && ms > 0) {
    auto busy = utilisation_between(process_, process, ms);
    report_workers(busy.workers);
    auto told = node->cluster.peers[node->self].told.get();
    told.known = true;
    told.busy_permille = to_permille(busy.node);
    told.requests_per_s = narrow((requests - requests_) * 1000 / ms);
    told.p99_us = narrow(node->worker.peak(&node_counters::p99_us));
    told.may_scale = static_cast<bool>(config.program);
    node->cluster.peers[node->self].told.set(told);
  }
  measured_ms_ = now;
  process_ = process;
  requests_ = requests;
}

void autoscaler_state::report_workers(const std::vector<double>& busy) {
  for (size_t i = 0; i < busy.size(); ++i)
    node->statistics.worker_permille.at(i) = to_permille(busy[i]);
  if (now_ms() < next_notice_ms_)
    return;
  auto text
    = core::describe_hot_worker(busy, node->shards, config.policy.goals.busy);
  if (text.empty())
    return;
  node->log->info("autoscaler: {}", text);
  next_notice_ms_ = now_ms() + hot_worker_notice_ms;
}

bool autoscaler_state::is_down(core::member_index m) const {
  return m != node->self
         && static_cast<core::health>(node->cluster.peers[m].health.load())
              == core::health::down;
}

core::scaling_look autoscaler_state::look() {
  core::scaling_look result{
    now_ms() / 1000, node->date_us() / 1'000'000, view->epoch(),
    node->self,      node_loads_of(*node, *view), random()};
  auto balance = *node->cluster.partition_hosts.balance.lock();
  add_leader_loads(balance, view->epoch(), result.load);
  result.missing_copy = balance.missing_copy();
  for (core::member_index m = 0; m < view->members(); ++m)
    if (view->at(m).state != core::member_state::removed && is_down(m))
      result.down.push_back(m);
  return result;
}

void autoscaler_state::act() {
  auto now = look();
  now.space = cluster_space_of(*node, *view);
  auto step = scaler->look(now);
  report_.why = scaler->why();
  if (step.change)
    propose(std::move(*step.change));
  else if (step.call)
    call(std::move(*step.call));
  report();
}

void autoscaler_state::propose(core::epoch_change change) {
  busy_ = true;
  auto ended = std::get_if<core::end_scaling>(&change);
  auto what = view->epoch().scales.order.what;
  auto failed = ended != nullptr && ended->failed;
  // It was counted before its machine was freed.
  auto counts
    = ended != nullptr
      && !(failed && what == core::scaling::add && view->epoch().scales.failed);
  auto done = [this, counts, what, failed](const std::string& error) {
    busy_ = false;
    scaler->decided(error, now_ms() / 1000);
    report_.why = scaler->why();
    if (counts && error.empty())
      ++(failed                       ? report_.given_up
         : what == core::scaling::add ? report_.added
                                      : report_.retired);
    report();
  };
  epoch_proposal proposal;
  proposal.change = std::move(change);
  proposal.deadline_us = node->wall_us() + decision_us;
  self
    ->request(keeper, std::chrono::microseconds{decision_us} + keeper_grace,
              std::move(proposal))
    .then(
      [this, done](const epoch_outcome& x) {
        if (x.code == errc::none)
          made_ = x.id.number;
        done(x.code == errc::none ? std::string{}
             : x.text.empty() ? std::string{"the change could not be committed"}
                              : x.text);
      },
      [done](const caf::error&) {
        done("the epoch keeper did not respond");
      });
}

void autoscaler_state::call(core::scaling_call what) {
  busy_ = true;
  auto done = [this](const std::string& failure) {
    busy_ = false;
    scaler->called(failure, now_ms() / 1000);
    report();
  };
  self->request(config.program, caf::infinite, std::move(what))
    .then(done, [done](const caf::error&) {
      done("was not run because the program runner has stopped");
    });
}

void autoscaler_state::report() {
  for (auto& event : scaler->news()) {
    node->log->log(event.warns ? spdlog::level::warn : spdlog::level::info,
                   "autoscaler: {}", event.text);
    report_.news.push_back({node->date_us(), std::move(event.text)});
    if (report_.news.size() > max_news)
      report_.news.pop_front();
  }
  auto told = report_;
  core::scaling_basis basis{config.policy.goals, scaler->outlook(look()).hours};
  told.news.push_front({0, core::to_string(basis)});
  node->cluster.replace_scaling(std::move(told));
}

autoscaler_actor::behavior_type
autoscaler(autoscaler_actor::stateful_pointer<autoscaler_state> self,
           const autoscaler_config& config, const node_context_ptr& node,
           const flusher_actor& flusher, const epoch_keeper_actor& keeper) {
  auto& st = self->state;
  st.flusher = flusher;
  st.keeper = keeper;
  st.start(config, node);
  return {
    [&st](view_atom, view_ptr& next) {
      st.view = std::move(next);
    },
    [&st](tick_atom) {
      st.tick();
    },
  };
}

} // namespace covey
