#include "covey/actors/storage/shard_usage.hpp"

#include "covey/actors/node/keyspace_meters.hpp"
#include "covey/actors/storage/system_rows.hpp"
#include "covey/core/cluster/ring/slot.hpp"

#include <utility>

namespace covey {

using storage::status;

namespace {

// DO NOT CHANGE: the first byte of a saved tally.
constexpr uint8_t saved_usage_format = 1;

} // namespace

shard_usage::shard_usage(const shard_context& context)
  : context_(context), slots_{core::first_slot_of(context.config.shard,
                                                  context.node->shards),
                              core::first_slot_of(context.config.shard + 1,
                                                  context.node->shards)},
    pace_((context.config.count_pace + context.node->shards - 1)
          / context.node->shards) {}

void shard_usage::load(shard_transaction& transaction, bool was_clean) {
  core::record_ledger::tally_map counts;
  uint64_t expected = 0;
  auto read_row = [&](std::string_view, std::string_view value) {
    core::byte_reader in{value};
    if (in.u8() != saved_usage_format || in.varint() != transaction.sequence())
      return;
    expected = in.varint();
    auto keyspace = in.u32();
    auto emptied_us = in.varint();
    if (core::record_tally tally; tally.read(in)) {
      ledger_.set_emptied(keyspace, emptied_us);
      counts.emplace(keyspace, std::move(tally));
    }
  };
  if (pace_.is_enabled() && was_clean
      && visit_prefix(transaction.session(),
                      storage::usage_prefix(context_.config.shard), read_row)
      && expected != 0 && counts.size() == expected)
    ledger_.restore(std::move(counts));
  view_changed();
}

status shard_usage::save(shard_transaction& transaction) const {
  if (ledger_.needs_scan() || ledger_.counts().empty())
    return status::ok;
  return transaction.run([&] {
    auto result = status::ok;
    for (const auto& [keyspace, tally] : ledger_.counts()) {
      std::string row;
      core::byte_writer out{row};
      out.u8(saved_usage_format);
      out.varint(transaction.sequence());
      out.varint(ledger_.counts().size());
      out.u32(keyspace);
      out.varint(ledger_.emptied_us(keyspace));
      tally.write(out);
      if (result == status::ok)
        result = transaction.session().put(
          storage::system_table,
          storage::usage_prefix(context_.config.shard)
            + std::to_string(keyspace),
          row);
    }
    return result;
  });
}

void shard_usage::view_changed() {
  for (const auto& ks : context_.view->keyspaces())
    ledger_.set_emptied(ks.id, ks.emptied_us);
  choices_.clear();
  has_news_ = true;
}

core::record_usage shard_usage::measure(std::string_view key, size_t bytes,
                                        const core::record& record) const {
  storage::record_position at;
  if (!pace_.is_enabled() || !storage::parse_record_key(key, at))
    return {};
  return core::usage_of(record, at.key.size() + bytes,
                        ledger_.emptied_us(at.keyspace));
}

std::optional<core::record_ledger::change>
shard_usage::change_at(std::string_view key) const {
  storage::record_position at;
  if (!pace_.is_enabled() || !storage::parse_record_key(key, at)
      || !slots_.has(at.slot))
    return std::nullopt;
  return core::record_ledger::change{at.keyspace, at.slot - slots_.first,
                                     key < ledger_.cursor()};
}

void shard_usage::changed(std::string_view key,
                          const core::record_usage& before,
                          const core::record_usage& after) {
  if (auto x = change_at(key)) {
    x->before = before;
    x->after = after;
    changes_.push_back(*x);
  }
}

void shard_usage::committed() {
  for (const auto& x : changes_)
    ledger_.apply(x);
  has_news_ = has_news_ || !changes_.empty();
  changes_.clear();
}

std::optional<range_query> shard_usage::plan_scan() {
  if (!pace_.is_due(context_.node->wall_us(), ledger_.needs_scan()))
    return std::nullopt;
  range_query query;
  query.table = context_.config.shard;
  query.ranges.emplace_back(ledger_.cursor(), std::string{});
  query.max_rows = core::work_per_scan_step;
  query.max_bytes = core::work_per_scan_step * core::bytes_per_work;
  return query;
}

void shard_usage::scan(storage::session& session) {
  core::scan_step step;
  core::record record;
  auto visit = [&](std::string_view key, std::string_view bytes) {
    if (auto x = change_at(key)) {
      // A record that cannot be decoded counts as garbage.
      if (!core::decode_into(record, bytes))
        record.clear();
      x->after = measure(key, bytes.size(), record);
      ledger_.add_scanned(key, *x);
      step.work += core::work_of_row(bytes.size());
    }
    return step.work < core::work_per_scan_step;
  };
  step.has_failed = session.scan(context_.config.shard,
                                 std::string{ledger_.cursor()}, {}, visit)
                    != status::ok;
  step.ends_pass = !step.has_failed && step.work < core::work_per_scan_step;
  pace_.finish(step, context_.node->wall_us());
  if (!ledger_.has_counts())
    choices_.clear();
  if (step.ends_pass)
    ledger_.end_scan();
  has_news_ = true;
}

const shard_usage::slot_choice&
shard_usage::counted_slots(const core::placed_keyspace& ks) {
  auto [i, is_new] = choices_.try_emplace(ks.group);
  auto& result = i->second;
  for (auto slot = slots_.first; is_new && slot < slots_.end; ++slot) {
    if (!ledger_.has_counts()
        && storage::slot_begin(ks.group, slot + 1) > ledger_.cursor())
      break;
    auto list = ks.at(static_cast<uint16_t>(slot));
    // A node that is still copying the slot has only a part of it.
    auto is_whole = false;
    for (uint32_t n = 0; n < list.homes; ++n)
      if (list.first[n] == context_.node->self)
        is_whole = core::contains(list.before, n);
    result.is_wanted.push_back(is_whole ? 1 : 0);
    result.count += is_whole ? 1 : 0;
  }
  return result;
}

void shard_usage::publish() {
  // Values expire without any news.
  auto period_us = has_news_ ? 200'000U : 1'000'000U;
  auto now_us = context_.node->wall_us();
  if (!pace_.is_enabled() || now_us < published_us_ + period_us)
    return;
  published_us_ = now_us;
  has_news_ = false;
  auto now_s = context_.expiry_clock_ms() / 1000;
  for (const auto& ks : context_.view->keyspaces()) {
    if (ks.is_linearizable() || ks.removed)
      continue;
    const auto& choice = counted_slots(ks);
    auto count = ledger_.count(ks.id, choice.is_wanted, now_s);
    count.slots = choice.count;
    (*context_.node->cluster.meters.of(ks.id)
        .shards.lock())[context_.config.shard]
      = std::move(count);
  }
}

} // namespace covey
