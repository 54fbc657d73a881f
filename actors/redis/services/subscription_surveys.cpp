#include "covey/actors/redis/services/subscription_surveys.hpp"

#include "covey/actors/redis/services/local_subscribers.hpp"

namespace covey::redis {

void report_subscriptions(port_workers& workers,
                          const std::vector<std::string>& line,
                          const std::string& keyspace, reply_to done) {
  auto survey = std::make_shared<const core::subscription_survey>(line);
  workers.gather<core::reply>(
    [survey, keyspace](const local_subscribers& subscribers) {
      return subscribers.report(*survey, keyspace);
    },
    [done = std::move(done)](std::vector<core::reply> parts) {
      done(core::subscription_survey::combine(std::move(parts)));
    });
}

void survey_subscriptions(cluster_surveys& peers,
                          const std::vector<std::string>& line,
                          const std::string& keyspace, bool asks_peers,
                          reply_to done) {
  report_subscriptions(peers.workers(), line, keyspace,
                       [&peers, line, keyspace, asks_peers,
                        done = std::move(done)](core::reply own) {
                         auto survey
                           = std::make_shared<core::subscription_survey>(line);
                         auto is_complete = !asks_peers || own.is_error();
                         survey->add(std::move(own));
                         if (is_complete)
                           return done(survey->result());
                         peers.ask_peers(
                           line, keyspace,
                           [survey](core::reply x) {
                             survey->add(std::move(x));
                           },
                           [survey, done] {
                             done(survey->result());
                           });
                       });
}

} // namespace covey::redis
