#include "covey/core/dynamodb/gateway/catalog_access.hpp"

#include "covey/core/dynamodb/gateway/exchange_calls.hpp"
#include "covey/core/dynamodb/gateway/job_runner.hpp"
#include "covey/core/dynamodb/gateway/table_changes.hpp"

#include <algorithm>

namespace covey::core::dynamodb {

namespace {

/// A change waits this long for its jobs.
constexpr uint64_t job_patience_ms = 500;
/// Of those that have or recently had a stream.
constexpr size_t max_stream_tables = 20'000;

/// The value of `table_record::last_request`, which includes the attempt.
request_id request_of_change(const api_exchange& x) {
  return x.request() ? x.request(x.attempt_number() - 1) : request_id{};
}

/// Whether an earlier attempt of this call has made the table's last change.
bool is_retry(const api_exchange& x, const table_record& table) {
  auto first = x.request();
  return first && first.high == table.last_request.high
         && table.last_request.low - first.low < x.attempt_number() - 1;
}

struct stream_table_list {
  std::string end;
  std::function<void(std::vector<table_ptr>)> done;
  std::vector<table_ptr> tables{};
};

void list_from(api_exchange& x, std::string key,
               const std::shared_ptr<stream_table_list>& list) {
  auto call = begin_call(call_kind::list_stream_tables, std::move(key));
  arguments_of(call).bytes(list->end);
  send_call(x, std::move(call), false, [&x, list](byte_reader reply) {
    auto next = reply.bytes();
    auto& tables = list->tables;
    while (reply.remaining() > 0) {
      auto table = decode_table_record(reply.bytes());
      std::string{}.swap(table.settings);
      tables.push_back(std::make_shared<const table_record>(std::move(table)));
    }
    if (tables.size() > max_stream_tables)
      throw api_error{"LimitExceededException",
                      "Too many tables have had a stream in the last 24 hours; "
                      "name a table"};
    if (!next.empty())
      return list_from(x, std::string{next}, list);
    std::sort(tables.begin(), tables.end(), [](const auto& a, const auto& b) {
      return a->schema.id < b->schema.id;
    });
    list->done(std::move(tables));
  });
}

void save_new_table(api_exchange& x, table_record table,
                    const table_handler& done) {
  auto on_saved = [&x, done](catalog_verdict verdict, const table_ptr& saved) {
    if (verdict == catalog_verdict::stored)
      return done(saved);
    if (verdict == catalog_verdict::too_many_tables)
      throw api_error{"LimitExceededException",
                      "Subscriber limit exceeded: there is a limit of "
                        + std::to_string(max_tables)
                        + " tables; delete one first"};
    find_table(x, saved->name, [&x, saved, done](const table_ptr& other) {
      if (!other || !is_retry(x, *other))
        throw api_error{saved->restored.is_in_progress
                          ? "TableAlreadyExistsException"
                          : "ResourceInUseException",
                        "Table already exists: " + saved->name};
      done(other);
    });
  };
  x.parts().tables.save(std::move(table), x.guard(std::move(on_saved)),
                        end_on_failure(x));
}

/// Starts the table's jobs, and waits for them unless they take long.
void await_jobs(api_exchange& x, uint32_t table, std::function<void()> done) {
  auto once = x.guard(
    [next = std::make_shared<std::function<void()>>(std::move(done))] {
      if (auto f = std::exchange(*next, {}))
        f();
    });
  x.parts().data.after(job_patience_ms, once);
  x.parts().jobs.run(table, once);
}

/// Publishes the table's schema, and gives its other jobs a moment.
void settle(api_exchange& x, const table_ptr& table,
            const table_handler& done) {
  x.parts().data.count_local_change(table->schema.id);
  if (!table->has_job(table_job::kind::publish, 0))
    return done(table);
  auto on_published = [&x, table, done] {
    await_jobs(x, table->schema.id, [table, done] {
      done(table);
    });
  };
  x.parts().jobs.publish(table->schema.id, x.guard(std::move(on_published)),
                         end_on_failure(x));
}

} // namespace

void find_table(api_exchange& x, const std::string& name, table_handler done) {
  x.parts().tables.load(name, x.guard(std::move(done)), end_on_failure(x));
}

void find_counted_table(api_exchange& x, const std::string& name,
                        table_handler done) {
  find_table(
    x, name, [&x, name, done = std::move(done)](const table_ptr& table) {
      auto now_ms = x.parts().data.date_ms();
      if (!table || !needs_count(*table, now_ms))
        return done(table);
      auto plan_count = [now_ms](table_record& record) {
        if (!needs_count(record, now_ms))
          return false;
        record.jobs.push_back({table_job::kind::count});
        return true;
      };
      auto on_planned
        = [&x, name, done, id = table->schema.id](const table_ptr&) {
            await_jobs(x, id, [&x, name, done] {
              find_table(x, name, done);
            });
          };
      // A read-only keyspace keeps its old statistics.
      auto on_failure = [table, done](const request_failure&) {
        done(table);
      };
      x.parts().tables.update(table->schema.id, plan_count, x.guard(on_planned),
                              x.guard(on_failure));
    });
}

void list_table_names(api_exchange& x, const std::string& after,
                      std::function<void(std::vector<std::string>)> done) {
  send_call(x, begin_call(call_kind::list_names, name_key(after)), false,
            [done = std::move(done)](byte_reader reply) {
              std::vector<std::string> names;
              while (reply.ok() && reply.remaining() > 0)
                names.emplace_back(reply.bytes());
              done(std::move(names));
            });
}

void list_stream_tables(api_exchange& x, const std::string& name,
                        std::function<void(std::vector<table_ptr>)> done) {
  auto keys = keys_with_prefix(stream_tables_prefix(name));
  list_from(x, keys.first,
            std::make_shared<stream_table_list>(
              stream_table_list{keys.end, std::move(done)}));
}

void create_table(api_exchange& x, table_record wanted, table_handler done) {
  send_call(x, begin_call(call_kind::allocate_id, catalog_counter_key()), true,
            [&x, wanted = std::move(wanted),
             done = std::move(done)](byte_reader reply) mutable {
              plan_creation(wanted, reply.u32(), x.parts().data.date_ms());
              wanted.last_request = request_of_change(x);
              wanted.recovery_era = x.parts().data.recovery_era();
              save_new_table(x, std::move(wanted), done);
            });
}

void alter_table(api_exchange& x, const std::string& name,
                 std::function<void(table_record&)> edit, table_handler done) {
  auto on_loaded = [&x, name, edit = std::move(edit),
                    done = std::move(done)](const table_ptr& old) {
    if (!old)
      return done(old);
    if (is_retry(x, *old))
      return settle(x, old, done);
    auto next = *old;
    edit(next);
    plan_change(*old, next, x.parts().data.date_ms());
    next.last_request = request_of_change(x);
    auto on_saved = [&x, name, edit, done](catalog_verdict verdict,
                                           const table_ptr& saved) {
      if (verdict == catalog_verdict::stored)
        return settle(x, saved, done);
      alter_table(x, name, edit, done);
    };
    x.parts().tables.save(std::move(next), x.guard(std::move(on_saved)),
                          end_on_failure(x));
  };
  x.parts().tables.load(name, x.guard(std::move(on_loaded)), end_on_failure(x));
}

} // namespace covey::core::dynamodb
