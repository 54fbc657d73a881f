#include "covey/actors/storage/hint_keeper.hpp"

#include "covey/storage/layout.hpp"

#include <vector>

namespace covey {

using storage::status;

namespace {

hint_key hint_key_for(const located_op& at, const core::uuid& target) {
  return {target, at.keyspace.group, at.op.slot, at.op.keyspace,
          at.op.key.view()};
}

} // namespace

status hint_keeper::store(const located_op& at, const replica_hint& body,
                          write_outcome& out) {
  auto record = body.record.view();
  if (!record.empty()) {
    auto incoming = core::decode_record(record);
    if (!incoming)
      return out.reject(malformed_record(at.op.id));
    peers_.observe(incoming->seen);
  }
  if (is_planted(context_.config.planted, planted_bug::drop_hint))
    return status::ok;
  hint_table::outcome kept{};
  auto result
    = hints_.keep(transaction_.session(), hint_key_for(at, body.hint_for),
                  record, at.keyspace.policy, transaction_.advance(), kept);
  if (kept == hint_table::outcome::no_room && !record.empty())
    out.response = limit_error(at.op.id);
  return result;
}

status hint_keeper::mark(const located_op& at, const replica_mark& body) {
  transaction_.advance();
  return hints_.mark(transaction_.session(), hint_key_for(at, body.hint_for));
}

status hint_keeper::store_for_absent(const located_op& at,
                                     const local_write& body) {
  if (is_planted(context_.config.planted, planted_bug::drop_hint))
    return status::ok;
  for (const auto& target : body.absent) {
    hint_table::outcome kept{};
    auto result = hints_.keep(transaction_.session(), hint_key_for(at, target),
                              {}, core::conflict_policy::siblings,
                              transaction_.advance(), kept);
    if (result != status::ok)
      return result;
  }
  return status::ok;
}

status hint_keeper::load_parked(const located_op& at, const local_write& body,
                                loaded_record& out) {
  out.bytes.clear();
  auto result = hints_.parked(transaction_.session(), hint_key_for(at, {}),
                              body.absent, at.keyspace.policy, out.bytes);
  if (result == status::ok)
    out.decode();
  return result;
}

status hint_keeper::park(const located_op& at, const local_write& body,
                         std::string_view record, write_outcome& out) {
  auto& session = transaction_.session();
  auto version = transaction_.advance();
  std::vector<core::uuid> over_limit;
  for (const auto& target : body.absent) {
    hint_table::outcome kept{};
    auto result = hints_.keep(session, hint_key_for(at, target), record,
                              at.keyspace.policy, version, kept);
    if (result != status::ok)
      return result;
    if (kept == hint_table::outcome::no_room)
      over_limit.push_back(target);
  }
  // The hints are the only copies of this write.
  if (over_limit.size() == body.absent.size())
    return out.reject(limit_error(at.op.id));
  for (const auto& target : over_limit)
    if (auto result = hints_.mark(session, hint_key_for(at, target));
        result != status::ok)
      return result;
  return status::ok;
}

hint_page hint_keeper::read(const hint_query& query) {
  return hints_.page(transaction_, query, [this](const hint_row& row) {
    return merge_with_stored(row);
  });
}

std::optional<std::string> hint_keeper::merge_with_stored(const hint_row& row) {
  const auto* keyspace = context_.view->find_keyspace(row.keyspace);
  if (keyspace == nullptr)
    return row.record;
  std::string_view bytes;
  auto key
    = storage::record_key(keyspace->group, row.slot, row.keyspace, row.key);
  auto found = records_.find(storage::with_hash(key), bytes);
  if (found == status::not_found)
    return row.record;
  if (found != status::ok)
    return std::nullopt;
  if (row.record.empty())
    return std::string{bytes};
  auto hinted = core::decode_record(row.record);
  auto stored = core::decode_record(bytes);
  if (!hinted || !stored)
    return std::nullopt;
  std::string merged;
  core::encode(core::merge(*hinted, *stored, keyspace->policy), merged);
  return merged;
}

void hint_keeper::publish_oldest(durability_queue& durability) {
  if (!durability.is_flushed(pending_sequence_))
    return;
  const auto& node = context_.node;
  if (pending_oldest_ms_ != 0) {
    auto shard = context_.config.shard;
    node->disk.oldest_hint_ms[shard] = pending_oldest_ms_;
    std::atomic_store(&node->disk.hint_reports[shard], pending_report_);
  }
  if (hints_.removals() != covered_removals_) {
    // Removals have no sequence number. The flush of an otherwise empty commit
    // covers them.
    auto result = transaction_.run([this] {
      transaction_.advance();
      return status::ok;
    });
    if (result != status::ok)
      return;
    durability.request_flush(transaction_.sequence());
    covered_removals_ = hints_.removals();
  }
  pending_sequence_ = transaction_.sequence();
  auto now_ms = node->date_us() / 1000;
  pending_oldest_ms_ = hints_.oldest_ms(now_ms);
  pending_report_ = std::make_shared<const core::hint_report>(
    core::hint_report{now_ms, hints_.slots()});
}

replica_answer hint_keeper::limit_error(uint64_t id) const {
  return refusal(id, errc::overloaded,
                 context_.node->me().name
                   + " has reached its hint storage limit; retry when the "
                     "key's replicas are reachable");
}

} // namespace covey
