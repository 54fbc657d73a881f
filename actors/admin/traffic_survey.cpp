#include "covey/actors/admin/traffic_survey.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace covey {

namespace {

constexpr size_t max_hot_keys = 5;
/// More than are reported, because a key may rank lower on some workers.
constexpr size_t max_keys_per_worker = 16;
constexpr size_t max_listed_clients = 1000;
constexpr auto gateway_timeout = std::chrono::seconds(1);
constexpr uint64_t survey_period_ms = 2'000;

struct partial_survey {
  std::vector<core::hot_key_merger::key_list> keys;
  std::vector<client_summary> clients;
  size_t missing = 0;
  traffic_survey::handler done;
};

} // namespace

void traffic_survey::adopt(const worker_actors& gateways) {
  merger_ = {};
  gateways_.clear();
  for (const auto& x : gateways.by_worker)
    gateways_.push_back(caf::actor_cast<traffic_source_actor>(x));
}

void traffic_survey::ask(const traffic_source_actor& origin, bool with_clients,
                         handler done) {
  auto sources = gateways_;
  // The gateways are starting or restarting.
  if (std::find(sources.begin(), sources.end(), origin) == sources.end())
    sources = {origin};
  auto survey = std::make_shared<partial_survey>();
  survey->keys.resize(sources.size());
  survey->missing = sources.size();
  survey->done = std::move(done);
  auto count_response = [this, survey] {
    if (--survey->missing == 0)
      survey->done({merger_.merge(survey->keys, max_hot_keys),
                    std::move(survey->clients)});
  };
  for (size_t i = 0; i < sources.size(); ++i) {
    auto lists_clients = with_clients && sources[i] == origin;
    traffic_query query{max_keys_per_worker,
                        lists_clients ? max_listed_clients : 0};
    self_->request(sources[i], gateway_timeout, query)
      .then(
        [survey, i, lists_clients, count_response](traffic_report& report) {
          survey->keys[i] = std::move(report.hot_keys);
          if (lists_clients)
            survey->clients = std::move(report.clients);
          count_response();
        },
        [count_response](const caf::error&) {
          count_response();
        });
  }
}

void traffic_survey::tick(const worker_state& worker, uint64_t now_ms) {
  if (gateways_.size() < 2 || now_ms < next_survey_ms_)
    return;
  next_survey_ms_ = now_ms + survey_period_ms;
  auto operations = worker.operations();
  if (std::exchange(surveyed_operations_, operations) != operations)
    ask(gateways_.front(), false, [](const traffic_report&) {});
}

} // namespace covey
