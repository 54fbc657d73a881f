#include "covey/actors/cluster/damage_fetcher.hpp"

#include "covey/actors/node/timeouts.hpp"
#include "covey/storage/layout.hpp"

namespace covey {

namespace {

constexpr size_t max_open_parts = 32;
/// Parts that cannot start take time too.
constexpr size_t max_parts_per_turn = 512;
constexpr uint64_t pass_pause_ms = 200;
constexpr uint64_t lost_pass_pause_ms = 5000;

std::string first_key_of(const core::keyspace_slot& x) {
  return storage::record_key(x.group, static_cast<uint16_t>(x.slot), x.keyspace,
                             {});
}

/// The bound of a range need not be the key of a record.
core::keyspace_slot place_of(const std::string& key) {
  auto padded = key + std::string(storage::record_prefix_bytes, '\0');
  storage::record_position at;
  storage::parse_record_key(padded, at);
  return {at.group, at.slot, at.keyspace};
}

core::keyspace_slot place_after(const core::keyspace_slot& x) {
  return {x.group, x.slot + (x.keyspace == UINT32_MAX ? 1 : 0), x.keyspace + 1};
}

} // namespace

void damage_fetcher::tick() {
  for (auto i = parts_.begin(); i != parts_.end();)
    i = i->second.deadline_us < cx_.node->wall_us() ? parts_.erase(i)
                                                    : std::next(i);
  if (!is_in_pass_ && cx_.with.engine != nullptr
      && cx_.now_ms() >= next_pass_ms_)
    begin_pass();
  pump();
}

void damage_fetcher::begin_pass() {
  // An epoch may have emptied the keyspace of a lost range.
  auto is_new_epoch = std::exchange(epoch_, cx_.view->id()) != cx_.view->id();
  auto retries_lost = is_new_epoch || cx_.now_ms() >= next_lost_pass_ms_;
  for (uint32_t shard = 0; shard < cx_.node->shards; ++shard)
    for (auto& range : cx_.with.engine->damaged_rows(shard)) {
      if (range.number > newest_damage_) {
        newest_damage_ = range.number;
        found_us_ = cx_.node->date_us();
      }
      if (retries_lost || range.state == storage::damage_state::found)
        queue_.push_back({std::move(range), shard});
    }
  resume_after_losses();
  is_in_pass_ = !queue_.empty();
  if (is_in_pass_ && retries_lost)
    next_lost_pass_ms_ = cx_.now_ms() + lost_pass_pause_ms;
}

void damage_fetcher::resume_after_losses() {
  for (const auto& [shard, key] : lost_keys_) {
    if (open_patches_ != 0 || !cx_.with.engine->damaged_rows(shard).empty())
      continue;
    // Every complete patch makes the shard read its skipped slots again.
    part x;
    x.range = {{key, key}, shard};
    x.deadline_us = cx_.node->wall_us() + cx_.config.patience_us;
    record_patch patch;
    patch.to = key;
    patch.is_complete = true;
    send_patch(x, std::move(patch));
  }
}

void damage_fetcher::end_pass() {
  is_in_pass_ = false;
  next_pass_ms_ = cx_.now_ms() + pass_pause_ms;
  if (std::exchange(has_repaired_, false))
    cx_.node->log->info("slot-mover: replaced damaged records of leaderless "
                        "keyspaces with those of other replicas");
  for (const auto& keyspace : std::exchange(doubtful_keyspaces_, {}))
    cx_.node->log->warn(
      "slot-mover: several replicas had lost the same keys of keyspace "
      "{}; "
      "any write that all undamaged replicas had missed is lost",
      keyspace);
  for (const auto& [keyspace, x] : std::exchange(losses_, {}))
    cx_.node->log->error(
      "slot-mover: keyspace {} cannot read some keys in slots {} to {}, and no "
      "replica has a good copy; restore the keyspace from a backup: see "
      "docs/how-to/recover.md",
      keyspace, x.first_slot, x.last_slot);
}

void damage_fetcher::pump() {
  for (size_t i = 0; i < max_parts_per_turn && !queue_.empty()
                     && parts_.size() + open_patches_ < max_open_parts;
       ++i) {
    auto range = std::move(queue_.front());
    queue_.pop_front();
    if (auto rest = start(std::move(range)); rest.from < rest.to)
      queue_.push_front(std::move(rest));
  }
  if (is_in_pass_ && queue_.empty() && parts_.empty() && open_patches_ == 0)
    end_pass();
}

damage_fetcher::shard_range damage_fetcher::start(shard_range range) {
  auto rest = range;
  part x;
  x.place = place_of(range.from);
  x.deadline_us = cx_.node->wall_us() + cx_.config.patience_us;
  auto next = core::first_replicated(*cx_.view, cx_.me, x.place);
  auto is_replicated = next && first_key_of(*next) == first_key_of(x.place);
  if (is_replicated)
    next = core::first_replicated(*cx_.view, cx_.me, place_after(x.place));
  if (next)
    range.to = std::min(range.to, first_key_of(*next));
  rest.from = range.to;
  x.range = std::move(range);
  if (is_replicated) {
    auto key = x.range.from.substr(
      std::min(x.range.from.size(), storage::record_prefix_bytes));
    ask(std::move(x), key);
  } else {
    record_patch patch;
    patch.to = x.range.to;
    patch.is_complete = true;
    send_patch(x, std::move(patch));
  }
  return rest;
}

void damage_fetcher::ask(part x, const std::string& key) {
  auto slot = static_cast<uint16_t>(x.place.slot);
  auto sources = core::repair_sources(
    cx_.view->find_keyspace(x.place.keyspace)->at(slot), cx_.me);
  // A replacement waits for this replica, so this one cannot wait for the
  // member that it replaces.
  auto gone = std::remove_if(sources.begin(), sources.end(), [this](auto m) {
    return cx_.moves.gone.count(m) != 0;
  });
  x.pages.resize(static_cast<size_t>(sources.end() - gone));
  x.awaited = sources.size();
  sources.erase(gone, sources.end());
  if (sources.empty())
    return merge(x);
  for (auto m : sources)
    if (!cx_.may_ask(m))
      return;
  ++last_id_;
  for (auto m : sources) {
    replica_ops ops{caf::actor_cast<replica_asker_actor>(cx_.self), {}};
    auto& op = ops.ops.emplace_back();
    op.id = last_id_;
    op.background = true;
    op.epoch = cx_.view->id();
    op.deadline_us = x.deadline_us;
    op.keyspace = x.place.keyspace;
    op.slot = slot;
    op.key = key;
    op.body = replica_scan{{}, slot, cx_.config.page_bytes, false, true};
    cx_.self->send(slots_.link_to(m), std::move(ops));
  }
  parts_.emplace(last_id_, std::move(x));
}

void damage_fetcher::take(const replica_answers& answers) {
  if (parts_.empty())
    return;
  for (const auto& a : answers.answers) {
    auto i = parts_.find(a.id);
    if (i == parts_.end())
      continue;
    cx_.node->worker.counters.damage_fetched_bytes += a.bytes.size();
    std::optional<core::range_page> page;
    if (a.kind == answer_kind::page)
      page = core::decode_range_page(a.bytes.view());
    // A disk in doubt waits for this replica, so this one cannot wait for it.
    else if (a.code == errc::disk_lost)
      page.emplace();
    auto& x = i->second;
    if (page)
      x.pages.push_back(std::move(*page));
    x.watermark_ms = std::max(x.watermark_ms, a.stamp);
    if (x.pages.size() == x.awaited)
      merge(x);
    if (!page || x.pages.size() == x.awaited)
      parts_.erase(i);
  }
  pump();
}

void damage_fetcher::merge(const part& x) {
  const auto* ks = cx_.view->find_keyspace(x.place.keyspace);
  auto page
    = ks != nullptr ? core::merge_pages(x.pages, ks->policy) : std::nullopt;
  if (!page)
    return;
  auto prefix = first_key_of(x.place);
  record_patch patch;
  patch.to
    = page->end.empty() ? x.range.to : std::min(x.range.to, prefix + page->end);
  patch.is_complete = page->is_complete || ks->emptied_us > found_us_;
  for (auto& [key, bytes] : page->records)
    if (prefix + key < patch.to)
      patch.records.emplace(prefix + key, std::move(bytes));
  if (!patch.is_complete && x.range.state == storage::damage_state::found) {
    auto& lost = losses_[ks->name];
    lost.first_slot = std::min(lost.first_slot, x.place.slot);
    lost.last_slot = std::max(lost.last_slot, x.place.slot);
  }
  if (page->is_complete)
    for (const auto& reply : x.pages)
      if (!reply.is_complete)
        doubtful_keyspaces_.insert(ks->name);
  send_patch(x, std::move(patch));
}

void damage_fetcher::send_patch(const part& x, record_patch patch) {
  patch.from = x.range.from;
  patch.damage_number = x.range.number;
  patch.deadline_us = x.deadline_us;
  patch.watermark_ms = x.watermark_ms;
  auto has_good_copy = std::any_of(x.pages.begin(), x.pages.end(),
                                   std::mem_fn(&core::range_page::is_complete));
  if (!patch.is_complete)
    lost_keys_.try_emplace(x.range.shard, x.range.from);
  auto done
    = [this, rest = x.range, is_fetched = patch.is_complete && has_good_copy](
        const std::string& end) mutable {
        --open_patches_;
        if (!end.empty() && rest.from == rest.to)
          lost_keys_.erase(rest.shard);
        if (!end.empty() && is_fetched) {
          has_repaired_ = true;
          ++cx_.node->worker.counters.damage_repaired_ranges;
        }
        if (rest.from < end && end < rest.to) {
          rest.from = end;
          queue_.push_front(std::move(rest));
        }
        pump();
      };
  ++open_patches_;
  cx_.self
    ->request(cx_.with.shards[x.range.shard], shard_timeout, std::move(patch))
    .then(done, [this](const caf::error&) {
      --open_patches_;
    });
}

} // namespace covey
