#include "covey/actors/redis/cluster_surveys.hpp"

#include "covey/actors/redis/client_command.hpp"
#include "covey/actors/redis/pubsub_hub.hpp"
#include "covey/core/redis/arguments.hpp"

namespace covey::redis {

namespace {

constexpr uint64_t survey_timeout_us = 1'000'000;

} // namespace

void cluster_surveys::report(const std::vector<std::string>& line,
                             const std::string& keyspace, reply_to done) {
  auto survey = std::make_shared<const core::subscription_survey>(line);
  host_.workers().gather<core::reply>(
    [survey, keyspace](redis_host& host) {
      return host.pubsub().subscribers().report(*survey, keyspace);
    },
    [done = std::move(done)](std::vector<core::reply> parts) {
      done(core::subscription_survey::combine(std::move(parts)));
    });
}

void cluster_surveys::run(const std::vector<std::string>& line,
                          const std::string& keyspace, bool asks_peers,
                          reply_to done) {
  report(line, keyspace,
         [this, line, keyspace, asks_peers,
          done = std::move(done)](core::reply own) {
           auto survey = std::make_shared<core::subscription_survey>(line);
           auto is_complete = !asks_peers || own.is_error();
           survey->add(std::move(own));
           if (is_complete)
             return done(survey->result());
           ask_peers(
             line, keyspace,
             [survey](core::reply x) {
               survey->add(std::move(x));
             },
             [survey, done] {
               done(survey->result());
             });
         });
}

void cluster_surveys::ask_peers(const std::vector<std::string>& line,
                                const std::string& keyspace, reply_to add,
                                std::function<void()> done) {
  open_survey x{
    {}, host_.now_us() + survey_timeout_us, std::move(add), std::move(done)};
  auto query = core::encode(line);
  // Random, so that a response from before a restart matches nothing.
  auto id = host_.random();
  if (surveys_.count(id) == 0)
    for (auto peer : bus_.peers())
      if (bus_.send(peer, {core::bus_kind::query, id, keyspace, query}))
        x.awaited.insert(peer);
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
  if (line->size() > 1 && core::lower(line->front()) == "client")
    run_client_query(host_, *line, respond);
  else
    report(*line, std::string{x.name}, respond);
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

} // namespace covey::redis
