#include "covey/core/dynamodb/gateway/poller.hpp"

#include <algorithm>

namespace covey::core::dynamodb {

namespace {

/// The pause is between one and two times this, so that nodes take turns.
constexpr uint64_t min_pause_ms = 500;
constexpr size_t max_polls_per_round = 32;
/// Otherwise tables whose items are written long after their TTL would always
/// come first.
constexpr uint64_t max_precedence_ms = 5000;

} // namespace

void poller::run() {
  auto starts = data_.partition_starts();
  sum_backlogs(starts);
  streams_.set_lacks_room(total_.lacks_room);
  for (size_t i = 0; i < std::min(starts.size(), max_polls_per_round); ++i)
    poll(starts[next_partition_++ % starts.size()]);
  data_.after(min_pause_ms + data_.random() % min_pause_ms, [this] {
    run();
  });
}

void poller::sum_backlogs(const std::vector<std::string>& starts) {
  total_ = {};
  for (auto i = backlogs_.begin(); i != backlogs_.end();) {
    if (!std::binary_search(starts.begin(), starts.end(), i->first)) {
      i = backlogs_.erase(i);
      continue;
    }
    const auto& x = (i++)->second;
    total_ = {std::max(total_.delivery_lag_ms, x.delivery_lag_ms),
              std::max(total_.expiry_lag_ms, x.expiry_lag_ms),
              total_.tables_with_jobs + x.tables_with_jobs,
              total_.lacks_room || x.lacks_room};
  }
}

void poller::poll(const std::string& start) {
  if (!polled_.insert(start).second)
    return;
  auto on_reply = [this, start](byte_reader reply) {
    polled_.erase(start);
    auto found = start_work(start, reply);
    backlogs_[start] = found;
  };
  auto on_failure = [this, start](const request_failure&) {
    polled_.erase(start);
    // Closed streams must not be dropped for an outdated reason.
    backlogs_[start].lacks_room = false;
    ++failures_;
  };
  auto call = begin_call(call_kind::poll, start);
  arguments_of(call).u8(extended_reply);
  send_call(data_, std::move(call), false, with_reply(on_reply, on_failure));
}

work_backlog poller::start_work(const std::string& start, byte_reader reply) {
  work_backlog result;
  auto is_extended = take_extension(reply);
  result.lacks_room = is_extended && reply.u8() != 0;
  while (reply.ok() && reply.remaining() > 0) {
    auto what = static_cast<work_mark::kind>(reply.u8());
    std::string key{reply.bytes()};
    auto overdue_ms = is_extended ? reply.varint() : 0;
    auto table = table_of_key(key);
    switch (what) {
      case work_mark::kind::delivery:
        result.delivery_lag_ms = std::max(result.delivery_lag_ms, overdue_ms);
        start_deliveries(key);
        break;
      case work_mark::kind::expiry:
        result.expiry_lag_ms = std::max(result.expiry_lag_ms, overdue_ms);
        if (expiring_.emplace(start, table).second)
          queue_expiry({{start, table}, key}, overdue_ms);
        break;
      case work_mark::kind::job:
        ++result.tables_with_jobs;
        jobs_.run(table);
        break;
      case work_mark::kind::grown_stream:
        streams_.trim(table);
        break;
    }
  }
  return result;
}

void poller::start_deliveries(const std::string& key) {
  tables_.load(
    table_of_key(key), 0,
    [this, key](const table_ptr& table) {
      // A restore brings the table after its data.
      if (table)
        deliveries_.notify(table, key);
    },
    [](const request_failure&) {});
}

void poller::queue_expiry(const expiry& x, uint64_t overdue_ms) {
  expiries_.add(data_.date_ms() - std::min(overdue_ms, max_precedence_ms),
                [this, x](const work_queue::turn_end& end_turn) {
                  if (x.table)
                    return expire(x, end_turn);
                  load_and_expire(x, end_turn);
                });
}

void poller::load_and_expire(const expiry& x,
                             const work_queue::turn_end& end_turn) {
  auto give_up = [this, id = x.id, end_turn] {
    expiring_.erase(id);
    end_turn();
  };
  tables_.load(
    x.id.second, 0,
    [this, x, end_turn, give_up](const table_ptr& table) {
      if (!table || table->schema.is_deleted)
        return give_up();
      expire({x.id, x.key, table}, end_turn);
    },
    [give_up](const request_failure&) {
      give_up();
    });
}

void poller::expire(const expiry& x, const work_queue::turn_end& end_turn) {
  // A table whose deliveries are stuck must not keep its turn.
  auto on_reply = [this, x, end_turn](byte_reader reply) {
    expired_items_ += reply.varint();
    end_turn();
    flush_expired(x, reply.u8() != 0);
  };
  auto on_failure
    = [this, id = x.id, end_turn](const request_failure& failure) {
        failures_ += is_refusal(failure, refusal::outdated) ? 0 : 1;
        expiring_.erase(id);
        end_turn();
      };
  tables_.run({begin_call(call_kind::expire, x.key, x.table.get())}, {x.table},
              true, {}, with_reply(on_reply, on_failure));
}

void poller::flush_expired(const expiry& x, bool has_more) {
  deliveries_.flush_partition(
    x.table, x.key,
    [this, x, has_more](const std::string&) {
      if (has_more)
        return queue_expiry(x, 0);
      expiring_.erase(x.id);
    },
    [this, id = x.id](const request_failure&) {
      expiring_.erase(id);
    });
}

} // namespace covey::core::dynamodb
