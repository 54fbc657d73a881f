// The slot mover's copying of the slots that this node gains.

#include "covey/actors/cluster/slot_mover.hpp"
#include "covey/actors/node/timeouts.hpp"
#include "covey/core/cluster/rebalancing/move_record.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/core/leaderless/quorums/scan_page.hpp"

#include <algorithm>

namespace covey {

/// What was copied for an earlier change counts no more: it may have changed
/// behind this node's back.
void slot_mover_state::start() {
  ++job_;
  copier_.reset();
  pages_.clear();
  comparisons_.clear();
  gained_.clear();
  done_.clear();
  saved_ = 0;
  saving_ = false;
  pace_.restart();
  auto& shown = node->statistics.moves;
  shown.slots = 0;
  shown.slots_done = 0;
  shown.records = 0;
  shown.bytes = 0;
  shown.stuck = 0;
  if (view->change() == nullptr)
    return;
  for (const auto& [group, moves] : moves_.by_group)
    for (const auto& x : moves)
      if (x.to == node->self)
        gained_[{group, x.slot}] = x.displaced;
  if (auto own = moves_.handovers.find(node->self);
      own != moves_.handovers.end())
    for (const auto& [what, from] : own->second)
      gained_.try_emplace(what);
  if (gained_.empty()) {
    copy_all_but({});
    return;
  }
  auto job = job_;
  auto failed = [this, job](const caf::error&) {
    // Then all is copied, which is never wrong.
    if (job == job_)
      copy_all_but({});
  };
  self
    ->request(with.shards.front(), row_timeout, kept_rows_query{{record_name}})
    .then(
      [this, job](const kept_rows& found) {
        if (job != job_)
          return;
        auto record = found.rows.empty()
                        ? std::nullopt
                        : core::decode_move_record(found.rows.front().second);
        auto known = record && record->since == change().since;
        copy_all_but(known ? record->done : std::vector<group_slot>{});
      },
      failed);
}

void slot_mover_state::copy_all_but(const std::vector<group_slot>& done) {
  std::vector<group_slot> slots;
  for (const auto& [what, displaced] : gained_)
    if (std::binary_search(done.begin(), done.end(), what))
      done_.push_back(what);
    else
      slots.push_back(what);
  saved_ = done_.size();
  std::map<uint32_t, std::vector<uint32_t>> keyspaces;
  for (const auto& ks : view->keyspaces())
    keyspaces[ks.group].push_back(ks.id);
  const auto& members = view->epoch().members;
  auto far = std::any_of(members.begin(), members.end(), [this](const auto& m) {
    return m.data_centre != node->me().data_centre;
  });
  copier_.emplace(slots, std::move(keyspaces),
                  far ? config.far_window : config.window, config.retry_ms);
  if (!gained_.empty())
    node->log->info(
      "slot-mover: copying {} newly assigned slots ({} already copied)",
      slots.size(), done_.size());
  publish();
}

void slot_mover_state::pump() {
  if (!copier_ || copier_->finished())
    return;
  auto find = [this](const group_slot& what) {
    return sources_of(what);
  };
  // A full disk copies nothing, but a lower replication factor needs only
  // comparisons, and frees space.
  size_t max_pages = node->disk.full ? 0 : 1;
  // One page at a time, so that the budget is looked at before each.
  while (budget_.open(now_ms() * 1000)) {
    auto work = copier_->next(now_ms(), find, max_pages);
    std::vector<comparison> fresh;
    for (const auto& x : work.comparisons) {
      fresh.emplace_back(x.what.group, x.with, x.what.slot);
      comparisons_[fresh.back()] = x.ticket;
    }
    compare(fresh);
    if (work.pages.empty())
      break;
    read(work.pages.front());
  }
}

void slot_mover_state::compare(const std::vector<comparison>& what) {
  std::map<std::pair<uint32_t, core::member_index>, std::vector<uint16_t>>
    wishes;
  for (const auto& [group, peer, slot] : what)
    wishes[{group, peer}].push_back(slot);
  for (auto& [at, slots] : wishes) {
    std::sort(slots.begin(), slots.end());
    self->send(with.repairs, caf::actor_cast<comparison_asker_actor>(self),
               comparison_wish{at.second, at.first, std::move(slots), false});
  }
}

void slot_mover_state::read(const core::slot_copier::page& what) {
  page x;
  x.what = what;
  x.asked_ms = now_ms();
  replica_op op;
  op.id = ++last_op_;
  auto& scan = op.emplace<replica_scan>();
  op.background = true;
  // A source that does not know this epoch answers once it does: from then on
  // it takes no write that was planned before, and this node is given all.
  op.epoch = view->id();
  op.deadline_us = node->wall_us() + config.patience_us;
  op.keyspace = what.keyspace;
  op.slot = scan.last_slot = what.what.slot;
  op.key = what.after;
  scan.max_bytes = busy_ ? config.busy_page_bytes : config.page_bytes;
  // Its size is known once it is here; until then it is like those before.
  x.bytes = usual_page_ == 0 ? scan.max_bytes : usual_page_;
  budget_.take(x.bytes);
  x.deadline_us = node->wall_us() + 2 * config.patience_us;
  pages_.emplace(op.id, std::move(x));
  replica_ops ops{caf::actor_cast<replica_asker_actor>(self), {}};
  ops.ops.push_back(std::move(op));
  self->send(links_[what.from], std::move(ops));
}

void slot_mover_state::on_answers(replica_answers& answers) {
  for (auto& a : answers.answers) {
    auto at = pages_.upper_bound(a.id);
    if (at == pages_.begin())
      continue;
    --at;
    auto& x = at->second;
    if (a.id >= at->first + x.operations || x.open == 0)
      continue;
    if (!x.writing) {
      auto read = std::move(x);
      pages_.erase(at);
      if (a.kind == answer_kind::page)
        heed(read.what.from, a.asked, a.slowed);
      if (a.code == errc::disk_lost && copier_) {
        lost_.insert(read.what.from);
        copier_->lost(read.what.from, now_ms());
      }
      if (a.kind == answer_kind::page)
        write(std::move(read), a.bytes.view());
      else if (copier_)
        copier_->failed(read.what.ticket, now_ms());
      continue;
    }
    // What was purged meanwhile is not needed.
    x.failed = x.failed
               || (a.kind != answer_kind::durable && a.code != errc::outdated);
    if (--x.open == 0)
      close(at);
  }
  pump();
}

/// Through this node's own replicas and the ordinary merge.
void slot_mover_state::write(page x, std::string_view bytes) {
  auto found = core::decode_page(bytes);
  auto slot = x.what.what.slot;
  if (!found || (found->next_slot == slot && found->next_after_key.empty())) {
    copier_->failed(x.what.ticket, now_ms());
    return;
  }
  // The guess is put right.
  budget_.take(bytes.size() - x.bytes);
  x.bytes = bytes.size();
  usual_page_ = usual_page_ == 0 ? x.bytes : (7 * usual_page_ + x.bytes) / 8;
  node->cluster.moves.carried += x.bytes;
  x.next = found->next_slot == slot ? std::string{found->next_after_key}
                                    : std::string{};
  if (found->rows.empty()) {
    copier_->stored(x.what.ticket, x.next, 0, x.bytes);
    return;
  }
  replica_ops ops{caf::actor_cast<replica_asker_actor>(self), {}};
  for (const auto& [key, record] : found->rows) {
    replica_op op;
    op.id = ++last_op_;
    op.background = true;
    op.epoch = view->id();
    op.deadline_us
      = std::min(x.deadline_us, node->wall_us() + config.patience_us);
    op.keyspace = x.what.keyspace;
    op.slot = slot;
    op.key.assign(key);
    op.emplace<replica_write>().record = std::string{record};
    ops.ops.push_back(std::move(op));
  }
  x.operations = x.open = static_cast<uint32_t>(ops.ops.size());
  x.writing = true;
  x.asked_ms = now_ms();
  pages_.emplace(ops.ops.front().id, std::move(x));
  self->send(with.replicas[core::shard_of(slot, node->shards)], std::move(ops));
}

void slot_mover_state::close(pages::iterator at) {
  auto x = std::move(at->second);
  pages_.erase(at);
  if (x.failed) {
    copier_->failed(x.what.ticket, now_ms());
    return;
  }
  copier_->stored(x.what.ticket, x.next, x.operations, x.bytes);
}

/// An answer that is lost on the way must not hold up its slot.
void slot_mover_state::sweep() {
  auto patience_ms = 2 * config.patience_us / 1000;
  for (auto i = pages_.begin(); i != pages_.end();) {
    if (now_ms() < i->second.asked_ms + patience_ms) {
      ++i;
      continue;
    }
    copier_->failed(i->second.what.ticket, now_ms());
    i = pages_.erase(i);
  }
}

void slot_mover_state::on_compared(const slots_compared& what) {
  for (auto slot : what.slots) {
    if (what.gives) {
      // Not one of an epoch that has passed.
      if (leavings_.count({what.group, slot}) != 0)
        removals_.push_back({what.group, slot});
      continue;
    }
    auto i = comparisons_.find({what.group, what.peer, slot});
    if (i == comparisons_.end())
      continue;
    auto ticket = i->second;
    comparisons_.erase(i);
    if (copier_ && copier_->compared(ticket, true, now_ms()))
      done_.push_back({what.group, slot});
  }
  pump();
}

void slot_mover_state::save() {
  auto due
    = done_.size() == gained_.size() || now_ms() >= saved_ms_ + config.save_ms;
  if (!copier_ || saving_ || saved_ == done_.size() || !due)
    return;
  saving_ = true;
  saved_ms_ = now_ms();
  std::sort(done_.begin(), done_.end());
  auto end = [this, job = job_, n = done_.size()](bool saved) {
    if (job != job_)
      return;
    saving_ = false;
    if (saved)
      saved_ = n;
    publish();
  };
  auto bytes = core::encode(core::move_record{change().since, done_});
  self
    ->request(with.shards.front(), row_timeout,
              kept_rows{{{record_name, std::move(bytes)}}})
    .then(end, [end](const caf::error&) {
      end(false);
    });
}

void slot_mover_state::publish() {
  if (!copier_)
    return;
  auto progress = copier_->so_far();
  auto& shown = node->statistics.moves;
  shown.slots = static_cast<uint32_t>(gained_.size());
  shown.slots_done = static_cast<uint32_t>(done_.size());
  shown.records = progress.records;
  shown.bytes = progress.bytes;
  shown.stuck = progress.stuck;
  auto all = saved_ == gained_.size();
  // Who leaves takes nothing with it that others lack.
  const auto& changes = view->epoch().changes;
  auto is_own_leave = [this](const core::member_change& c) {
    return c.kind == core::change_kind::leave && c.member == node->me().id
           && c.since == change().since;
  };
  if (all && std::any_of(changes.begin(), changes.end(), is_own_leave))
    // Known once all shards have told of theirs.
    all = std::none_of(node->disk.oldest_hint_ms.begin(),
                       node->disk.oldest_hint_ms.end(),
                       [](uint64_t since) {
                         return since == 0;
                       })
          && std::all_of(node->disk.hints.begin(), node->disk.hints.end(),
                         [](const kept_hints& hints) {
                           return hints.rows == 0;
                         });
  if (!all || node->cluster.moves.copied == change().since.number)
    return;
  node->cluster.moves.copied = change().since.number;
  if (!gained_.empty())
    node->log->info("slot-mover: finished copying {} slots: {} records, {} kB",
                    gained_.size(), progress.records, progress.bytes / 1024);
}

} // namespace covey
