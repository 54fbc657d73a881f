#include "covey/actors/redis/services/cluster_surveys.hpp"

namespace covey::redis {

namespace {

constexpr uint64_t survey_timeout_us = 1'000'000;

} // namespace

void cluster_surveys::ask_peers(const std::vector<std::string>& line,
                                const std::string& keyspace, reply_to add,
                                std::function<void()> done,
                                uint64_t wait_for_all_us) {
  auto timeout_us = wait_for_all_us != 0 ? wait_for_all_us : survey_timeout_us;
  open_survey x{
    {}, host_.now_us() + timeout_us, std::move(add), std::move(done)};
  auto bytes = core::encode(line);
  // Random, so that a response from before a restart matches nothing.
  auto id = host_.random();
  if (surveys_.count(id) == 0)
    for (auto peer : bus_.peers())
      if (bus_.send(peer, {core::bus_kind::query, id, keyspace, bytes}))
        x.awaited.insert(peer);
  for (core::member_index m = 0;
       wait_for_all_us != 0 && m < host_.view().members(); ++m)
    if (m != host_.self()
        && host_.view().at(m).state != core::member_state::removed
        && (!host_.is_up(m) || host_.redis_port(m) != 0))
      x.awaited.insert(m);
  if (x.awaited.empty())
    x.done();
  else
    surveys_.emplace(id, std::move(x));
}

void cluster_surveys::handle_query(peer_id from, const core::bus_record& x) {
  auto line = core::decode_arguments(x.body);
  if (!line)
    return;
  is_responding_ = true;
  auto respond = [this, from, id = x.number](const core::reply& own) {
    is_responding_ = false;
    bus_.send(from, {core::bus_kind::response, id, {}, core::encode(own)});
  };
  answer_({from, std::move(*line), std::string{x.name}}, std::move(respond));
}

void cluster_surveys::handle_response(peer_id from, const core::bus_record& x) {
  auto i = surveys_.find(x.number);
  if (i == surveys_.end() || i->second.awaited.erase(from) == 0)
    return;
  i->second.add(core::decode_reply(x.body).value_or(core::reply{}));
  if (i->second.awaited.empty())
    finish(x.number);
}

void cluster_surveys::finish(uint64_t id) {
  surveys_.extract(id).mapped().done();
}

void cluster_surveys::tick() {
  std::vector<uint64_t> due;
  for (const auto& [id, x] : surveys_)
    if (x.deadline_us <= host_.now_us())
      due.push_back(id);
  for (auto id : due)
    finish(id);
}

void find_at_peers(redis_host& host, std::vector<std::string> line,
                   reply_to done) {
  host.workers().call<core::reply>(
    port_workers::first,
    [line = std::move(line)](cluster_surveys& first, const reply_to& respond) {
      auto finish =
        [respond, is_open = std::make_shared<bool>(true)](core::reply x = {}) {
          if (std::exchange(*is_open, false))
            respond(std::move(x));
        };
      first.ask_peers(
        line, {},
        [finish](core::reply x) {
          if (!x.items.empty())
            finish(std::move(x));
        },
        finish);
    },
    std::move(done));
}

void tell_peers(redis_host& host, std::vector<std::string> line,
                uint64_t wait_for_all_us, result_to<bool> done) {
  host.workers().call<bool>(
    port_workers::first,
    [line = std::move(line), wait_for_all_us](cluster_surveys& first,
                                              const result_to<bool>& respond) {
      auto has_items = std::make_shared<bool>(false);
      first.ask_peers(
        line, {},
        [has_items](const core::reply& x) {
          *has_items = *has_items || !x.items.empty();
        },
        [has_items, respond] {
          respond(*has_items);
        },
        wait_for_all_us);
    },
    std::move(done));
}

} // namespace covey::redis
