#include "covey/actors/linearizable/row_repairer.hpp"

#include "covey/actors/linearizable/partition_keys.hpp"
#include "covey/actors/linearizable/table_rows.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/core/usage/partition_ledger.hpp"

namespace covey {

namespace {

using storage::damage_state;

constexpr uint64_t repair_timeout_ms = 1000;
constexpr uint64_t lost_retry_ms = 5000;

uint32_t space_of_row(std::string_view key) {
  return core::byte_reader{key}.u32();
}

} // namespace

row_repairer::row_repairer(storage::engine& engine, replica_set& replicas,
                           job_queue& jobs, links to_peers, uint64_t seed)
  : engine_(engine), replicas_(replicas), jobs_(jobs),
    links_(std::move(to_peers)), server_(engine, replicas, jobs, links_.send),
    last_request_(seed) {}

void row_repairer::tick(uint64_t now_ms, uint32_t round_trip_ms,
                        const core::feature_set& features) {
  now_ms_ = now_ms;
  timeout_ms_ = repair_timeout_ms + 2 * uint64_t{round_trip_ms};
  may_ask_for_overlap_ = features.has(core::feature::overlap_repair);
  if (auto peer = chunk_ ? chunk_->asked() : std::nullopt;
      peer && links_.is_transferring(*peer))
    chunk_->extend(now_ms);
  if (overlap_
      && std::any_of(overlap_->asked().begin(), overlap_->asked().end(),
                     links_.is_transferring))
    overlap_->extend(now_ms);
  survey();
  advance();
}

void row_repairer::receive(core::member_index from, core::repair_message x) {
  if (auto* request = std::get_if<core::rows_request>(&x.body))
    return server_.receive(from, x.partition, std::move(*request), now_ms_);
  if (auto* request = std::get_if<core::overlap_request>(&x.body))
    return server_.receive(from, x.partition, std::move(*request), now_ms_);
  news_.fetched_bytes += core::encoded_size(x.body);
  if (!chunk_ || !(target_->partition == x.partition))
    return;
  auto& reply = std::get<core::rows_reply>(x.body);
  if (overlap_)
    overlap_->receive(from, reply);
  else
    chunk_->receive(from, std::move(reply));
}

std::optional<row_repairer::target>
row_repairer::target_in(const storage::damaged_range& range) {
  auto is_lost = range.state == damage_state::lost;
  if (is_lost && now_ms_ < next_retry_ms_)
    return std::nullopt;
  const auto& first
    = is_lost ? std::max(range.from, retry_cursor_) : range.from;
  auto& store = replicas_.store();
  for (uint64_t i = space_of_row(first); i <= space_of_row(range.to); ++i) {
    auto space = static_cast<uint32_t>(i);
    auto [from, to] = partition_key::within_space(space, first, range.to);
    const auto* copy = store.copy_in(space);
    auto partition = copy != nullptr ? std::optional{copy->id} : std::nullopt;
    const auto* replica = partition ? replicas_.find(*partition) : nullptr;
    if (from >= to || (replica == nullptr && !store.claim_unused(space)))
      continue;
    if (replica != nullptr && replica->raft().as_follower().missing()) {
      // A replica that is receiving a snapshot has no applied index yet.
      if (replica->raft().as_follower().is_receiving_snapshot()
          || !copy->state.missing)
        continue;
      // A retired replica stays so for ever. A snapshot would get a new space.
      partition.reset();
    }
    auto table_end = std::min(range.to, partition_key::row(space + 1, {}));
    return target{space, partition, from, to, std::move(table_end), is_lost};
  }
  return std::nullopt;
}

void row_repairer::survey() {
  auto ranges = engine_.damaged_rows(storage::partition_rows_table);
  if (ranges.empty() && !has_damage_)
    return;
  has_damage_ = !ranges.empty();
  std::map<uint32_t, bool> spaces;
  uint64_t newest = 0;
  for (auto space : replicas_.store().rows().ledger().spaces())
    for (const auto& x : ranges)
      if (auto [from, to] = partition_key::within_space(space, x.from, x.to);
          from < to)
        spaces.try_emplace(space, true).first->second
          &= x.state == damage_state::lost;
  replicas_.set_damaged_spaces(std::move(spaces));
  for (const auto& x : ranges)
    newest = std::max(newest, x.number);
  if (target_ || !replicas_.store().rows().patcher().is_idle())
    return;
  // New damage goes first, because its readers are waiting.
  for (auto state : {damage_state::found, damage_state::lost})
    for (const auto& x : ranges)
      if (!target_ && x.state == state)
        target_ = target_in(x);
  if (target_) {
    target_->number = newest;
    read_own_rows();
  } else if (now_ms_ >= next_retry_ms_) {
    retry_cursor_.clear();
    next_retry_ms_ = now_ms_ + lost_retry_ms;
  }
}

void row_repairer::read_own_rows() {
  const auto& x = *target_;
  auto& rows = replicas_.store().rows();
  auto to = x.to;
  uint64_t applied = 0;
  if (x.partition) {
    to = std::min(to, std::string{partition_key::end_of_replicated});
    applied = replicas_.find(*x.partition)->raft().group().applied;
  }
  rows.patcher().watch(x.space, x.from, to);
  if (x.from >= to)
    return patch({}, to);
  auto own = std::make_shared<std::optional<core::row_chunk>>();
  // The memtables may still have rows of an unused space, which are never
  // written.
  auto run = [own, space = x.space, from = x.from, to,
              view = x.partition ? std::optional{rows.view()} : std::nullopt](
               storage::session& session) mutable {
    auto read = [&](core::row_reader& reader) {
      session.skip_damage(true);
      auto chunk = core::read_chunk(reader, from, to);
      session.skip_damage(false);
      if (!reader.failed())
        *own = std::move(chunk);
    };
    if (!view) {
      table_rows stored{session, space};
      return read(stored);
    }
    replica_rows current{space};
    current.open(session, std::move(*view));
    read(current);
  };
  is_reading_ = true;
  jobs_.add({0, false, std::move(run)}, [this, own, applied] {
    is_reading_ = false;
    auto& patcher = replicas_.store().rows().patcher();
    if (!*own)
      patcher.cancel();
    else if (patcher.is_watching())
      compare(std::move(**own), applied);
  });
}

void row_repairer::compare(core::row_chunk own, uint64_t applied) {
  const auto& x = *target_;
  replicas_.store().rows().patcher().narrow(own.end);
  if (!x.partition)
    return patch(core::compare_chunks(own, {{}, own.end}), own.end);
  core::rows_request request{
    ++last_request_, replicas_.find(*x.partition)->raft().group().era(),
    applied,         x.from,
    own.end,         core::hash64(own.rows)};
  chunk_.emplace(std::move(request), std::move(own), links_.peers(*x.partition),
                 now_ms_);
}

storage::damaged_range row_repairer::table_range(const std::string& end,
                                                 damage_state state) const {
  const auto& x = *target_;
  return {partition_key::row(x.space, x.from),
          end >= x.to ? x.table_end : partition_key::row(x.space, end), state,
          x.number};
}

void row_repairer::patch(core::row_changes changes, const std::string& end) {
  const auto& x = *target_;
  auto passes_end
    = x.partition && end >= partition_key::end_of_replicated && x.to > end;
  // The ledger is not replicated. Without it, the rows are counted again.
  if (passes_end && x.from <= core::partition_ledger_row)
    changes[std::string{core::partition_ledger_row}].reset();
  replicas_.store().rows().patcher().submit(
    changes, table_range(passes_end ? x.to : end, damage_state::repaired));
  is_patching_ = true;
  replicas_.store().schedule_upkeep(jobs_);
}

void row_repairer::give_up(const core::row_changes& known,
                           const std::string& end) {
  const auto& x = *target_;
  auto range = table_range(end, damage_state::lost);
  if (x.was_lost)
    retry_cursor_ = range.to;
  else
    news_.ranges.push_back(
      {*x.partition, core::describe_rows(x.from, end), true});
  auto& patcher = replicas_.store().rows().patcher();
  if (known.empty()) {
    replicas_.store().session().mark_damage(storage::partition_rows_table,
                                            range);
    return patcher.cancel();
  }
  patcher.submit(known, std::move(range));
  is_patching_ = true;
  replicas_.store().schedule_upkeep(jobs_);
}

bool row_repairer::has_applied(uint64_t index) const {
  return replicas_.find(*target_->partition)->raft().group().applied >= index;
}

void row_repairer::advance_chunk() {
  using outcome = core::chunk_repair::outcome;
  const auto& partition = *target_->partition;
  if (auto peer = chunk_->next_peer(now_ms_, timeout_ms_))
    links_.send(*peer, {partition, chunk_->request()});
  if (chunk_->result() == outcome::found && has_applied(chunk_->awaited()))
    return patch(chunk_->changes(), chunk_->end());
  if (chunk_->result() != outcome::lost)
    return;
  if (!may_ask_for_overlap_ || chunk_->damaged_peers().empty())
    return give_up({}, chunk_->end().empty() ? target_->to : chunk_->end());
  overlap_.emplace(*chunk_, ++last_request_, now_ms_);
  for (auto peer : chunk_->damaged_peers())
    links_.send(peer, {partition, overlap_->request()});
}

void row_repairer::advance_overlap() {
  if (overlap_->is_done(now_ms_, timeout_ms_)
      && has_applied(overlap_->awaited()))
    give_up(overlap_->changes(), overlap_->end());
}

void row_repairer::advance() {
  server_.advance(now_ms_);
  if (!target_ || is_reading_)
    return;
  auto& patcher = replicas_.store().rows().patcher();
  if (chunk_ && patcher.is_watching() && !is_patching_) {
    if (overlap_)
      advance_overlap();
    else
      advance_chunk();
  }
  if (!patcher.is_idle())
    return;
  auto done = table_range(target_->to, damage_state::repaired);
  auto partition = std::exchange(target_, std::nullopt)->partition;
  chunk_.reset();
  overlap_.reset();
  // After a failure, the next attempt waits for a tick.
  if (!std::exchange(is_patching_, false))
    return;
  auto rest = engine_.damaged_rows(storage::partition_rows_table);
  if (partition && std::none_of(rest.begin(), rest.end(), [&](const auto& x) {
        return x.from < done.to && done.from < x.to;
      }))
    news_.ranges.push_back({*partition, {}, false});
  replicas_.store().load_settings(jobs_);
  survey();
}

} // namespace covey
