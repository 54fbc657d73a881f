#include "covey/core/dynamodb/gateway/backup_access.hpp"

#include "covey/core/base/sha256.hpp"
#include "covey/core/dynamodb/gateway/exchange_calls.hpp"
#include "covey/core/dynamodb/rows/catalog_rows.hpp"

namespace covey::core::dynamodb {

namespace {

using backup_state = backup_record::kind;

constexpr uint64_t point_poll_ms = 200;
constexpr int max_point_polls = 75;
constexpr size_t backup_time_digits = 14;

backup_record new_backup(const api_exchange& x, const table_record& table,
                         std::string name) {
  auto now_ms = x.parts().data.date_ms();
  auto id = std::to_string(now_ms);
  id.insert(0, backup_time_digits - std::min(id.size(), backup_time_digits),
            '0');
  // All attempts of a call have the same suffix.
  auto call = x.request() ? x.request() : x.own_request();
  id += '-' + sha256_hex(std::to_string(call.high ^ call.low)).substr(0, 8);
  return {
    backup_state::requested, id, std::move(name), now_ms, now_ms, 0, 0, table};
}

void store_backup(api_exchange& x, const std::string& expected,
                  const backup_record& next, const backup_handler& done) {
  auto call
    = begin_call(call_kind::swap_backup, backup_key(next.table.name, next.id));
  auto out = arguments_of(call);
  out.bytes(expected);
  out.bytes(encode(next));
  out.varint(next.expires_at_ms());
  out.u8(next.state == backup_state::system ? 0 : 1);
  send_call(x, std::move(call), true, [next, done](byte_reader reply) {
    if (static_cast<catalog_verdict>(reply.u8()) != catalog_verdict::stored)
      throw api_error{"BackupInUseException",
                      "The backup has just changed; retry"};
    done(next);
  });
}

void await_point(api_exchange& x, const backup_record& backup, int polls,
                 const backup_handler& done) {
  if (backup.state != backup_state::requested || polls == max_point_polls)
    return done(backup);
  auto on_found = [&x, polls, done](const backup_record& found) {
    await_point(x, found, polls + 1, done);
  };
  x.parts().data.after(point_poll_ms, x.guard([&x, backup, on_found] {
    find_backup(x, backup.table.name, backup.id, on_found);
  }));
}

void poll_point_job(api_exchange& x, const std::string& key, int polls,
                    const std::function<void(bool)>& done) {
  auto call = begin_call(call_kind::request_point, key);
  arguments_of(call).u8(polls == 0 ? 1 : 0);
  send_call(
    x, std::move(call), polls == 0, [&x, key, polls, done](byte_reader reply) {
      if (auto is_taken = reply.u8() == 0; is_taken || polls == max_point_polls)
        return done(is_taken);
      x.parts().data.after(point_poll_ms, x.guard([&x, key, polls, done] {
        poll_point_job(x, key, polls + 1, done);
      }));
    });
}

void delete_with_system_backup(api_exchange& x, const std::string& name,
                               const std::function<void(table_record&)>& edit,
                               const table_handler& done) {
  alter_table(
    x, name, edit,
    [&x, done, before_ms = x.parts().data.date_ms()](const table_ptr& table) {
      if (!table)
        return done(table);
      auto backup = new_backup(x, *table, table->name + "$DeletedTableBackup");
      backup.state = backup_state::system;
      backup.data_ms = before_ms;
      backup.table.schema.is_deleted = false;
      store_backup(x, {}, backup, [table, done](const backup_record&) {
        done(table);
      });
    });
}

/// Reads the table records in `keys`.
void require_no_restore_of(api_exchange& x, const backup_record& backup,
                           key_span keys, const std::function<void()>& done) {
  auto call = begin_call(call_kind::list_backups, std::move(keys.first));
  arguments_of(call).bytes(keys.end);
  send_call(
    x, std::move(call), false,
    [&x, backup, end = keys.end, done](byte_reader reply) {
      std::string next{reply.bytes()};
      while (reply.remaining() > 0) {
        byte_reader stored{reply.bytes()};
        stored.u64();
        auto table = decode_table_record(stored.raw(stored.remaining()));
        if (table.restored.is_in_progress && !table.schema.is_deleted
            && table.restored.backup == backup.id)
          throw api_error{"BackupInUseException",
                          "Backup is being restored to table " + table.name};
      }
      if (next.empty())
        return done();
      require_no_restore_of(x, backup, {next, end}, done);
    });
}

} // namespace

void await_new_point(api_exchange& x, const std::function<void(bool)>& done) {
  auto& data = x.parts().data;
  if (data.archive().deadline_ms < data.date_ms())
    return done(false);
  poll_point_job(
    x, archive_job_key(backup_key("-", std::to_string(data.random()))), 0,
    done);
}

void require_archiver(const api_exchange& x) {
  const auto& data = x.parts().data;
  // Not ContinuousBackupsUnavailableException, which clients take as transient.
  if (data.archive().deadline_ms == 0)
    refuse("Backups and point-in-time recovery need an archiver: an operator "
           "must run `covey backup LOCATION --follow`");
  if (data.archive().deadline_ms < data.date_ms())
    refuse("The archiver has stopped or is failing: an operator must check the "
           "service that runs `covey backup LOCATION --follow`");
}

void visit_backups(api_exchange& x, key_span keys,
                   const std::function<bool(const backup_record&)>& visit,
                   const std::function<void()>& done) {
  if (keys.empty())
    return done();
  auto call = begin_call(call_kind::list_backups, std::move(keys.first));
  arguments_of(call).bytes(keys.end);
  send_call(x, std::move(call), false,
            [&x, end = keys.end, visit, done](byte_reader reply) {
              std::string next{reply.bytes()};
              while (reply.remaining() > 0) {
                auto backup = decode_backup_record(reply.bytes());
                auto is_gone
                  = backup.state == backup_state::deleted
                    || (backup.state == backup_state::system
                        && backup.data_ms < x.parts().data.archive().oldest_ms);
                if (!is_gone && x.sees(backup.table) && !visit(backup))
                  return done();
              }
              if (next.empty())
                return done();
              visit_backups(x, {next, end}, visit, done);
            });
}

void find_backup(api_exchange& x, const std::string& table,
                 const std::string& id, const backup_handler& done) {
  auto key = backup_key(table, id);
  auto found = std::make_shared<backup_record>();
  visit_backups(
    x, {key, key + '\0'},
    [found](const backup_record& backup) {
      *found = backup;
      return false;
    },
    [found, id, done] {
      if (found->id.empty())
        throw api_error{"BackupNotFoundException", "Backup not found: " + id};
      done(*found);
    });
}

void create_backup(api_exchange& x, const table_ptr& table,
                   const std::string& name, const backup_handler& done) {
  auto wanted = new_backup(x, *table, name);
  auto earlier = std::make_shared<backup_record>();
  auto store_unless_found = [&x, wanted, earlier, done] {
    if (!earlier->id.empty())
      return done(*earlier);
    store_backup(x, {}, wanted, [&x, done](const backup_record& stored) {
      await_point(x, stored, 0, done);
    });
  };
  if (x.attempt_number() <= 1)
    return store_unless_found();
  visit_backups(
    x, keys_with_prefix(backup_key(table->name)),
    [earlier, name, suffix = wanted.id.substr(backup_time_digits)](
      const backup_record& other) {
      if (other.name == name && other.id.find(suffix) != std::string::npos)
        *earlier = other;
      return true;
    },
    store_unless_found);
}

void delete_backup(api_exchange& x, const backup_record& old,
                   const backup_handler& done) {
  if (old.state == backup_state::system)
    refuse("A system backup cannot be deleted; it expires by itself");
  require_no_restore_of(x, old, {record_key(0), record_key(UINT32_MAX) + '\0'},
                        [&x, old, done] {
                          auto next = old;
                          next.state = backup_state::deleted;
                          store_backup(x, encode(old), next, done);
                        });
}

void delete_table(api_exchange& x, const std::string& name,
                  const std::function<void(table_record&)>& edit,
                  const table_handler& done) {
  auto check = [](const backup_record& backup) {
    if (backup.state == backup_state::requested)
      throw api_error{"ResourceInUseException",
                      "Backup " + backup.name
                        + " of the table is being created; "
                          "wait for the backup, or delete it"};
    return true;
  };
  auto on_point = [&x, name, edit, done](bool is_taken) {
    if (!is_taken)
      throw api_error{"ResourceInUseException",
                      "The archiver has not saved the last writes of table "
                        + name
                        + "; retry, or disable point-in-time recovery first"};
    delete_with_system_backup(x, name, edit, done);
  };
  auto on_found = [&x, name, edit, done, on_point](const table_ptr& table) {
    // The edit knows whether the caller's region has recovery.
    auto deleted = table ? *table : table_record{};
    if (table)
      edit(deleted);
    if (deleted.recoverable_since_ms == 0)
      return alter_table(x, name, edit, done);
    await_new_point(x, on_point);
  };
  if (x.parts().data.archive().deadline_ms == 0)
    return alter_table(x, name, edit, done);
  visit_backups(x, keys_with_prefix(backup_key(name)), check,
                [&x, name, on_found] {
                  find_table(x, name, on_found);
                });
}

} // namespace covey::core::dynamodb
