#include "covey/actors/repair/hint_store.hpp"

#include "covey/actors/node/clock_ms.hpp"
#include "covey/actors/node/disk_trust.hpp"
#include "covey/actors/node/timeouts.hpp"

#include <algorithm>
#include <map>

namespace covey {

namespace {

/// Rounds without a hint for others than its target, after which there is none
/// until the next epoch: a write of the epoch before may still be under way
/// during the first.
constexpr uint32_t clean_looks = 2;
/// Members that a tick checks for new hints.
constexpr size_t members_per_tick = 64;

/// Of an operation: member, page and row.
uint64_t operation_id(core::member_index m, uint32_t page, size_t row) {
  return uint64_t{m} << 48 | uint64_t{page & 0xffff} << 32
         | static_cast<uint32_t>(row);
}

} // namespace

uint64_t hint_store_state::now_ms() const {
  return clock_ms(self->clock());
}

void hint_store_state::up(core::member_index m, const replica_actor& link) {
  auto& x = transfers_.at(m);
  x.link = link;
  x.refuses_until_ms = 0;
  x.not_before_ms = 0;
  go_on(m);
}

void hint_store_state::down(core::member_index m) {
  transfers_.at(m).link = replica_actor{};
  drop_page(m);
}

void hint_store_state::drop_page(core::member_index m) {
  auto& x = transfers_[m];
  ++x.page;
  x.rows.clear();
  x.open = 0;
  x.reading = false;
  x.shard = 0;
  x.after.clear();
}

/// An answer that is lost on the way must not hold up those after it.
void hint_store_state::give_up_late(core::member_index m) {
  auto& x = transfers_[m];
  if (x.open == 0 || now_ms() < x.sent_ms + 2 * config.patience_us / 1000)
    return;
  drop_page(m);
  x.failed = true;
  end_round(m);
}

core::token_bucket* hint_store_state::far_budget(core::member_index m) {
  const auto& there = view->at(m).data_centre;
  auto rate = config.far_bytes_per_s.get();
  if (rate == 0 || there == node->me().data_centre)
    return nullptr;
  auto& budget = far_budgets_.try_emplace(there, rate).first->second;
  budget.set_rate(rate);
  return &budget;
}

void hint_store_state::go_on(core::member_index m) {
  if (!may_go_on(m) || !budget_.open(now_ms() * 1000))
    return;
  if (auto* far = far_budget(m); far != nullptr && !far->open(now_ms() * 1000))
    return;
  auto& x = transfers_[m];
  if (x.shard == 0 && x.after.empty()) {
    x.failed = x.strays = x.waits = false;
    x.started_ms = now_ms();
    x.handed_over = x.handed_to_others = x.bytes = 0;
  }
  x.reading = true;
  ask_shard(m, busy_ ? config.busy_page_bytes : config.page_bytes);
}

void hint_store_state::ask_shard(core::member_index m, uint32_t max_bytes) {
  auto& x = transfers_[m];
  hint_query query;
  query.target = view->at(m).id;
  query.after = x.after;
  query.max_bytes = max_bytes;
  // The records must not be older when they are taken than anybody expects,
  // whatever this process waits for in between.
  x.deadline_us = node->wall_us() + 2 * config.patience_us;
  auto page = x.page;
  self->request(shards[x.shard], shard_timeout, std::move(query))
    .then(
      [this, m, page](hint_page& found) {
        if (transfers_[m].page == page)
          send_page(m, found);
      },
      [this, m, page](const caf::error&) {
        if (transfers_[m].page == page)
          transfers_[m].reading = false;
      });
}

void hint_store_state::send_page(core::member_index m, hint_page& page) {
  auto& x = transfers_[m];
  x.reading = false;
  x.next = std::move(page.next);
  ++x.page;
  x.rows.clear();
  x.open = 0;
  std::map<core::member_index, std::vector<replica_op>> ops;
  for (auto& found : page.rows) {
    auto to = takers_of(m, found);
    x.rows.push_back(
      {std::move(found.row), found.version, 0, 0, to.needed, to.stray});
    replica_op op;
    op.id = operation_id(m, x.page, x.rows.size() - 1);
    op.epoch = view->id();
    op.deadline_us
      = std::min(x.deadline_us, node->wall_us() + config.patience_us);
    op.background = true;
    op.keyspace = found.keyspace;
    op.slot = found.slot;
    op.key = found.key;
    auto& write = op.emplace<replica_write>();
    write.record = std::move(found.record);
    write.watermark_ms = offered_watermark(node->disk, 0);
    // It names a record that is gone: nothing is owed.
    if (op.payload().empty()) {
      x.rows.back().durable = x.rows.back().needed = 1;
      continue;
    }
    x.strays = x.strays || to.stray;
    auto size = op.key.size() + op.payload().size();
    // It was read, whether it can be sent or not.
    budget_.take(size * std::max<size_t>(1, to.members.size()));
    if (auto* far = far_budget(m))
      far->take(size);
    x.bytes += size * to.members.size();
    x.open += x.rows.back().open = static_cast<uint32_t>(to.members.size());
    for (auto member : to.members)
      ops[member].push_back(op);
  }
  x.sent_ms = now_ms();
  for (auto& [member, some] : ops)
    send(member, std::move(some));
  if (x.open == 0)
    page_done(m);
}

void hint_store_state::on_answers(replica_answers& answers) {
  for (auto& a : answers.answers) {
    auto m = static_cast<core::member_index>(a.id >> 48);
    auto i = static_cast<uint32_t>(a.id);
    if (m >= transfers_.size())
      continue;
    auto& x = transfers_[m];
    if ((x.page & 0xffff) != (a.id >> 32 & 0xffff) || i >= x.rows.size()
        || x.rows[i].open == 0)
      continue;
    auto& row = x.rows[i];
    // Who has purged the key since is owed nothing.
    auto durable = a.kind == answer_kind::durable || a.code == errc::outdated;
    --row.open;
    row.durable += durable ? 1 : 0;
    if (!durable && answers.from < transfers_.size())
      transfers_[answers.from].refuses_until_ms
        = now_ms() + 2 * config.retry_max_ms;
    if (--x.open == 0)
      page_done(m);
  }
}

void hint_store_state::page_done(core::member_index m) {
  auto& x = transfers_[m];
  hint_removal done;
  done.target = view->at(m).id;
  for (auto& row : x.rows) {
    auto waits = row.needed == 0 && !row.stray;
    if (waits) {
      x.waits = true;
      continue;
    }
    if (row.needed == 0 || row.durable < row.needed) {
      x.failed = true;
      continue;
    }
    x.handed_to_others += row.stray ? 1 : 0;
    done.rows.emplace_back(std::move(row.name), row.version);
  }
  x.rows.clear();
  node->worker.counters.hints_replayed += done.rows.size();
  x.handed_over += done.rows.size();
  if (!done.rows.empty())
    self->send(shards[x.shard], std::move(done));
  next_page(m);
}

void hint_store_state::next_page(core::member_index m) {
  auto& x = transfers_[m];
  x.after = std::move(x.next);
  x.next.clear();
  if (x.after.empty() && ++x.shard == shards.size())
    end_round(m);
  else
    go_on(m);
}

void hint_store_state::end_round(core::member_index m) {
  auto& x = transfers_[m];
  x.shard = 0;
  auto ms = now_ms() - x.started_ms;
  if (x.handed_over > 0)
    node->log->info("hint-store: replayed {} hints for {} ({} of them to other "
                    "replicas), {} kB in {} ms",
                    x.handed_over, view->at(m).name, x.handed_to_others,
                    x.bytes / 1024, ms);
  if (!x.failed && !x.waits)
    x.waiting.handed_over(x.started_ms);
  // Removals may be under way still: what is left is looked at a little later.
  if (!x.failed)
    x.wait.reset();
  auto jitter = uint64_t{m} * 0x9e3779b97f4a7c15ull;
  auto next_ms
    = now_ms() + (x.failed ? x.wait.next(jitter) : config.retry_min_ms);
  // A target that could not be asked need not wait once it is back.
  x.not_before_ms = reachable(m) ? next_ms : 0;
  plan_look(m, next_ms);
}

/// Of whomever they are for.
uint64_t hint_store_state::oldest_of_all_ms() const {
  uint64_t oldest = UINT64_MAX;
  for (const uint64_t since : node->disk.oldest_hint_ms)
    oldest = std::min(oldest, since);
  auto date_ms = node->date_us() / 1000;
  auto age = date_ms - std::min(date_ms, oldest);
  return oldest == 0 ? 0 : now_ms() - std::min(now_ms() - 1, age);
}

void hint_store_state::tell_age(core::member_index m, uint64_t oldest_ms) {
  auto& x = transfers_[m].waiting;
  auto now = now_ms();
  // A new hint may have waited since the last tick that looked at the member.
  auto visited_ms = transfers_[m].visited_ms;
  x.look(node->disk.hints[m].rows > 0,
         visited_ms < last_tick_ms_ ? visited_ms : now, oldest_ms);
  node->disk.hints[m].since_ms
    = x.since_ms() == 0 ? 0 : node->wall_us() / 1000 - (now - x.since_ms());
}

void hint_store_state::sweep(core::member_index m) {
  auto& x = transfers_[m];
  auto due = x.last_sweep_ms + config.sweep_ms <= now_ms();
  if (!due || x.reading || x.open > 0 || node->disk.hints[m].rows == 0)
    return;
  x.last_sweep_ms = now_ms();
  for (uint32_t shard = 0; shard < shards.size(); ++shard)
    sweep_shard(m, shard, {});
}

/// Asks for no records: rows that are too old go while they are passed.
void hint_store_state::sweep_shard(core::member_index m, uint32_t shard,
                                   std::string after) {
  hint_query query;
  query.target = view->at(m).id;
  query.after = std::move(after);
  self->request(shards[shard], shard_timeout, std::move(query))
    .then(
      [this, m, shard](hint_page& page) {
        if (!page.next.empty())
          sweep_shard(m, shard, std::move(page.next));
      },
      // The next sweep starts anew.
      [](const caf::error&) {});
}

void hint_store_state::tick() {
  busy_ = clients_.look(node->worker.operations());
  auto rate = busy_ ? config.busy_bytes_per_s.get() : config.bytes_per_s.get();
  budget_.set_rate(rate);
  auto oldest = oldest_of_all_ms();
  auto now = now_ms();
  for (size_t i = 0; i < std::min(members_per_tick, transfers_.size()); ++i) {
    auto m
      = static_cast<core::member_index>(next_member_++ % transfers_.size());
    if (m != node->self)
      active_.insert(m);
  }
  for (auto i = active_.begin(); i != active_.end();) {
    auto m = *i;
    give_up_late(m);
    go_on(m);
    tell_age(m, oldest);
    sweep(m);
    transfers_[m].visited_ms = now;
    auto is_idle = node->disk.hints[m].rows == 0 && transfers_[m].open == 0;
    i = is_idle ? active_.erase(i) : std::next(i);
  }
  last_tick_ms_ = now;
}

hint_store_state::transfer hint_store_state::new_transfer(uint32_t page) const {
  transfer result;
  result.page = page;
  result.wait = core::backoff{config.retry_min_ms, config.retry_max_ms};
  return result;
}

void hint_store_state::adopt(view_ptr next) {
  view = std::move(next);
  for (auto m : view->renewed())
    if (m < transfers_.size())
      transfers_[m] = new_transfer(transfers_[m].page);
  while (transfers_.size() < view->members())
    transfers_.push_back(new_transfer(0));
  for (core::member_index m = 0; m < view->members(); ++m) {
    auto& x = transfers_[m];
    // What was passed under the epoch before has to be looked at again.
    drop_page(m);
    x.looks = clean_looks;
    x.look_at_ms = 0;
    if (view->at(m).state == core::member_state::removed)
      x.link = replica_actor{};
  }
}

hint_store_actor::behavior_type
hint_store(loop_pointer<hint_store_actor, hint_store_state> self,
           const hint_store_config& config, const node_context_ptr& node,
           const std::vector<storage_shard_actor>& shards) {
  auto& st = self->state;
  st.config = config;
  st.node = node;
  st.shards = shards;
  st.adopt(node->newest_view());
  st.budget_ = core::token_bucket{config.bytes_per_s};
  return {
    [&st](replica_answers& answers) {
      st.on_answers(answers);
    },
    [&st](peer_up_atom, uint16_t member, const replica_actor& link) {
      st.up(member, link);
    },
    [&st](peer_down_atom, uint16_t member) {
      st.down(member);
    },
    [&st](liveness_atom, liveness_ptr& liveness) {
      st.liveness = std::move(liveness);
    },
    [&st](view_atom, view_ptr& next) {
      st.adopt(std::move(next));
    },
    [&st](tick_atom) {
      st.tick();
    },
  };
}

} // namespace covey
