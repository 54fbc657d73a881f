#include "covey/tests/simulation/faults/recreated_keys.hpp"

#include <algorithm>

namespace covey::simulation {

namespace {

constexpr uint64_t old_key_ttl_ms = 3'000'000;

} // namespace

recreated_keys::recreated_keys(sim_net& net, sim_cluster& cluster,
                               sim_caller& caller, std::string keyspace)
  : net_(net), cluster_(cluster), caller_(caller),
    keyspace_(std::move(keyspace)),
    is_mergeable_(
      cluster.shape().epoch->find_keyspace(keyspace_)->is_mergeable()) {}

wire::PutRequest recreated_keys::make_write(const std::string& key,
                                            const std::string& value) const {
  return is_mergeable_ ? make_command(keyspace_, {"sadd", key, value})
                       : make_put(keyspace_, key, value);
}

void recreated_keys::add_key() {
  // The witness tells keys apart only by their names.
  auto& x = keys_.emplace_back(
    key_state{keyspace_ + "-again" + std::to_string(keys_.size())});
  auto request = make_write(x.key, "old");
  request.set_ttl_ms(old_key_ttl_ms);
  caller_.send(request, [this, &x](const wire::PutReply& reply) {
    if (reply.code() == 0)
      remove(x, is_mergeable_ ? "" : reply.context());
  });
}

void recreated_keys::remove(key_state& x, const std::string& context) {
  auto request = make_put(keyspace_, x.key, {});
  request.set_tombstone(true);
  request.set_context(context);
  caller_.send(request, [&x](const wire::PutReply& reply) {
    if (reply.code() == 0)
      x.now = stage::deleted;
  });
}

size_t recreated_keys::count_copies(const std::string& key) {
  const auto& ks = *cluster_.shape().view->find_keyspace(keyspace_);
  auto row = storage::record_key(ks.group, core::slot_of(key, ks.hash_tags),
                                 ks.id, key);
  size_t result = 0;
  for (host n = 0; n < cluster_.size(); ++n)
    if (cluster_.fate_of(n) == sim_cluster::fate::stays)
      for (const auto& table : cluster_.disk(n).durable)
        result += table.second.count(row);
  return result;
}

bool recreated_keys::watch() {
  auto has_purged = false;
  for (auto& x : keys_) {
    if (x.now != stage::deleted)
      continue;
    auto copies = count_copies(x.key);
    x.copies = std::max(x.copies, copies);
    if (copies == x.copies)
      continue;
    has_purged = true;
    x.now = stage::purged;
    if (copies > 0)
      caller_.send(make_write(x.key, "new"), [&x](const wire::PutReply& reply) {
        if (reply.code() == 0)
          x.now = stage::recreated;
      });
  }
  return has_purged;
}

bool recreated_keys::is_done() const {
  return std::none_of(keys_.begin(), keys_.end(), [](const key_state& x) {
    return x.now == stage::deleted;
  });
}

std::string recreated_keys::check() {
  std::vector<wire::GetRequest> gets;
  for (const auto& x : keys_)
    if (x.now == stage::recreated)
      gets.push_back(make_get(keyspace_, x.key));
  net_.note(std::to_string(gets.size()) + " keys were created during a purge");
  auto replies = caller_.call_all(gets);
  if (auto error = first_error(replies); !error.empty())
    return "recreated keys cannot be read: " + error;
  for (size_t i = 0; i < gets.size(); ++i) {
    const auto& got = replies[i];
    if (got.values_size() != 1
        || got.values(0).find("old") != std::string::npos)
      return gets[i].key() + " does not have only its new value";
    if (!got.expires_at_ms().empty())
      return gets[i].key() + " has the TTL of the key that was deleted";
  }
  return {};
}

} // namespace covey::simulation
