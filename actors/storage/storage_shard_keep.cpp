// The storage shard's hints: what it keeps for members that are away.

#include "covey/actors/storage/storage_shard.hpp"
#include "covey/storage/layout.hpp"

namespace covey {

using storage::status;

hint_key storage_shard_state::hint_key_of(const core::placed_keyspace& ks,
                                          const replica_op& op,
                                          const core::uuid& target) {
  return {target, ks.group, op.slot, op.keyspace, op.key};
}

status storage_shard_state::keep_hint(const asked& x, replica_answer& answer) {
  const auto& op = x.op;
  const auto& ks = *keyspace_of(op);
  answer.id = op.id;
  if (!op.payload().empty()) {
    auto incoming = core::decode_record(op.payload());
    if (!incoming) {
      answer
        = refusal(op.id, errc::bad_message, "the record cannot be decoded");
      return status::ok;
    }
    note_counters(*incoming);
  }
  answer.kind = answer_kind::durable;
  if (config.planted == planted_bug::drop_hint)
    return status::ok;
  ++sequence_;
  hint_table::outcome kept{};
  auto result
    = hints_.keep(*session, hint_key_of(ks, op, op.as<missed_write>().hint_for),
                  op.payload(), ks.policy, sequence_, kept);
  if (kept == hint_table::outcome::no_room && !op.payload().empty())
    answer = refusal(op.id, errc::overloaded,
                     node->me().name + " keeps as many hints as it may");
  return result;
}

status storage_shard_state::mark_slot(const asked& x, replica_answer& answer) {
  answer.id = x.op.id;
  answer.kind = answer_kind::durable;
  ++sequence_;
  return hints_.mark(*session, hint_key_of(*keyspace_of(x.op), x.op,
                                           x.op.as<missed_write>().hint_for));
}

status storage_shard_state::keep_absent(const replica_op& op) {
  if (config.planted == planted_bug::drop_hint)
    return status::ok;
  for (const auto& target : op.as<local_write>().absent) {
    hint_table::outcome kept{};
    ++sequence_;
    auto result
      = hints_.keep(*session, hint_key_of(*keyspace_of(op), op, target), {},
                    core::conflict_policy::siblings, sequence_, kept);
    if (result != status::ok)
      return result;
  }
  return status::ok;
}

hint_page storage_shard_state::read_hints(const hint_query& query) {
  if (drained)
    return {};
  using found_record = std::optional<std::string>;
  return hints_.page(
    *session, query, [this](const hint_row& row) -> found_record {
      const auto* ks = view->find_keyspace(row.keyspace);
      if (ks == nullptr)
        return row.record;
      std::string_view stored;
      auto found
        = load(storage::record_key(ks->group, row.slot, row.keyspace, row.key),
               stored);
      if (found == status::not_found)
        return row.record;
      if (found != status::ok)
        return std::nullopt;
      if (row.record.empty())
        return std::string{stored};
      auto x = core::decode_record(row.record);
      auto y = core::decode_record(stored);
      if (!x || !y)
        return std::nullopt;
      std::string merged;
      core::encode(core::merge(*x, *y, ks->policy), merged);
      return merged;
    });
}

void storage_shard_state::forget_hints(const hint_removal& what) {
  if (drained)
    return;
  hints_.remove(*session, what);
}

} // namespace covey
