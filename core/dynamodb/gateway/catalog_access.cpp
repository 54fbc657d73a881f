#include "covey/core/dynamodb/gateway/catalog_access.hpp"

#include "covey/core/dynamodb/gateway/exchange_calls.hpp"
#include "covey/core/dynamodb/gateway/job_runner.hpp"
#include "covey/core/dynamodb/gateway/table_changes.hpp"

#include <algorithm>

namespace covey::core::dynamodb {

namespace {

/// A change waits this long for its jobs.
constexpr uint64_t job_patience_ms = 500;
/// A change waits this long for distant replicas to apply it, so that a client
/// usually finds it at any node.
constexpr uint64_t replica_lag_ms = 200;
/// A listing waits this long for the leader before it also asks a replica.
constexpr uint64_t listing_patience_ms = 1000;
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

/// Walks keys that refer to records.
struct table_walk {
  std::string end;
  /// Returns false to end the walk.
  std::function<bool(table_record&)> visit;
  std::function<void()> done;
  failure_handler on_failure;
  bool may_be_stale = false;
};

void walk_tables(api_exchange& x, std::string key,
                 const std::shared_ptr<const table_walk>& walk) {
  auto call = begin_call(call_kind::list_stream_tables, std::move(key));
  arguments_of(call).bytes(walk->end);
  call.may_be_stale = walk->may_be_stale;
  auto on_reply = [&x, walk](byte_reader reply) {
    auto next = reply.bytes();
    while (reply.remaining() > 0)
      if (auto table = decode_table_record(reply.bytes());
          x.sees(table) && !walk->visit(table))
        return walk->done();
    if (next.empty())
      return walk->done();
    walk_tables(x, std::string{next}, walk);
  };
  send_call(x.parts().data, std::move(call), false,
            with_reply(x.guard(on_reply), walk->on_failure));
}

/// Only the first call of the result, or of a copy, calls `f`.
std::function<void()> only_once(std::function<void()> f) {
  return [next = std::make_shared<std::function<void()>>(std::move(f))] {
    if (auto first = std::exchange(*next, {}))
      first();
  };
}

[[noreturn]] void refuse_name_of_other_region(const table_record& other) {
  refuse("All regions share the names of tables, and " + other.name
         + " exists in " + *other.regions.begin()
         + "; choose another name, or add a replica with UpdateTable there");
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
    auto on_found = [&x, saved, done](const table_ptr& other) {
      if (other && !x.sees(*other))
        refuse_name_of_other_region(*other);
      if (!other || !is_retry(x, *other))
        throw api_error{saved->restored.is_in_progress
                          ? "TableAlreadyExistsException"
                          : "ResourceInUseException",
                        "Table already exists: " + saved->name};
      done(other);
    };
    x.parts().tables.load(saved->name, x.guard(on_found), end_on_failure(x));
  };
  x.parts().tables.save(std::move(table), x.guard(std::move(on_saved)),
                        end_on_failure(x));
}

/// Starts the table's jobs, and waits for them unless they take long.
void await_jobs(api_exchange& x, uint32_t table, std::function<void()> done) {
  auto once = x.guard(only_once(std::move(done)));
  x.parts().data.after(job_patience_ms, once);
  x.parts().jobs.run(table, once);
}

/// Publishes the table's schema, and gives its other jobs a moment.
void settle(api_exchange& x, const table_ptr& table,
            const table_handler& done) {
  auto finish = [&x, table, done] {
    auto& data = x.parts().data;
    if (!data.allows_stale_reads())
      return done(table);
    data.after(replica_lag_ms, x.guard([table, done] {
      done(table);
    }));
  };
  if (!table->has_job(table_job::kind::publish, 0))
    return finish();
  auto on_published = [&x, table, finish] {
    await_jobs(x, table->schema.id, finish);
  };
  x.parts().jobs.publish(table->schema.id, x.guard(std::move(on_published)),
                         end_on_failure(x));
}

} // namespace

void find_table(api_exchange& x, const std::string& name, table_handler done) {
  auto on_found = [&x, done = std::move(done)](const table_ptr& table) {
    done(table && x.sees(*table) ? table : nullptr);
  };
  x.parts().tables.load(name, x.guard(std::move(on_found)), end_on_failure(x));
}

void find_table_nearby(api_exchange& x, const std::string& name,
                       const table_handler& done) {
  auto on_found = [&x, name, done](const table_ptr& table) {
    // The caller's region may have just been added.
    if (table && !x.sees(*table))
      return find_table(x, name, done);
    done(table);
  };
  x.parts().tables.load_nearby(name, x.guard(on_found), end_on_failure(x));
}

void list_table_names(
  api_exchange& x, const name_query& query,
  const std::function<void(const std::vector<std::string>&)>& done) {
  auto list = [&x, query, done](bool may_be_stale, failure_handler on_failure) {
    auto names = std::make_shared<std::vector<std::string>>();
    auto visit = [names, query](table_record& table) {
      if (query.accepts(table.name))
        names->push_back(std::move(table.name));
      return names->size() < query.limit;
    };
    auto finish = [names, done] {
      done(*names);
    };
    walk_tables(x, name_key(query.after) + '\0',
                std::make_shared<const table_walk>(
                  table_walk{keys_with_prefix(name_key({})).end, visit, finish,
                             std::move(on_failure), may_be_stale}));
  };
  if (!x.parts().data.allows_stale_reads())
    return list(false, end_on_failure(x));
  auto list_nearby = only_once(x.guard([&x, list] {
    list(true, end_on_failure(x));
  }));
  x.parts().data.after(listing_patience_ms, list_nearby);
  list(false, [list_nearby](const request_failure&) {
    list_nearby();
  });
}

void list_stream_tables(api_exchange& x, const std::string& name,
                        std::function<void(std::vector<table_ptr>)> done) {
  auto tables = std::make_shared<std::vector<table_ptr>>();
  auto visit = [tables](table_record& table) {
    if (tables->size() == max_stream_tables)
      throw api_error{"LimitExceededException",
                      "Too many tables have had a stream in the last 24 hours; "
                      "name a table"};
    std::string{}.swap(table.settings);
    tables->push_back(std::make_shared<const table_record>(std::move(table)));
    return true;
  };
  auto finish = [tables, done = std::move(done)] {
    std::sort(tables->begin(), tables->end(), [](const auto& a, const auto& b) {
      return a->schema.id < b->schema.id;
    });
    done(std::move(*tables));
  };
  auto keys = keys_with_prefix(stream_tables_prefix(name));
  walk_tables(x, keys.first,
              std::make_shared<const table_walk>(
                table_walk{keys.end, visit, finish, end_on_failure(x)}));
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
  find_table(x, name, std::move(on_loaded));
}

} // namespace covey::core::dynamodb
