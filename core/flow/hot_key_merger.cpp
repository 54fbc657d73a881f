#include "covey/core/flow/hot_key_merger.hpp"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

namespace covey::core {

namespace {

/// The weights cover about as many requests as one worker's samples do.
constexpr double merged_request_limit
  = 0.5 * hot_keys::memory * hot_keys::one_in;
/// Fewer requests yield too few samples.
constexpr double required_requests = 200.0 * hot_keys::one_in;
constexpr double min_share = 0.01;

} // namespace

double hot_key_merger::update_weights(const std::vector<key_list>& by_worker) {
  sources_.resize(by_worker.size());
  double total = 0;
  for (size_t i = 0; i < by_worker.size(); ++i) {
    auto& worker = sources_[i];
    if (!by_worker[i].empty()) {
      // Overlapping surveys may finish out of order.
      auto requests = std::max(by_worker[i].front().requests, worker.requests);
      worker.weight += static_cast<double>(requests - worker.requests);
      worker.requests = requests;
    }
    total += worker.weight;
  }
  if (total <= merged_request_limit)
    return total;
  for (auto& worker : sources_)
    worker.weight *= merged_request_limit / total;
  return merged_request_limit;
}

hot_key_merger::key_list
hot_key_merger::merge(const std::vector<key_list>& by_worker, size_t limit) {
  auto total = update_weights(by_worker);
  if (total < required_requests)
    return {};
  std::map<std::pair<uint32_t, std::string_view>, double> shares;
  uint64_t requests = 0;
  for (size_t i = 0; i < by_worker.size(); ++i) {
    requests += sources_[i].requests;
    for (const auto& x : by_worker[i])
      shares[{x.keyspace, x.key}] += x.share * sources_[i].weight / total;
  }
  key_list result;
  for (const auto& [key, share] : shares)
    if (share >= min_share)
      result.push_back({key.first, std::string{key.second}, share, requests});
  std::sort(result.begin(), result.end(), [](const auto& x, const auto& y) {
    return x.share > y.share;
  });
  result.resize(std::min(result.size(), limit));
  return result;
}

} // namespace covey::core
