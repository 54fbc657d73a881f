#include "covey/actors/storage/parked_requests.hpp"

#include <algorithm>
#include <utility>

namespace covey {

namespace {

/// Hints, marks and releases use the system table only.
bool reads_record(const replica_op& op) {
  if (const auto* write = op.find<local_write>())
    return !write->parked;
  return op.is<replica_read>() || op.is<record_transfer>()
         || op.is<replica_prepare>();
}

} // namespace

parked_requests::parked_requests(const shard_context& context,
                                 storage::session& session, size_t readers)
  : context_(context), session_(session),
    ledger_(context, context.node->worker.counters.disk_waits,
            context.node->worker.counters.disk_wait_us),
    batches_(readers) {}

bool parked_requests::park(located_op& at, answer_groups& ready,
                           std::string_view* record) {
  if (batches_.empty())
    return false;
  if (keys_.empty() || keys_.count(at.key.hash) == 0) {
    if (!reads_record(at.op))
      return false;
    std::string_view bytes;
    if (auto found
        = session_.get_in_memory(context_.config.shard, at.key, bytes)) {
      at.is_absent = found == storage::status::not_found;
      if (record != nullptr && found == storage::status::ok)
        *record = bytes;
      return false;
    }
  }
  add(at, ready);
  return true;
}

[[gnu::noinline]] void parked_requests::add(const located_op& at,
                                            answer_groups& ready) {
  auto waiting = ledger_.enter(at.take(), ready);
  if (!waiting)
    return;
  auto [entry, is_new] = keys_.try_emplace(at.key.hash);
  if (is_new) {
    entry->second.key = at.key.bytes;
    unsent_.push_back(at.key.hash);
  }
  entry->second.requests.push_back(std::move(*waiting));
}

std::optional<parked_requests::fetch> parked_requests::next_fetch() {
  if (unsent_.empty())
    return std::nullopt;
  auto idle = std::find_if(batches_.begin(), batches_.end(), [](const auto& x) {
    return x.empty();
  });
  if (idle == batches_.end())
    return std::nullopt;
  // Fast reads share one thread wake-up. Slow ones are spread over the readers.
  auto size = std::min(
    max_batch_keys, std::max(keys_per_turn_, unsent_.size() / batches_.size()));
  fetch result{static_cast<size_t>(idle - batches_.begin()),
               {context_.config.shard, {}}};
  for (; !unsent_.empty() && idle->size() < size; unsent_.pop_front())
    if (auto entry = keys_.find(unsent_.front()); entry != keys_.end()) {
      idle->push_back(entry->first);
      result.query.keys.push_back(entry->second.key);
    }
  if (idle->empty())
    return std::nullopt;
  return result;
}

void parked_requests::fetched(size_t reader, size_t count) {
  auto& batch = batches_[reader];
  COVEY_CHECK(count > 0 && count <= batch.size());
  if (count < batch.size())
    keys_per_turn_ = count;
  else if (count >= keys_per_turn_)
    keys_per_turn_ = std::min(max_batch_keys, 2 * count);
  for (; batch.size() > count; batch.pop_back())
    unsent_.push_front(batch.back());
  for (auto hash : batch) {
    auto entry = keys_.find(hash);
    if (entry == keys_.end())
      continue;
    for (auto& waiting : entry->second.requests)
      fetched_.push_back(std::move(waiting));
    keys_.erase(entry);
  }
  batch.clear();
}

std::vector<shard_request> parked_requests::release(answer_groups& ready) {
  std::vector<shard_request> result;
  result.reserve(fetched_.size());
  for (auto& waiting : fetched_)
    if (ledger_.leave(waiting, ready))
      result.push_back(std::move(waiting.request));
  fetched_.clear();
  return result;
}

bool parked_requests::delays(const waiting_request& scan) const {
  const auto& range = scan.request.op;
  auto last_slot = range.as<replica_scan>().last_slot;
  auto has_earlier_write = [&](const std::vector<waiting_request>& requests) {
    return std::any_of(requests.begin(), requests.end(), [&](const auto& x) {
      const auto& op = x.request.op;
      return is_write(op) && x.since_us <= scan.since_us
             && op.keyspace == range.keyspace && op.slot >= range.slot
             && op.slot <= last_slot;
    });
  };
  return has_earlier_write(fetched_)
         || std::any_of(keys_.begin(), keys_.end(), [&](const auto& entry) {
              return has_earlier_write(entry.second.requests);
            });
}

void parked_requests::prune(answer_groups& ready) {
  ledger_.prune(fetched_, ready);
  for (auto entry = keys_.begin(); entry != keys_.end();) {
    auto& requests = entry->second.requests;
    ledger_.prune(requests, ready);
    entry = requests.empty() ? keys_.erase(entry) : std::next(entry);
  }
  auto is_gone = [this](uint64_t hash) {
    return keys_.count(hash) == 0;
  };
  unsent_.erase(std::remove_if(unsent_.begin(), unsent_.end(), is_gone),
                unsent_.end());
}

} // namespace covey
