#include "covey/actors/dynamodb/keyspace_store.hpp"

#include "covey/core/cluster/ring/keyspace_options.hpp"
#include "covey/core/cluster/ring/stale_reads.hpp"
#include "covey/core/dynamodb/rows/procedure.hpp"

namespace covey::dynamodb {

namespace {

using core::dynamodb::store_result;

store_result to_store_result(core::reply&& x) {
  if (x.what != core::reply::kind::array)
    return x.is_error() ? x.as_failure() : request_failure{errc::unavailable};
  std::vector<std::string> replies;
  replies.reserve(x.items.size());
  for (auto& item : x.items) {
    // For example, the leader's release does not know the procedure.
    if (item.is_error())
      return item.as_failure();
    replies.push_back(std::move(item.text));
  }
  return replies;
}

} // namespace

keyspace_store::keyspace_store(port_host& host, std::string keyspace,
                               std::function<uint64_t()> now_us,
                               std::shared_ptr<catalog_progress> progress)
  : host_(host), name_(std::move(keyspace)),
    client_(host, {core::keyspace_id(name_), {}}), now_us_(std::move(now_us)),
    progress_(std::move(progress)) {}

void keyspace_store::run(const std::vector<core::dynamodb::store_call>& calls,
                         bool writes, core::request_id request,
                         std::function<void(store_result)> done) {
  const auto* ks = usable_keyspace();
  if (ks == nullptr)
    return done(request_failure{errc::unknown_keyspace, false, why_unusable()});
  atomic_calls x{key_group{*ks}, {}, writes};
  x.calls.reserve(calls.size());
  for (const auto& call : calls) {
    x.keys.add(call.key);
    auto& arguments = x.calls.emplace_back(2);
    arguments[0] = core::dynamodb::procedure_name;
    arguments[1] = call.argument;
  }
  if (x.keys.is_scattered())
    for (const auto& call : calls)
      x.call_keys.emplace_back(call.key);
  if (calls.size() == 1) {
    x.request = request;
    x.may_be_stale = calls.front().may_be_stale;
    x.is_bulk = calls.front().is_bulk;
  }
  client_.call_atomically(std::move(x),
                          [done = std::move(done)](core::reply result) {
                            done(to_store_result(std::move(result)));
                          });
}

std::vector<std::string> keyspace_store::partition_starts() const {
  std::vector<std::string> result;
  if (const auto* ks = usable_keyspace()) {
    result.emplace_back();
    for (const auto& partition : ks->layout.added)
      result.push_back(partition.first_key);
  }
  return result;
}

bool keyspace_store::allows_stale_reads() const {
  const auto* ks = usable_keyspace();
  return ks != nullptr && core::staleness_limit_ms(host_.view(), *ks) != 0;
}

bool keyspace_store::has_data_centre(const std::string& name) const {
  return core::dynamodb::has_data_centre(host_.view().epoch(), name);
}

uint64_t keyspace_store::recovery_era() const {
  const auto* ks = usable_keyspace();
  return ks != nullptr ? ks->recovery_era : 0;
}

const core::keyspace* keyspace_store::usable_keyspace() const {
  const auto* ks = client_.keyspace();
  // Only a linearizable keyspace can be ordered.
  return ks != nullptr && !ks->removed && ks->layout.is_ordered
             && ks->default_ttl_s == 0 && ks->standby == 0
           ? ks
           : nullptr;
}

std::string keyspace_store::why_unusable() const {
  auto add_command = [](const std::string& name) {
    return "'covey keyspace add " + name
           + " --policy linearizable --ordered --splits auto'";
  };
  const auto* ks = client_.keyspace();
  if (ks == nullptr || ks->removed)
    return "keyspace " + name_ + " does not exist; create it with "
           + add_command(name_);
  if (ks->standby != 0)
    return core::standby_refusal(*ks);
  if (ks->layout.is_ordered)
    return "keyspace " + name_
           + " has a default TTL, which would delete tables; remove it with "
             "'covey keyspace alter "
           + name_ + " --ttl-s 0'";
  return "keyspace " + name_
         + " is not linearizable and ordered; create another with "
         + add_command("NAME") + ", and set dynamodb.keyspace to its name";
}

} // namespace covey::dynamodb
