#include "covey/runtime/startup/first_epoch.hpp"

#include <utility>

namespace covey::runtime {

namespace {

/// Of `other_first_epoch`: the first keyspace whose policy differs, if any.
const core::keyspace* keyspace_with_other_policy(const node_config& config) {
  if (config.other_first_epoch)
    for (const auto& ks : config.other_first_epoch->keyspaces)
      if (first_epoch_of(config).find_keyspace(ks.name)->policy != ks.policy)
        return &ks;
  return nullptr;
}

} // namespace

const core::epoch& first_epoch_of(const node_config& config) {
  return config.founders ? *config.founders : config.epoch;
}

void use_other_first_epoch(node_config& config) {
  std::swap(config.founders ? *config.founders : config.epoch,
            config.other_first_epoch.value());
}

bool is_other_first_epoch_linearizable(const node_config& config) {
  const auto* other = keyspace_with_other_policy(config);
  return other != nullptr && other->is_linearizable();
}

void keep_founding_policy(node_config& config, const core::epoch* stored) {
  const auto* other = keyspace_with_other_policy(config);
  if (other == nullptr)
    return;
  const auto* known
    = stored != nullptr ? stored->find_keyspace(other->name) : nullptr;
  if (other->is_linearizable()
      == (known != nullptr && known->is_linearizable()))
    use_other_first_epoch(config);
}

void adopt_founding_policy(node_config& config,
                           const std::vector<wire::StatusReply>& replies) {
  const auto* other = keyspace_with_other_policy(config);
  if (other == nullptr)
    return;
  for (const auto& status : replies)
    for (const auto& ks : status.keyspaces())
      if (status.cluster() == config.cluster.name && ks.name() == other->name) {
        if (ks.policy() == core::to_string(other->policy))
          use_other_first_epoch(config);
        return;
      }
}

std::set<std::string> keyspaces_without_replication(const node_config& config) {
  std::set<std::string> result;
  for (const auto& ks : config.listed_keyspaces)
    if (config.written_settings.count("keyspaces." + ks.name + ".replication")
        == 0)
      result.insert(ks.name);
  return result;
}

founding_watch::founding_watch(const node_config& config) {
  if (!config.join.empty() || !config.other_first_epoch)
    return;
  other_hash_ = core::epoch_hash(*config.other_first_epoch);
  refusals_left_ = is_other_first_epoch_linearizable(config) ? 1 : 4;
}

bool founding_watch::must_yield(uint64_t stranger_seed) {
  if (other_hash_ == 0 || stranger_seed != other_hash_)
    return false;
  refusals_left_ -= refusals_left_ > 0 ? 1 : 0;
  return refusals_left_ == 0;
}

} // namespace covey::runtime
