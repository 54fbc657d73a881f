#include "covey/tests/simulation/world/update_workload.hpp"

#include "covey/core/values/reply.hpp"

#include <caf/all.hpp>

namespace covey::simulation {

namespace {

constexpr host update_client_host = first_client + 80;
constexpr uint64_t update_timeout_us = 5'000'000;
constexpr std::chrono::milliseconds update_wait{5'500};

} // namespace

update_workload::update_workload(caf::actor_system& sys, sim_net& net,
                                 sim_cluster& cluster, const update_mix& mix)
  : net_(net), cluster_(cluster), mix_(mix) {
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
            [this](caf::get_atom) {
              --pending_;
              for (auto& log : logs_)
                if (!log.read_at_all)
                  read(log, core::consistency_level::all);
            }};
  });
}

update_workload::~update_workload() {
  net_.kill({caf::actor_cast<caf::strong_actor_ptr>(actor_)});
}

void update_workload::start() {
  running_ = true;
  caf::anon_send(actor_, go_atom::value);
}

void update_workload::begin_history() {
  if (!running_)
    return;
  uint64_t index = logs_.size();
  logs_.push_back({index % 2 == 0 ? siblings_keyspace : lww_keyspace,
                   "u" + std::to_string(index),
                   {},
                   false});
  // Some histories are a burst, and others span a fault.
  auto span_ms = uint64_t{20} << net_.random()() % (mix_.plain_writes ? 3 : 8);
  for (auto n = 3 + net_.random()() % 10; n > 0; --n, ++pending_)
    self_->delayed_send(self_,
                        std::chrono::milliseconds(net_.random()() % span_ms),
                        caf::put_atom::value, index);
  self_->delayed_send(self_, mix_.interval, go_atom::value);
}

void update_workload::act(key_log& log) {
  auto dice = net_.random()() % 100;
  // With plain writes a native get would return siblings.
  if (dice < 35 && (!mix_.plain_writes || log.keyspace == lww_keyspace)) {
    read(log, core::consistency_level::quorum);
    return;
  }
  auto token = std::to_string(++sent_) + ",";
  key_event event;
  event.start_us = net_.now_us();
  if (dice < 50)
    event.command = {"get", log.key};
  else if (dice < 78)
    event.command = {"append", log.key, token};
  else if (dice < 86)
    event.command = {"del", log.key};
  else
    event.command = {"set", log.key, token, "nx"};
  if (event.command.front() == "set" && mix_.expiry && net_.chance(50)) {
    auto& expiry = log.events.emplace_back();
    expiry.start_us = (event.start_us / 1000 + net_.random()() % 800) * 1000;
    expiry.expires_at_ms = (virtual_epoch_us + expiry.start_us) / 1000 + 1;
    event.command.insert(event.command.end(),
                         {"pxat", std::to_string(expiry.expires_at_ms)});
  }
  wire::PutRequest request;
  request.set_key(log.key);
  request.set_request_high(update_client_host);
  request.set_request_low(sent_);
  request.set_replaces(mix_.plain_writes || net_.chance(50));
  if (mix_.plain_writes && net_.chance(30)) {
    event.command = {"set", log.key, token};
    request.set_keyspace(log.keyspace);
    request.set_value(token);
  } else {
    request.set_updated_keyspace(log.keyspace);
    request.set_value(core::encode(event.command));
  }
  write(log, event, std::move(request));
}

void update_workload::write(key_log& log, const key_event& event,
                            wire::PutRequest request) {
  auto is_plain = request.updated_keyspace().empty();
  auto on_unknown = [this, &log, event, request, is_plain]() mutable {
    if (request.repeated() || is_plain) {
      log.events.push_back(event);
      return;
    }
    request.set_repeated(true);
    write(log, event, request);
  };
  auto node = cluster_.pick_serving();
  if (!node) {
    if (request.repeated())
      on_unknown();
    return;
  }
  net_.note("client sends " + event.command.front() + " " + log.key + " to "
            + std::to_string(*node));
  request.set_deadline_us(cluster_.date_us(*node) + update_timeout_us);
  // Some clients go to another node while the first may still run the command.
  auto is_impatient = !mix_.plain_writes && net_.chance(20);
  ++pending_;
  self_
    ->request(cluster_.gateway(update_client_host, *node),
              is_impatient ? update_wait / 20 : update_wait, request)
    .then(
      [this, &log, event, is_plain, on_unknown,
       retried = request.repeated()](const wire::PutReply& reply) mutable {
        --pending_;
        if (reply.code() == 0) {
          ++acknowledged_;
          auto& done = log.events.emplace_back(event);
          done.end_us = net_.now_us();
          done.reply
            = is_plain ? core::encode(core::reply::ok()) : reply.reply();
        } else if (reply.maybe_written() || retried) {
          on_unknown();
        }
      },
      [this, on_unknown](const caf::error&) mutable {
        --pending_;
        on_unknown();
      });
}

void update_workload::read(key_log& log, core::consistency_level level) {
  auto node = cluster_.pick_serving();
  if (!node)
    return;
  wire::GetRequest request;
  request.set_keyspace(log.keyspace);
  request.set_key(log.key);
  request.set_level(static_cast<uint32_t>(level));
  request.set_deadline_us(cluster_.date_us(*node) + update_timeout_us);
  ++pending_;
  self_
    ->request(cluster_.gateway(update_client_host, *node), update_wait, request)
    .then(
      [this, &log, level, start_us = net_.now_us()](const wire::GetReply& got) {
        --pending_;
        if (got.code() != 0)
          return;
        log.read_at_all = level == core::consistency_level::all;
        if (mix_.plain_writes && log.keyspace == siblings_keyspace)
          return;
        core::reply value;
        if (got.values_size() > 0)
          value = core::reply::bulk(got.values_size() == 1 ? got.values(0)
                                                           : "siblings");
        log.events.push_back(
          {{"get", log.key}, 0, start_us, net_.now_us(), core::encode(value)});
      },
      [this](const caf::error&) {
        --pending_;
      });
}

std::vector<std::string> update_workload::check() {
  auto await_responses = [this] {
    net_.run_until(
      [this] {
        return pending_ == 0;
      },
      3 * update_wait);
  };
  auto all_read = [this] {
    return std::all_of(logs_.begin(), logs_.end(), [](const key_log& x) {
      return x.read_at_all;
    });
  };
  await_responses();
  for (int attempt = 0; attempt < 10 && !all_read(); ++attempt) {
    ++pending_;
    caf::anon_send(actor_, caf::get_atom::value);
    await_responses();
    net_.run_for(std::chrono::milliseconds{500});
  }
  std::vector<std::string> violations;
  for (const auto& log : logs_)
    if (!log.read_at_all)
      violations.push_back(log.key + " cannot be read after the faults");
    else if (!is_linearizable(log.events))
      violations.push_back(log.key + " in " + log.keyspace
                           + " is not linearizable:" + to_string(log.events));
  return violations;
}

} // namespace covey::simulation
