#include "covey/tests/simulation/world/transaction_workload.hpp"

#include <caf/all.hpp>

namespace covey::simulation {

namespace {

using wire_step = wire::Transaction::Step;

constexpr auto serial_keyspace = "serial";
constexpr host transaction_client_host = first_client + 81;
constexpr uint64_t transaction_timeout_us = 1'400'000;
constexpr std::chrono::milliseconds transaction_wait{1'600};
constexpr uint32_t register_count = 4;
constexpr size_t markers_per_read = 64;

wire_step& add_step(wire::PutRequest& request, wire_step::Kind kind, size_t tag,
                    const std::string& name) {
  auto& body = *request.mutable_transaction();
  body.set_keyspace(serial_keyspace);
  auto& step = *body.add_steps();
  step.set_kind(kind);
  step.set_key("{" + std::to_string(tag) + "}" + name);
  step.set_amount(kind == wire_step::INCREMENT ? 1 : 0);
  return step;
}

/// The transaction must then fail, and have no effect.
void exceed_reply_limit(wire::PutRequest& request, size_t tag) {
  add_step(request, wire_step::PUT, tag, "large")
    .set_value(std::string(small_value_bytes, '.'));
  for (size_t i = 0; i <= small_reply_bytes / small_value_bytes; ++i)
    add_step(request, wire_step::GET, tag, "large");
}

std::string marker_of(const transaction_event& x) {
  return "marker" + std::to_string(x.number);
}

uint64_t number_in(const wire::TransactionResult::Step& x) {
  return x.found() ? std::stoull(x.value()) : 0;
}

} // namespace

transaction_workload::transaction_workload(caf::actor_system& sys, sim_net& net,
                                           sim_cluster& cluster,
                                           std::function<void()> on_success)
  : net_(net), cluster_(cluster), on_success_(std::move(on_success)) {
  actor_ = sys.spawn([this](caf::event_based_actor* self) -> caf::behavior {
    self_ = self;
    self->set_default_handler(caf::drop);
    self->set_error_handler([](caf::error&) {});
    return {[this](go_atom) {
              begin_transaction();
            },
            [this](caf::get_atom, uint64_t tag, uint64_t first, uint64_t last) {
              --pending_;
              read_markers(tag, first, last);
            }};
  });
}

transaction_workload::~transaction_workload() {
  net_.kill({caf::actor_cast<caf::strong_actor_ptr>(actor_)});
}

bool transaction_workload::has_keyspace() const {
  return cluster_.newest_ever()->epoch().find_keyspace(serial_keyspace)
         != nullptr;
}

void transaction_workload::start() {
  core::add_keyspace added;
  added.what = *cluster_.shape().epoch->find_keyspace(siblings_keyspace);
  added.what.name = serial_keyspace;
  added.what.policy = core::conflict_policy::linearizable;
  added.what.partitions = 1U << net_.random()() % 3;
  // Refused until gossip has spread the version of every member.
  for (int i = 0; i < 100 && !has_keyspace(); ++i) {
    if (cluster_.serves(0))
      cluster_.propose(0, added);
    net_.run_for(std::chrono::milliseconds{200});
  }
  running_ = true;
  caf::anon_send(actor_, go_atom::value);
}

void transaction_workload::begin_transaction() {
  if (!running_)
    return;
  auto tag = net_.random()() % tag_count;
  auto& x = events_.at(tag).emplace_back();
  x.number = ++sent_;
  x.writes = net_.chance(60);
  x.refused = true;
  x.read_register = static_cast<uint32_t>(net_.random()() % register_count);
  x.written_register = static_cast<uint32_t>(net_.random()() % register_count);
  x.start_us = net_.now_us();
  wire::PutRequest request;
  request.set_request_high(transaction_client_host);
  request.set_request_low(x.number);
  add_step(request, x.writes ? wire_step::INCREMENT : wire_step::GET, tag,
           "counter");
  add_step(request, wire_step::GET, tag, std::to_string(x.read_register));
  if (x.writes) {
    add_step(request, wire_step::PUT, tag, std::to_string(x.written_register))
      .set_value(std::to_string(x.number));
    add_step(request, wire_step::INCREMENT, tag, marker_of(x));
  }
  if (x.writes && cluster_.options().small_limits && net_.chance(5))
    exceed_reply_limit(request, tag);
  attempt(x, std::move(request), 3);
  self_->delayed_send(self_, std::chrono::milliseconds(net_.random()() % 30),
                      go_atom::value);
}

void transaction_workload::attempt(transaction_event& event,
                                   wire::PutRequest request, uint32_t retries) {
  auto retry = request;
  retry.set_repeated(true);
  send(std::move(request),
       [this, &event, retry, retries](const wire::PutReply* reply) {
         if (reply != nullptr && reply->code() == 0) {
           event.refused = false;
           event.end_us = net_.now_us();
           event.counter = number_in(reply->transaction().steps(0));
           event.seen = number_in(reply->transaction().steps(1));
           ++acknowledged_;
           on_success_();
           return;
         }
         if (reply == nullptr || reply->maybe_written())
           event.refused = false;
         if (!event.refused && retries > 0)
           attempt(event, retry, retries - 1);
       });
}

void transaction_workload::send(
  wire::PutRequest request,
  const std::function<void(const wire::PutReply*)>& done) {
  std::vector<host> serving;
  for (host n = 0; n < cluster_.size(); ++n)
    if (cluster_.is_up(n) && cluster_.serves(n))
      serving.push_back(n);
  if (serving.empty())
    return;
  auto node = serving[net_.random()() % serving.size()];
  net_.note("client sends transaction " + std::to_string(request.request_low())
            + " to " + std::to_string(node));
  request.set_deadline_us(cluster_.date_us(node) + transaction_timeout_us);
  ++pending_;
  self_
    ->request(cluster_.gateway(transaction_client_host, node), transaction_wait,
              std::move(request))
    .then(
      [this, done](const wire::PutReply& reply) {
        --pending_;
        done(&reply);
      },
      [this, done](const caf::error&) {
        --pending_;
        done(nullptr);
      });
}

void transaction_workload::read_markers(size_t tag, size_t first, size_t last) {
  wire::PutRequest request;
  for (auto i = first; i < last; ++i)
    add_step(request, wire_step::GET, tag, marker_of(events_.at(tag)[i]));
  // A write, so that it is ordered after every write that can still commit.
  add_step(request, wire_step::INCREMENT, tag, "checks");
  request.set_request_high(transaction_client_host);
  request.set_request_low(++sent_);
  send(std::move(request), [=](const wire::PutReply* reply) {
    markers_read_ = reply != nullptr && reply->code() == 0;
    for (auto i = first; markers_read_ && i < last; ++i) {
      const auto& step
        = reply->transaction().steps(static_cast<int>(i - first));
      auto& x = events_.at(tag)[i];
      x.runs = number_in(step);
      x.version = {step.version().era(), step.version().counter()};
    }
  });
}

bool transaction_workload::await_replies() {
  return net_.run_until(
    [this] {
      return pending_ == 0;
    },
    5 * transaction_wait);
}

std::vector<std::string> transaction_workload::check() {
  if (!has_keyspace())
    return {"the linearizable keyspace was not created"};
  await_replies();
  std::vector<std::string> violations;
  for (uint64_t tag = 0; tag < tag_count; ++tag) {
    const auto& events = events_.at(tag);
    for (uint64_t first = 0; first < events.size(); first += markers_per_read) {
      uint64_t last = std::min(first + markers_per_read, events.size());
      markers_read_ = false;
      for (int attempt = 0; attempt < 20 && !markers_read_; ++attempt) {
        net_.run_for(std::chrono::milliseconds{attempt == 0 ? 0 : 500});
        ++pending_;
        caf::anon_send(actor_, caf::get_atom::value, tag, first, last);
        await_replies();
      }
      if (!markers_read_)
        return {"a partition is unavailable after the faults"};
    }
    if (auto line = check_transactions(events); !line.empty())
      violations.push_back(std::move(line));
  }
  return violations;
}

} // namespace covey::simulation
