#include "covey/core/dynamodb/gateway/job_runner.hpp"

namespace covey::core::dynamodb {

namespace {

using job_kind = table_job::kind;

constexpr uint64_t save_interval_ms = 5000;

bool is_same_job(const table_job& x, const table_job& y) {
  return x.what == y.what && x.part == y.part;
}

key_span keys_of_job(uint32_t table, const table_job& x) {
  return keys_of_part(table, x.what == job_kind::purge ? x.part : 0);
}

void finish_job(table_record& x, uint64_t now_ms) {
  const auto& job = x.jobs.front();
  for (auto& stream : x.streams)
    if (job.what == job_kind::close_stream && stream.schema.part == job.part)
      stream.closed_ms = now_ms;
  x.jobs.erase(x.jobs.begin());
}

} // namespace

void job_runner::run(uint32_t table, std::function<void()> done) {
  auto [i, is_new] = running_.try_emplace(table);
  if (done)
    i->second.waiters.push_back(std::move(done));
  if (is_new)
    renew(table);
}

void job_runner::stop(uint32_t table) {
  auto ended = running_.extract(table);
  if (ended)
    for (const auto& waiter : ended.mapped().waiters)
      waiter();
}

failure_handler job_runner::stop_on_failure(uint32_t table) {
  return [this, table](const request_failure& failure) {
    if (is_refusal(failure, refusal::outdated))
      return renew(table);
    ++failures_;
    stop(table);
  };
}

void job_runner::publish(uint32_t table, std::function<void()> done,
                         failure_handler on_failure) {
  publish_from(table, keys_of_table(table).first, std::move(done),
               std::move(on_failure));
}

void job_runner::publish_from(uint32_t table, std::string key,
                              std::function<void()> done,
                              failure_handler on_failure) {
  auto call = begin_call(call_kind::forget_schema, std::move(key));
  arguments_of(call).u32(table);
  auto on_reply
    = [this, table, done = std::move(done), on_failure](byte_reader reply) {
        if (auto next = reply.bytes(); !next.empty())
          return publish_from(table, std::string{next}, done, on_failure);
        done();
      };
  send_call(data_, std::move(call), false,
            with_reply(std::move(on_reply), std::move(on_failure)));
}

void job_runner::renew(uint32_t table) {
  auto on_loaded = [this, table](const table_ptr& record) {
    if (!record || record->jobs.empty())
      return stop(table);
    auto& x = running_.at(table);
    x.table = record;
    if (!x.job || !is_same_job(*x.job, record->jobs.front())
        || x.version != record->schema.version) {
      x.job = record->jobs.front();
      x.version = record->schema.version;
      x.saved_ms = data_.monotonic_ms();
    }
    run_slice(table, table_job{*x.job});
  };
  tables_.load(table, holder_, on_loaded, stop_on_failure(table));
}

void job_runner::run_slice(uint32_t table, const table_job& job) {
  auto key = job.cursor.empty() ? keys_of_job(table, job).first : job.cursor;
  auto on_failure = stop_on_failure(table);
  if (job.what == job_kind::publish)
    return publish(
      table,
      [this, table] {
        end_slice(table, {});
      },
      on_failure);
  if (job.what == job_kind::backfill)
    return backfill(table, job, std::move(key));
  if (job.what == job_kind::close_stream)
    return deliveries_.flush_partition(
      running_.at(table).table, std::move(key),
      [this, table, job](std::string next) {
        if (next.empty())
          return close_shards(table, job);
        end_slice(table, std::move(next));
      },
      on_failure);
  if (job.what != job_kind::purge)
    return end_slice(table, {});
  auto call = begin_call(call_kind::purge, std::move(key));
  arguments_of(call).bytes(keys_of_job(table, job).end);
  auto on_reply = [this, table](byte_reader reply) {
    end_slice(table, std::string{reply.bytes()});
  };
  send_call(data_, std::move(call), true, with_reply(on_reply, on_failure));
}

void job_runner::backfill(uint32_t table, const table_job& job,
                          std::string key) {
  auto record = running_.at(table).table;
  auto call = begin_call(call_kind::backfill, key, record.get());
  arguments_of(call).u32(job.part);
  // Waiting for each slice's deliveries keeps the job from filling the queue.
  auto on_reply = [this, record, key = std::move(key)](byte_reader reply) {
    std::string next{reply.bytes()};
    flush_slice(record, key, std::move(next));
  };
  tables_.run({std::move(call)}, {record}, true, {},
              with_reply(std::move(on_reply), stop_on_failure(table)));
}

void job_runner::flush_slice(const table_ptr& record, std::string key,
                             std::string end) {
  auto table = record->schema.id;
  deliveries_.flush_partition(
    record, std::move(key),
    [this, table, record, end = std::move(end)](std::string next) {
      // The partition may have split since the slice.
      if (!next.empty() && (end.empty() || next < end))
        return flush_slice(record, std::move(next), end);
      end_slice(table, end);
    },
    stop_on_failure(table));
}

void job_runner::close_shards(uint32_t table, const table_job& job) {
  std::vector<store_call> calls;
  for (const auto& stream : running_.at(table).table->streams)
    for (uint32_t i = 0;
         stream.schema.part == job.part && i < stream.schema.shards; ++i)
      calls.push_back(
        begin_call(call_kind::close_shard, counter_key({table, job.part, i})));
  if (calls.empty())
    return end_slice(table, {});
  data_.run(calls, true, {},
            with_reply(
              [this, table](byte_reader) {
                end_slice(table, {});
              },
              stop_on_failure(table)));
}

void job_runner::end_slice(uint32_t table, std::string cursor) {
  auto& x = running_.at(table);
  auto job = x.job.value_or(table_job{});
  job.cursor = std::move(cursor);
  x.job = job;
  auto is_finished = job.cursor.empty();
  auto now_ms = data_.monotonic_ms();
  if (!is_finished && now_ms < x.saved_ms + save_interval_ms)
    return renew(table);
  x.saved_ms = now_ms;
  if (is_finished)
    x.job.reset();
  auto edit
    = [this, job, is_finished, version = x.version](table_record& record) {
        if (record.schema.version != version || record.jobs.empty()
            || !is_same_job(record.jobs.front(), job))
          return false;
        if (is_finished)
          finish_job(record, data_.date_ms());
        else
          record.jobs.front() = job;
        return true;
      };
  tables_.update(
    table, std::move(edit),
    [this, table](const table_ptr&) {
      renew(table);
    },
    stop_on_failure(table));
}

} // namespace covey::core::dynamodb
