#include "covey/core/dynamodb/gateway/table_changes.hpp"

#include "covey/core/dynamodb/rows/key_layout.hpp"
#include "covey/core/dynamodb/values/api_error.hpp"

#include <algorithm>

namespace covey::core::dynamodb {

namespace {

using job_kind = table_job::kind;

/// These bound the size of a record.
constexpr size_t max_retained_streams = 100;
constexpr size_t max_jobs = 200;

template <class T, class Test>
void erase_where(std::vector<T>& xs, Test test) {
  xs.erase(std::remove_if(xs.begin(), xs.end(), test), xs.end());
}

/// After a keyspace was emptied or has lost data, gateways may still have
/// schemas that the catalog has forgotten. A new one must not get the same
/// version.
uint64_t version_at(uint64_t now_ms) {
  return now_ms << 16;
}

std::string bytes_of(const table_schema& x) {
  std::string result;
  byte_writer out{result};
  write_schema(out, x);
  return result;
}

void number_parts(table_record& x, uint64_t now_ms) {
  for (auto& index : x.schema.indexes)
    if (index.part == 0)
      index.part = ++x.last_part;
  if (auto& stream = x.schema.stream; stream && stream->part == 0) {
    stream->part = ++x.last_part;
    x.streams.push_back(
      {*stream,
       std::max(now_ms,
                x.streams.empty() ? 0 : x.streams.back().created_ms + 1)});
  }
}

void plan_jobs(const table_schema& old, table_record& x) {
  const auto& next = x.schema;
  auto changes_ttl = old.ttl_attribute != next.ttl_attribute;
  erase_where(x.jobs, [&](const table_job& job) {
    auto is_needless
      = next.is_deleted
        || (job.part == 0 ? changes_ttl : next.find_index(job.part) == nullptr);
    return job.what == job_kind::publish || job.what == job_kind::count
           || (job.what == job_kind::backfill && is_needless);
  });
  // A stream's last records are among the deliveries that a purge deletes.
  if (old.stream && (!next.stream || next.stream->part != old.stream->part))
    x.jobs.insert(x.jobs.begin(), {job_kind::close_stream, old.stream->part});
  x.jobs.insert(x.jobs.begin(), {job_kind::publish});
  // A backfill may be waiting for the space that a purge frees.
  auto is_backfill = [](const table_job& job) {
    return job.what == job_kind::backfill;
  };
  for (const auto& index : old.indexes)
    if (!index.is_local
        && (next.is_deleted || next.find_index(index.part) == nullptr))
      x.jobs.insert(std::find_if(x.jobs.begin(), x.jobs.end(), is_backfill),
                    {job_kind::purge, index.part});
  if (next.is_deleted)
    return x.jobs.push_back({job_kind::purge});
  for (const auto& index : next.indexes)
    if (old.find_index(index.part) == nullptr)
      x.jobs.push_back({job_kind::backfill, index.part});
  // The marks of a TTL that is off are removed when they are due. Expiry may
  // free the space that an index is waiting for.
  if (changes_ttl && !next.ttl_attribute.empty())
    x.jobs.insert(std::find_if(x.jobs.begin(), x.jobs.end(), is_backfill),
                  {job_kind::backfill});
}

void plan_new_schema(const table_schema& old, table_record& x,
                     uint64_t now_ms) {
  x.schema.version = std::max(old.version + 1, version_at(now_ms));
  number_parts(x, now_ms);
  plan_jobs(old, x);
}

} // namespace

void plan_creation(table_record& x, uint32_t id, uint64_t now_ms) {
  x.schema.id = id;
  x.schema.version = version_at(now_ms);
  x.created_ms = now_ms;
  number_parts(x, now_ms);
}

void plan_change(const table_record& old, table_record& next, uint64_t now_ms) {
  if (old.restored.is_in_progress && !next.schema.is_deleted)
    throw api_error{"ResourceInUseException",
                    "Table is being restored: " + old.name};
  erase_where(next.streams, [now_ms](const stream_history& x) {
    return x.closed_ms != 0 && x.closed_ms + stream_retention_ms <= now_ms;
  });
  if (next.schema.is_deleted)
    next.schema.stream.reset();
  if (bytes_of(old.schema) == bytes_of(next.schema)
      && old.regions == next.regions)
    return;
  plan_new_schema(old.schema, next, now_ms);
  if (next.last_part > old.last_part
      && (next.streams.size() > max_retained_streams
          || next.jobs.size() > max_jobs || next.last_part > max_part_number))
    throw api_error{
      "LimitExceededException",
      "Too many streams or indexes of table " + next.name
        + " have been replaced recently; retry tomorrow, or use a "
          "new table"};
}

void plan_stream_restart(table_record& x, uint64_t now_ms) {
  x.last_rewound_part = x.last_part;
  if (!x.schema.stream)
    return;
  auto old = x.schema;
  x.schema.stream->part = 0;
  plan_new_schema(old, x, now_ms);
}

} // namespace covey::core::dynamodb
