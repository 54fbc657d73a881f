#include "covey/tests/simulation/faults/far_puts.hpp"

#include "covey/messages/compact_frames.hpp"
#include "covey/messages/peer.pb.h"
#include "covey/tests/simulation/checks/frames.hpp"
#include "covey/tests/simulation/faults/strict_workload.hpp"

namespace covey::simulation {

namespace {

using std::chrono::milliseconds;

constexpr int keys_counted = 4;
/// Disks that are slower may have a put sent again.
constexpr auto usual_flush = milliseconds(12);

} // namespace

far_puts::far_puts(caf::actor_system& sys, sim_net& net, sim_cluster& cluster,
                   history& log)
  : net_(net), cluster_(cluster),
    client_(sys, net, cluster, log, 94, strict_workload()) {
  client_.stop();
  client_.keep_to(0);
}

bool far_puts::is_far(host n) const {
  return n < first_client
         && cluster_.member(n).data_centre != cluster_.member(0).data_centre;
}

void far_puts::wait_for_client() {
  net_.run_until(
    [&] {
      return client_.idle();
    },
    request_limit);
}

std::vector<std::string> far_puts::count_copies() {
  if (cluster_.options().flush_time > usual_flush)
    return {};
  std::map<std::string, int> copies;
  net_.observe([&](host from, host to, const caf::message& content) {
    if (is_far(from) || from >= first_client || !is_far(to))
      return;
    visit_frames(content, [&](frame_kind kind, std::string_view message) {
      wire::ReplicaRequest request;
      if (kind == frame_kind::replica_request && parse(message, request)
          && request.verb() == static_cast<uint32_t>(replica_verb::write))
        ++copies[request.key()];
      if (kind != frame_kind::compact_requests)
        return;
      auto frame = core::shared_bytes::copy_of(message);
      for (compact_request_reader in{frame}; in.next();) {
        replica_op op;
        in.read(frame, op);
        if (op.is<replica_write>())
          ++copies[op.key.str()];
      }
    });
  });
  for (int i = 0; i < keys_counted; ++i) {
    keys_.push_back({siblings_keyspace, "far" + std::to_string(i)});
    client_.write(keys_.back());
    wait_for_client();
  }
  net_.run_for(2 * cluster_.options().distance + milliseconds(500));
  net_.observe({});
  std::vector<std::string> result;
  for (const auto& key : keys_)
    if (auto n = copies[key.key]; n > 1)
      result.push_back(std::to_string(n) + " copies of a put to " + key.full()
                       + " cross to another data centre");
  return result;
}

void far_puts::lose_carrier() {
  keys_.push_back({siblings_keyspace, "handed on"});
  const auto& key = keys_.back().key;
  auto view = cluster_.newest_view();
  auto list
    = view->find_keyspace(siblings_keyspace)->at(core::slot_of(key, true));
  std::vector<host> far;
  for (uint32_t i = 0; i < list.homes; ++i)
    if (is_far(list[i]))
      far.push_back(list[i]);
  if (far.size() != 2)
    return;
  net_.cut(far[0], far[1]);
  client_.write(keys_.back());
  wait_for_client();
  // Until its answer is here.
  net_.run_for(2 * cluster_.options().distance + milliseconds(60));
  cluster_.crash(far[0]);
  net_.heal();
  net_.run_for(milliseconds(1'000));
  cluster_.start(far[0]);
  neighbour_ = far[1];
}

void far_puts::read_alone() {
  if (!neighbour_)
    return;
  client_.read(keys_.back(), *neighbour_, core::consistency_level::one);
  wait_for_client();
}

} // namespace covey::simulation
