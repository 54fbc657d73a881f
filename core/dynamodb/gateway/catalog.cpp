#include "covey/core/dynamodb/gateway/catalog.hpp"

#include "covey/core/base/base64.hpp"
#include "covey/core/dynamodb/gateway/table_changes.hpp"

#include <algorithm>
#include <charconv>

namespace covey::core::dynamodb {

namespace {

constexpr size_t max_cached_tables = 2 * max_tables;
/// A transaction may meet a new leader in each of its partitions.
constexpr uint32_t max_installs = 1000;

/// Removes a number and the space after it.
uint64_t take_number(std::string_view& text) {
  uint64_t result = 0;
  std::from_chars(text.data(), text.data() + text.size(), result);
  text.remove_prefix(text.find(' ') + 1);
  return result;
}

table_revision revision_of(const table_record& x) {
  return {x.schema.id, x.revision};
}

store_call call_for_name(const std::string& name) {
  auto call = begin_call(call_kind::find_by_name, name_key(name));
  arguments_of(call).u8(extended_reply);
  return call;
}

} // namespace

struct catalog::found_record {
  /// Null if there is none.
  table_ptr table{};
  /// Its streams have lost records.
  bool is_rewound = false;
  /// It must be stored with the present recovery era before it is used.
  bool needs_era = false;
};

struct catalog::pending_calls {
  std::vector<store_call> calls;
  std::vector<table_ptr> tables;
  bool writes = false;
  request_id request;
  std::function<void(store_result)> done;
  uint32_t installs = 0;
};

table_ptr catalog::cached(const std::string& name) const {
  auto i = by_name_.find(name);
  return i != by_name_.end() ? i->second : nullptr;
}

void catalog::remember(const table_ptr& x) {
  if (x->schema.is_deleted || x->restored.is_in_progress) {
    by_name_.erase(x->name);
    return;
  }
  if (by_name_.size() >= max_cached_tables)
    by_name_.clear();
  by_name_[x->name] = x;
}

void catalog::load(const std::string& name, table_handler done,
                   const failure_handler& on_failure) {
  auto on_found = [this, name, before = data_.known_revision(name),
                   done = std::move(done)](const table_ptr& table) {
    if (table) {
      data_.note_revision(name, revision_of(*table), before);
      remember(table);
    } else {
      if (before.number != 0)
        data_.note_revision(name, {before.table, table_revision::gone}, before);
      by_name_.erase(name);
    }
    done(table);
  };
  find(call_for_name(name), on_found, on_failure);
}

void catalog::load_nearby(const std::string& name, table_handler done,
                          const failure_handler& on_failure) {
  if (!data_.allows_stale_reads())
    return load(name, std::move(done), on_failure);
  auto on_reply
    = [this, name, done = std::move(done), on_failure](byte_reader reply) {
        auto found = read_found(reply);
        if (!found.table || found.needs_era
            || revision_of(*found.table) < data_.known_revision(name))
          return load(name, done, on_failure);
        remember(found.table);
        done(found.table);
      };
  auto call = call_for_name(name);
  call.may_be_stale = true;
  send_call(data_, std::move(call), false,
            with_reply(std::move(on_reply), on_failure));
}

void catalog::load(uint32_t id, uint64_t holder, const table_handler& done,
                   const failure_handler& on_failure) {
  auto call = begin_call(call_kind::find_by_id, record_key(id));
  arguments_of(call).u64(holder);
  arguments_of(call).u8(extended_reply);
  find(call, done, on_failure);
}

catalog::found_record catalog::read_found(byte_reader reply) const {
  if (reply.remaining() == 0)
    return {};
  auto was_restored = take_extension(reply);
  auto table = std::make_shared<table_record>(
    decode_table_record(reply.raw(reply.remaining())));
  auto era = data_.recovery_era();
  if (!table->has_open_stream()) {
    table->recovery_era = era;
    return {table};
  }
  auto is_rewound = was_restored || table->recovery_era.value_or(era) < era;
  // A record that release 0.4 has stored has no era.
  return {table, is_rewound, is_rewound || !table->recovery_era};
}

void catalog::find(const store_call& call, const table_handler& done,
                   const failure_handler& on_failure) {
  auto on_reply = [this, call, done, on_failure](byte_reader reply) {
    auto found = read_found(reply);
    if (!found.needs_era)
      return done(found.table);
    auto next = *found.table;
    next.recovery_era = data_.recovery_era();
    if (found.is_rewound)
      plan_stream_restart(next, data_.date_ms());
    save(
      std::move(next),
      [this, call, done, on_failure](catalog_verdict verdict,
                                     const table_ptr& saved) {
        if (verdict == catalog_verdict::stored)
          return done(saved);
        find(call, done, on_failure);
      },
      [found, done, on_failure](const request_failure& failure) {
        // A read-only keyspace must stay readable, and adds no records.
        if (needs_operator(failure.code))
          return done(found.table);
        on_failure(failure);
      });
  };
  send_call(data_, call, false, with_reply(std::move(on_reply), on_failure));
}

void catalog::save(table_record x,
                   std::function<void(catalog_verdict, const table_ptr&)> done,
                   failure_handler on_failure) {
  ++x.revision;
  auto call = begin_call(call_kind::store_record, record_key(x.schema.id));
  auto out = arguments_of(call);
  write_record_update(out, {x.revision, x.name, x.schema.is_deleted,
                            !x.streams.empty(), !x.jobs.empty(), encode(x),
                            x.revision == 1 && x.restored.is_in_progress});
  // The name of a deleted table may already belong to a newer one.
  auto before
    = x.schema.is_deleted ? table_revision{} : data_.known_revision(x.name);
  auto table = std::make_shared<const table_record>(std::move(x));
  auto on_reply
    = [this, table, before, done = std::move(done)](byte_reader reply) {
        auto verdict = static_cast<catalog_verdict>(reply.u8());
        if (verdict == catalog_verdict::stored) {
          data_.note_revision(table->name, revision_of(*table), before);
          remember(table);
        }
        done(verdict, table);
      };
  send_call(data_, std::move(call), true,
            with_reply(std::move(on_reply), std::move(on_failure)));
}

void catalog::update(uint32_t id, record_edit edit, table_handler done,
                     const failure_handler& on_failure) {
  auto on_loaded = [this, id, edit = std::move(edit), done = std::move(done),
                    on_failure](const table_ptr& old) {
    auto next = old ? *old : table_record{};
    if (!old || !edit(next))
      return done(old);
    save(
      std::move(next),
      [this, id, edit, done, on_failure](catalog_verdict verdict,
                                         const table_ptr& saved) {
        if (verdict == catalog_verdict::stored)
          return done(saved);
        update(id, edit, done, on_failure);
      },
      on_failure);
  };
  load(id, 0, std::move(on_loaded), on_failure);
}

void catalog::run(std::vector<store_call> calls, std::vector<table_ptr> tables,
                  bool writes, request_id request,
                  std::function<void(store_result)> done) {
  send(std::make_shared<pending_calls>(pending_calls{
    std::move(calls), std::move(tables), writes, request, std::move(done)}));
}

void catalog::send(const std::shared_ptr<pending_calls>& x) {
  data_.run(x->calls, x->writes, x->request, [this, x](store_result result) {
    const auto* failure = std::get_if<request_failure>(&result);
    if (failure != nullptr && is_refusal(*failure, refusal::schema)
        && ++x->installs <= max_installs)
      return install_schema(
        x, std::string_view{failure->detail}.substr(refusal::schema.size()));
    x->done(std::move(result));
  });
}

void catalog::install_schema(const std::shared_ptr<pending_calls>& x,
                             std::string_view refusal) {
  auto id = static_cast<uint32_t>(take_number(refusal));
  auto nonce = take_number(refusal);
  auto call = begin_call(call_kind::install_schema,
                         base64_decode(refusal).value_or(""));
  arguments_of(call).u64(nonce);
  auto on_loaded = [this, x,
                    call = std::move(call)](const table_ptr& table) mutable {
    auto is_current = [&table](const table_ptr& used) {
      return used->schema.id == table->schema.id
             && used->schema.version == table->schema.version;
    };
    if (!table || std::none_of(x->tables.begin(), x->tables.end(), is_current))
      return x->done(refusal_of(refusal::outdated));
    auto out = arguments_of(call);
    write_schema(out, table->schema);
    send_call(data_, std::move(call), false,
              with_reply(
                [this, x](byte_reader) {
                  send(x);
                },
                x->done));
  };
  load(id, 0, std::move(on_loaded), x->done);
}

} // namespace covey::core::dynamodb
