#include "covey/actors/cluster/slot_fetcher.hpp"

#include "covey/actors/node/timeouts.hpp"
#include "covey/core/leaderless/quorums/scan_page.hpp"

namespace covey {

void slot_fetcher::adopt(view_ptr next) {
  auto continues = cx_.adopt(std::move(next));
  links_.resize(std::max(links_.size(), cx_.view->members()));
  for (auto m : cx_.view->renewed()) {
    disconnect(m);
    cx_.lost_disks.erase(m);
    slowed_.erase(m);
  }
  if (continues)
    compare(comparisons_);
  else
    restart();
}

void slot_fetcher::connect(core::member_index m, const replica_actor& link) {
  links_.at(m) = link;
  cx_.connected.insert(m);
  cx_.lost_disks.erase(m);
  if (copier_)
    copier_->look_again();
}

void slot_fetcher::disconnect(core::member_index m) {
  links_.at(m) = replica_actor{};
  cx_.connected.erase(m);
  if (copier_)
    copier_->lost(m, cx_.now_ms());
}

void slot_fetcher::see(liveness_ptr next) {
  cx_.liveness = std::move(next);
  for (auto i = cx_.lost_disks.begin(); i != cx_.lost_disks.end();)
    i = cx_.liveness->catching_up(*i) ? std::next(i) : cx_.lost_disks.erase(i);
  if (copier_)
    copier_->look_again();
}

/// Copies made for an earlier change are void, since they may have missed
/// writes.
void slot_fetcher::restart() {
  ++job_;
  copier_.reset();
  verified_ = {};
  pages_.clear();
  comparisons_.clear();
  pace_.restart();
  auto& shown = cx_.node->statistics.moves;
  shown.slots = shown.slots_done = 0;
  shown.records = shown.bytes = shown.stuck = 0;
  cx_.node->cluster.moves.partition_bytes = 0;
  if (cx_.view->change() == nullptr)
    return;
  if (cx_.gained.empty())
    return copy_all_but({});
  auto resume = [this, job = job_](const kept_rows& found) {
    if (job != job_)
      return;
    auto record = found.rows.empty()
                    ? std::nullopt
                    : core::decode_move_record(found.rows.front().second);
    auto known = record && record->since == cx_.view->change()->since;
    copy_all_but(known ? record->done : std::vector<core::group_slot>{});
  };
  cx_.self
    ->request(cx_.with.shards[0], row_timeout, kept_rows_query{{record_name}})
    .then(resume, [resume](const caf::error&) {
      // Copying everything again is always safe.
      resume({});
    });
}

void slot_fetcher::copy_all_but(const std::vector<core::group_slot>& recorded) {
  std::vector<core::group_slot> slots;
  for (const auto& [what, outgoing] : cx_.gained)
    if (verified_.add(what, recorded))
      slots.push_back(what);
  auto window = cx_.config.window;
  for (const auto& m : cx_.view->epoch().members)
    if (m.data_centre != cx_.node->me().data_centre)
      window = cx_.config.far_window;
  copier_.emplace(slots, cx_.copied_keyspaces, window, cx_.config.retry_ms);
  if (!cx_.gained.empty())
    cx_.node->log->info(
      "slot-mover: copying {} newly assigned slots ({} already copied)",
      slots.size(), verified_.done());
  publish();
}

void slot_fetcher::note_load(core::member_index m, bool asked,
                             uint32_t slowed) {
  if (asked)
    pace_.asked(cx_.now_ms());
  auto& last = slowed_.emplace(m, slowed).first->second;
  if (std::exchange(last, slowed) != slowed)
    pace_.slowed(cx_.now_ms());
}

void slot_fetcher::adjust_rate() {
  auto& x = cx_.node->cluster.moves;
  x.asked = clients_.look(cx_.node->worker.operations());
  note_load(cx_.node->self, x.asked, x.slowed);
  auto set = uint64_t{x.set_mb_per_s} << 20;
  pace_.limit(set != 0 ? set : cx_.config.busy_bytes_per_s.get(),
              set != 0 ? set : cx_.config.bytes_per_s.get());
  busy_ = pace_.beside_requests(cx_.now_ms());
  auto rate = pace_.rate(cx_.now_ms());
  cx_.node->statistics.moves.bytes_per_s = rate;
  budget_.set_rate(rate);
}

void slot_fetcher::tick() {
  adjust_rate();
  if (!copier_)
    return;
  // A lost response must not hold up its slot.
  for (auto i = pages_.begin(); i != pages_.end();)
    if (auto at = i++; cx_.now_ms() >= at->second.asked_ms
                                         + 2 * cx_.config.patience_us / 1000) {
      copier_->failed(at->second.ticket, cx_.now_ms());
      pages_.erase(at);
    }
  pump();
  save();
  publish();
}

void slot_fetcher::pump() {
  if (!copier_ || copier_->finished())
    return;
  auto find = [this](const core::group_slot& what) {
    return cx_.sources_of(what, cx_.node->disk.doubt.is_raised());
  };
  // A full disk copies nothing, but a lower replication factor needs only
  // comparisons, and frees space.
  size_t max_pages = cx_.node->disk.full ? 0 : 1;
  // One page at a time, so that the budget is checked before each.
  while (budget_.open(cx_.now_ms() * 1000)) {
    auto work = copier_->next(cx_.now_ms(), find, max_pages);
    comparisons fresh;
    for (const auto& x : work.comparisons)
      fresh[{x.what.group, x.with, x.what.slot}] = x.ticket;
    compare(fresh);
    if (work.pages.empty())
      break;
    read(work.pages.front());
  }
}

void slot_fetcher::compare(const comparisons& what) {
  core::slots_by_peer slots;
  for (const auto& [key, ticket] : what) {
    auto [group, peer, slot] = key;
    slots[{group, peer}].push_back(slot);
    comparisons_[key] = ticket;
  }
  cx_.request_repair(slots, false);
}

void slot_fetcher::read(const core::slot_copier::page& what) {
  replica_ops ops{caf::actor_cast<replica_asker_actor>(cx_.self), {}};
  auto& op = ops.ops.emplace_back();
  op.id = ++last_op_;
  auto& scan = op.emplace<replica_scan>();
  op.background = true;
  // The source responds only once it has this epoch. From then on it refuses
  // writes that were planned earlier, so this node misses none.
  op.epoch = cx_.view->id();
  op.deadline_us = cx_.node->wall_us() + cx_.config.patience_us;
  op.keyspace = what.keyspace;
  op.slot = scan.last_slot = what.what.slot;
  op.key = what.after;
  scan.max_bytes = busy_ ? cx_.config.busy_page_bytes : cx_.config.page_bytes;
  auto guess = average_page_bytes_ == 0 ? scan.max_bytes : average_page_bytes_;
  budget_.take(guess);
  pages_[op.id]
    = {what, guess, cx_.now_ms(), op.deadline_us + cx_.config.patience_us};
  cx_.self->send(links_[what.from], std::move(ops));
}

void slot_fetcher::take(replica_answers& answers) {
  for (auto& a : answers.answers) {
    auto at = pages_.upper_bound(a.id);
    if (at == pages_.begin())
      continue;
    auto& [first, x] = *--at;
    if (a.id >= first + std::max(x.writes, 1U))
      continue;
    if (x.writes == 0) {
      write(std::move(pages_.extract(at).mapped()), a);
      continue;
    }
    // A record that has been purged meanwhile is not needed.
    x.failed |= a.kind != answer_kind::durable && a.code != errc::outdated;
    if (--x.open > 0)
      continue;
    if (x.failed)
      copier_->failed(x.ticket, cx_.now_ms());
    else
      copier_->stored(x.ticket, x.after, x.writes, x.bytes);
    pages_.erase(at);
  }
  pump();
}

/// Merges the source's response through this node's own storage shard.
void slot_fetcher::write(page x, const replica_answer& a) {
  if (a.kind == answer_kind::page)
    note_load(x.from, a.asked, a.slowed);
  if (a.code == errc::disk_lost) {
    cx_.lost_disks.insert(x.from);
    copier_->lost(x.from, cx_.now_ms());
  }
  auto found = a.kind == answer_kind::page ? core::decode_page(a.bytes.view())
                                           : std::nullopt;
  auto slot = x.what.slot;
  if (!found || (found->next_slot == slot && found->next_after_key.empty()))
    return copier_->failed(x.ticket, cx_.now_ms());
  // Corrects the guess.
  budget_.take(a.bytes.size() - x.bytes);
  x.bytes = a.bytes.size();
  auto& average = average_page_bytes_;
  average = average == 0 ? x.bytes : (7 * average + x.bytes) / 8;
  cx_.node->cluster.moves.carried += x.bytes;
  x.after = found->next_slot == slot ? std::string{found->next_after_key} : "";
  if (found->rows.empty())
    return copier_->stored(x.ticket, x.after, 0, x.bytes);
  replica_ops ops{caf::actor_cast<replica_asker_actor>(cx_.self), {}};
  for (const auto& [key, record] : found->rows) {
    auto& op = ops.ops.emplace_back();
    op.id = ++last_op_;
    op.background = true;
    op.epoch = cx_.view->id();
    op.deadline_us
      = std::min(x.deadline_us, cx_.node->wall_us() + cx_.config.patience_us);
    op.keyspace = x.keyspace;
    op.slot = slot;
    op.key.assign(key);
    op.emplace<replica_write>().record = std::string{record};
  }
  x.writes = x.open = static_cast<uint32_t>(ops.ops.size());
  x.asked_ms = cx_.now_ms();
  pages_.emplace(ops.ops.front().id, std::move(x));
  cx_.self->send(cx_.with.replicas[core::shard_of(slot, cx_.node->shards)],
                 std::move(ops));
}

void slot_fetcher::take(const slots_compared& what) {
  if (!what.gives)
    for (auto slot : what.slots)
      if (auto x = comparisons_.extract({what.group, what.peer, slot});
          x && copier_->compared(x.mapped(), true, cx_.now_ms()))
        verified_.finish({what.group, slot});
  pump();
}

void slot_fetcher::save() {
  auto record = verified_.begin_save(
    cx_.view->change()->since, cx_.now_ms() >= saved_ms_ + cx_.config.save_ms);
  if (!record)
    return;
  saved_ms_ = cx_.now_ms();
  auto end = [this, job = job_](bool written) {
    if (job != job_)
      return;
    verified_.end_save(written);
    publish();
  };
  cx_.self
    ->request(cx_.with.shards[0], row_timeout,
              kept_rows{{{record_name, core::encode(*record)}}})
    .then(end, [end](const caf::error&) {
      end(false);
    });
}

void slot_fetcher::publish() {
  const auto& node = *cx_.node;
  auto so_far = copier_->so_far();
  auto& shown = node.statistics.moves;
  shown.slots = static_cast<uint32_t>(cx_.gained.size());
  shown.slots_done = static_cast<uint32_t>(verified_.done());
  shown.records = so_far.records;
  shown.bytes = so_far.bytes;
  shown.stuck = so_far.stuck;
  auto since = cx_.view->change()->since;
  if (!verified_.is_complete() || node.cluster.moves.copied == since.number)
    return;
  // A leaving node must first replay its hints, which every shard must report.
  auto has_hints = [](const kept_hints& hints) {
    return hints.rows != 0;
  };
  const auto& ages = node.disk.oldest_hint_ms;
  const auto& hints = node.disk.hints;
  for (const auto& c : cx_.view->epoch().changes)
    if (c.kind == core::change_kind::leave && c.member == node.me().id
        && c.since == since
        && (std::count(ages.begin(), ages.end(), uint64_t{0}) != 0
            || std::any_of(hints.begin(), hints.end(), has_hints)))
      return;
  node.cluster.moves.copied = since.number;
  if (!cx_.gained.empty())
    node.log->info("slot-mover: finished copying {} slots: {} records, {} kB",
                   cx_.gained.size(), so_far.records, so_far.bytes / 1024);
}

} // namespace covey
