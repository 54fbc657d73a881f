#include "covey/tests/simulation/world/sim_caller.hpp"

#include "covey/core/values/reply.hpp"

#include <caf/all.hpp>

#include <type_traits>

namespace covey::simulation {

namespace {

constexpr host caller_host = first_client + 83;
/// Must not exceed `cluster_options::request_us`, on which purging relies.
constexpr std::chrono::microseconds caller_timeout{1'400'000};
constexpr std::chrono::microseconds change_timeout{10'000'000};
constexpr int caller_attempts = 12;

} // namespace

sim_caller::sim_caller(caf::actor_system& sys, sim_net& net,
                       sim_cluster& cluster)
  : net_(net), cluster_(cluster) {
  actor_ = sys.spawn([this](caf::event_based_actor* self) -> caf::behavior {
    self->set_default_handler(caf::drop);
    self->set_error_handler([](caf::error&) {});
    return {[this, self](go_atom) {
      auto next = std::move(unsent_.front());
      unsent_.pop_front();
      next(self);
    }};
  });
}

sim_caller::~sim_caller() {
  net_.kill({caf::actor_cast<caf::strong_actor_ptr>(actor_)});
}

template <class Request>
void sim_caller::send(Request request,
                      std::function<void(const reply_to<Request>&)> done,
                      std::optional<host> via) {
  constexpr auto is_put = std::is_same_v<Request, wire::PutRequest>;
  if constexpr (is_put) {
    request.set_request_high(caller_host);
    request.set_request_low(++last_id_);
  }
  auto finish = [this, done = std::move(done)](const reply_to<Request>& reply) {
    --pending_;
    done(reply);
  };
  auto lose = [finish](const caf::error&) {
    reply_to<Request> lost;
    lost.set_code(static_cast<uint32_t>(errc::connection_lost));
    if constexpr (is_put)
      lost.set_maybe_written(true);
    finish(lost);
  };
  ++pending_;
  unsent_.emplace_back([=](caf::event_based_actor* self) mutable {
    auto node = via ? via : cluster_.pick_serving();
    if (!node || !cluster_.serves(*node))
      return lose(caf::error{});
    auto timeout = std::is_same_v<Request, wire::KeyspaceRequest>
                     ? change_timeout
                     : caller_timeout;
    request.set_deadline_us(cluster_.date_us(*node)
                            + static_cast<uint64_t>(timeout.count()));
    self
      ->request(cluster_.gateway(caller_host, *node),
                timeout + std::chrono::milliseconds{100}, std::move(request))
      .then(finish, lose);
  });
  caf::anon_send(actor_, go_atom::value);
}

template <class Request>
std::vector<reply_to<Request>>
sim_caller::call_all(const std::vector<Request>& requests,
                     std::optional<host> via) {
  std::vector<reply_to<Request>> replies(requests.size());
  for (int attempt = 0; attempt < caller_attempts; ++attempt) {
    for (size_t i = 0; i < requests.size(); ++i)
      if (attempt == 0 || replies[i].code() != 0)
        send(
          requests[i],
          [&replies, i](const reply_to<Request>& reply) {
            replies[i] = reply;
          },
          via);
    await_replies();
    if (first_error(replies).empty())
      break;
    net_.run_for(std::chrono::seconds{1});
  }
  return replies;
}

void sim_caller::await_replies() {
  auto all_came = net_.run_until(
    [this] {
      return pending_ == 0;
    },
    std::chrono::duration_cast<std::chrono::milliseconds>(2 * change_timeout));
  COVEY_CHECK(all_came);
}

template void sim_caller::send(wire::PutRequest,
                               std::function<void(const wire::PutReply&)>,
                               std::optional<host>);
template std::vector<wire::PutReply>
sim_caller::call_all(const std::vector<wire::PutRequest>&, std::optional<host>);
template void sim_caller::send(wire::GetRequest,
                               std::function<void(const wire::GetReply&)>,
                               std::optional<host>);
template std::vector<wire::GetReply>
sim_caller::call_all(const std::vector<wire::GetRequest>&, std::optional<host>);
template void sim_caller::send(wire::ScanRequest,
                               std::function<void(const wire::ScanReply&)>,
                               std::optional<host>);
template std::vector<wire::ScanReply>
sim_caller::call_all(const std::vector<wire::ScanRequest>&,
                     std::optional<host>);
template void sim_caller::send(wire::KeyspaceRequest,
                               std::function<void(const wire::KeyspaceReply&)>,
                               std::optional<host>);
template std::vector<wire::KeyspaceReply>
sim_caller::call_all(const std::vector<wire::KeyspaceRequest>&,
                     std::optional<host>);

wire::PutRequest make_put(const std::string& keyspace, const std::string& key,
                          const std::string& value) {
  wire::PutRequest result;
  result.set_keyspace(keyspace);
  result.set_key(key);
  result.set_value(value);
  result.set_quorum(static_cast<uint32_t>(core::quorum_kind::strict));
  return at_level(core::consistency_level::quorum, result);
}

wire::GetRequest make_get(const std::string& keyspace, const std::string& key) {
  wire::GetRequest result;
  result.set_keyspace(keyspace);
  result.set_key(key);
  return at_level(core::consistency_level::quorum, result);
}

wire::PutRequest make_command(const std::string& keyspace,
                              const std::vector<std::string>& command) {
  auto result = make_put({}, command.at(1), core::encode(command));
  result.set_updated_keyspace(keyspace);
  return result;
}

} // namespace covey::simulation
